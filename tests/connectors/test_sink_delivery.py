"""Every kind of sink, against a receiver that fails in each of its ways. WEIR_LONG=1 adds seeds."""

import collections
import http.server
import json
import os
import random
import threading
from pathlib import Path

from lake_support import open_table
from postgres_sink_support import PostgresSinkTest
from support.http_target import HttpTarget
from support.node import temporary_directory
from support.waiting import Failure

SEEDS = range(1, 7) if os.environ.get("WEIR_LONG") else [1]
KEYED, APPENDED, UNKEYED = "SELECT id, n FROM stock", "SELECT id, n FROM moves", "SELECT id % 3 AS id, n FROM stock"
DEAD_LETTERS = ", on_error = 'dead_letter'"
POISON = 13  # the value of n that the fault "some rows" rejects


class Service:
    """An HTTP sink's receiver. Each receiver has `faults`, `begin(fault)`, `end()` and `rows()`."""

    faults = (400, 401, 404, 409, 429, 503, 308, "lost response", "some rows")

    def __init__(self, test, name):
        self.target = test.enterContext(HttpTarget())
        self.options = f"connector = 'http', url = '{self.target.url}/in', batch_rows = 8"

    def begin(self, fault):
        status = 0 if fault == "lost response" else fault

        def respond(items):
            if len(items) > 6:
                return 413, {}
            if fault == "some rows":
                return (422, {}) if any(item.get("n") == POISON for item in items) else None
            return None if fault is None else (status, {})

        self.target.respond = respond

    def end(self):
        self.begin(None)

    def rows(self):
        by_key, copies = {}, collections.Counter()
        for item in self.target.items():
            operation = item.get("_op", "insert")
            if operation == "upsert" or (operation == "delete" and self.is_keyed):
                by_key[item["id"]] = item["n"] if operation == "upsert" else None
            elif operation != "truncate":
                copies[item["id"], item["n"]] += 1 if operation == "insert" else -1
        return [(id, n) for id, n in by_key.items() if n is not None] + list(copies.elements()) + list((-copies).elements())


class Index:
    faults = ("index_closed_exception", "cluster_block_exception", "unknown_exception", "lost response", "some rows")

    def __init__(self, test, name):
        self.fault, self.documents = None, {}
        server = test.enterContext(http.server.ThreadingHTTPServer(("127.0.0.1", 0), BulkSession))
        server.index = self
        threading.Thread(target=server.serve_forever, args=(0.05,), daemon=True).start()
        test.addCleanup(server.shutdown)
        self.options = f"connector = 'http', url = 'http://127.0.0.1:{server.server_port}/{name}/_bulk', format = 'bulk'"

    def begin(self, fault):
        self.fault = fault

    def end(self):
        self.fault = None

    def apply(self, action, id, document):
        if str(self.fault).endswith("_exception"):
            return {"status": 403 if self.fault == "cluster_block_exception" else 400, "error": {"type": self.fault}}
        if self.fault == "some rows" and document and document["n"] == POISON:
            return {"status": 400, "error": {"type": "mapper_parsing_exception"}}
        if action == "create" and id in self.documents:
            return {"status": 409, "error": {"type": "version_conflict_engine_exception"}}
        self.documents[id] = document
        return {"status": 200}

    def rows(self):
        return [(one["id"], one["n"]) for one in list(self.documents.values()) if one]


class BulkSession(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        lines, items = map(json.loads, self.rfile.read(int(self.headers["Content-Length"])).splitlines()), []
        for line in lines:
            ((action, target),) = line.items()
            items.append({action: self.server.index.apply(action, target["_id"], None if action == "delete" else next(lines))})
        if self.server.index.fault != "lost response":
            body = json.dumps({"items": items}).encode()
            self.send_response(200)
            self.send_header("Content-Length", str(len(body)))
            self.end_headers()
            self.wfile.write(body)

    def log_message(self, *_):
        pass


class Database:
    statements = {  # noqa: RUF012
        "all rows": ("ALTER TABLE {} ADD CONSTRAINT fault CHECK (false) NOT VALID", "ALTER TABLE {} DROP CONSTRAINT fault"),
        "some rows": (
            f"ALTER TABLE {{}} ADD CONSTRAINT fault CHECK (n <> {POISON}) NOT VALID",
            "ALTER TABLE {} DROP CONSTRAINT fault",
        ),
        "privilege": ("REVOKE INSERT ON {} FROM reader", "GRANT INSERT ON {} TO reader"),
        "trigger": ("CREATE TRIGGER fault BEFORE INSERT ON {} EXECUTE FUNCTION fault()", "DROP TRIGGER fault ON {}"),
        "column": ("ALTER TABLE {} RENAME n TO m", "ALTER TABLE {} RENAME m TO n"),
        "table": ("ALTER TABLE {0} RENAME TO {0}_old", "ALTER TABLE {0}_old RENAME TO {0}"),
    }
    faults = tuple(statements)

    def __init__(self, test, name):
        self.test, self.name = test, name
        self.options = f"connector = 'postgres', url = '{test.server.url(test.database, 'reader')}'"

    def begin(self, fault):
        self.fault = fault
        self.test.target(self.statements[fault][0].format(self.name))

    def end(self):
        self.test.target(self.statements[self.fault][1].format(self.name))

    def rows(self):
        return [tuple(map(int, row.split("|"))) for row in self.test.target(f"SELECT id, n FROM {self.name}")]


class Lake:
    faults = ("missing directory",)

    def __init__(self, test, name):
        self.path = Path(test.enterContext(temporary_directory())).resolve() / name
        self.options = f"connector = 'lake', url = 'file://{self.path}', commit_interval = '50 ms', maintenance = 'off'"

    def begin(self, fault):
        self.path.rename(self.path.with_suffix(".away"))
        self.path.touch()

    def end(self):
        self.path.unlink()
        self.path.with_suffix(".away").rename(self.path)

    def rows(self):
        return [(row["id"], row["n"]) for row in open_table(f"file://{self.path}").scan().to_arrow().to_pylist()]


SINKS = [
    *((kind, query, more) for kind in (Service, Database) for query in (KEYED, APPENDED, UNKEYED) for more in ("", DEAD_LETTERS)),
    *((Index, query, more) for query in (KEYED, APPENDED) for more in ("", DEAD_LETTERS)),
    (Lake, KEYED, ", mode = 'upsert'"),
    (Lake, APPENDED, ""),
]


class SinkDelivery(PostgresSinkTest):
    def change_rows(self):
        """Each sink gets a new row with POISON, among others."""
        ids = self.random.sample(range(30), 12)
        self.next_id += 1
        rows = [(id, self.random.randrange(10)) for id in ids[:9]] + [(self.next_id, POISON)]
        self.random.shuffle(rows)
        values = ", ".join(map(str, rows))
        self.node.query(
            f"INSERT INTO stock VALUES {values}",
            f"INSERT INTO moves VALUES {values}",
            f"DELETE FROM stock WHERE id IN {tuple(ids[9:])}",
        )

    def statuses(self, field):
        objects = self.node.objects()
        return {name: (objects[name]["connector"] or {}).get(field) for name in self.sinks}

    def expect_results(self, faults):
        """Only dead letters need a statement."""
        query = self.node.query
        results = {one: sorted(tuple(map(int, row.split("|"))) for row in query(one)) for one in (KEYED, APPENDED, UNKEYED)}
        for name, (receiver, one, more) in self.sinks.items():

            def rows(name=name, receiver=receiver, more=more):
                if more == DEAD_LETTERS and "RESEND sends" in str(self.statuses("warnings")[name]):
                    query(f"ALTER SINK {name} RESEND")
                return sorted(receiver.rows())

            def what(name=name, one=one, more=more):
                return f"{name} ({one}{more}) after the fault {faults.get(name)}: {self.node.objects()[name]['connector']}"

            self.eventually(rows, results[one], what=what, ignoring=(Failure, FileNotFoundError))
        self.eventually(lambda: set(self.statuses("state").values()), {"running"})

    def start_weir(self):
        return self.start_node()

    def end_faults(self):
        for receiver, *_ in self.sinks.values():
            receiver.end()

    def recover(self):
        """Called while each sink has rows that its receiver lacks."""
        if self.random.random() < 0.4:
            self.node.restart()
        self.end_faults()

    def run_seed(self, seed):
        self.random, self.next_id, self.sinks = random.Random(seed), 100, {}
        self.node = self.start_weir()
        self.node.query("CREATE TABLE stock (id int PRIMARY KEY, n int)", "CREATE TABLE moves (id int, n int)")
        statements = []
        for number, (kind, query, more) in enumerate(SINKS):
            name = f"s{seed}_{number}"
            receiver = kind(self, name)
            receiver.is_keyed = query == KEYED
            self.sinks[name] = receiver, query, more
            statements.append(f"CREATE SINK {name} AS {query} WITH ({receiver.options}{more})")
        self.node.query(";".join(statements))
        self.change_rows()
        self.expect_results({})
        orders = {name: self.random.sample(one.faults, len(one.faults)) for name, (one, *_) in self.sinks.items()}
        for round in range(len(Service.faults)):
            faults = {name: order[round % len(order)] for name, order in orders.items()}
            errors = self.statuses("errors")
            for name, fault in faults.items():
                self.sinks[name][0].begin(fault)
            self.change_rows()
            self.eventually(
                lambda errors=errors: [name for name, count in self.statuses("errors").items() if count == errors[name]], []
            )
            self.change_rows()
            self.recover()
            self.expect_results(faults)
        self.node.stop()

    def test_targets_converge(self):
        """Property: when a receiver works again, its sink makes it equal to the query, also after kill -9, and without a
        statement unless it has chosen dead letters. Fails if a sink stops, or loses, repeats or revives a row."""
        self.target(
            "GRANT ALL ON SCHEMA public TO reader",
            "CREATE FUNCTION fault() RETURNS trigger LANGUAGE plpgsql AS $$BEGIN RAISE 'closed'; END$$",
        )
        for seed in SEEDS:
            self.run_seed(seed)
