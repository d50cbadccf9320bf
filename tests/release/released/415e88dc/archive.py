"""The systems, the results and the base class of the tests that are specific to these archives."""

import json
from pathlib import Path

from databases import Shop, Store
from definitions import EDITS, HTTP_SINKS, REMOVED_USER, TEAM_FILE, TEAM_LOADS, UNITS, USERS
from nodes import SECRET, SecuredNode, Standby
from release.released.common.archive_case import ArchiveCase
from release.released.common.deployment import Deployment
from release.released.common.generating import load
from release.released.common.results import expect
from rounds import COMPACTED_TOPICS, SOURCE_TOPICS, grant_access, orders, play, time_of
from support.cluster import retry
from support.endpoints import Issuer
from support.http_target import HttpTarget
from support.node import temporary_directory

QUERIES = {
    "index": "SELECT id FROM latest WHERE k = 1",
    # After a restart, a view with a ttl on its keys may count too many late rows (docs/sql-streaming.md).
    "issues": "SELECT name, skipped_records, late_rows, failed_rows FROM weir.views"
    " WHERE skipped_records + late_rows + failed_rows > 0 AND name NOT IN ('expiring_groups', 'expiring_top')",
    "stopped": "SELECT name, state FROM weir.views WHERE state IN ('paused', 'stopped')",
    "spilled": "SELECT name FROM weir.views WHERE spilled_bytes > 0 AND name LIKE 'spilled%'",
    "connectors": "SELECT name, state FROM weir.connectors",
    "deliveries": "SELECT alert, kind, channel, state, data FROM weir.deliveries",
    "schemas": "SELECT nspname FROM pg_namespace WHERE nspname IN ('archive', 'billing', 'dev', 'unused')",
    "columns": "SELECT table_name, column_name, data_type FROM information_schema.columns"
    " WHERE table_name IN ('products', 'product_names', 'prices', 'redefined', 'continued', 'carts')",
    "event partitions": "SELECT _key, _partition FROM topics.account_events",
}
# Each user tries each statement. None of them changes a row.
PROBES = (
    "SELECT name FROM session_view",
    "SELECT count(*) > 0 FROM balances",
    "SELECT count(*) FROM billing.invoiced",
    "SELECT count(*) > 0 FROM billing.invoices",
    "SELECT count(*) FROM dev.invoiced",
    "SELECT count(*) FROM invoiced",
    "SELECT count(*) FROM bobs_total",
    "DELETE FROM billing.invoices WHERE id < 0",
    "DELETE FROM dev.invoices WHERE id < 0",
)
# The path, the body and the subject of the token.
CALLS = (
    ("/top_items", None, None),
    ("/top_items?n=10", None, None),
    ("/product?id=100", None, None),
    ("/my_likes", None, "ann"),
    ("/my_likes", None, "ben"),
    ("/my_likes", None, None),
    ("/liked", {"round": 99}, None),
    ("/hook", {"id": 99}, None),
    *((f"{prefix}/invoice?id=0", None, "ann") for prefix in ("", "/dev", "/billing")),
)


def access(node):
    """The rows or the HTTP status that each user gets."""
    for user in (*USERS, REMOVED_USER):
        for statement in PROBES if user in USERS else PROBES[:1]:
            status, text = node.exchange("/sql", statement, user)
            yield [user, statement, json.loads(text)["results"][-1].get("rows") if status == 200 else status]


def calls(node):
    for path, body, user in CALLS:
        status, response = node.endpoints.call(path, body, user)
        if status == 404 and path.startswith("/dev/"):  # later releases serve a copy only to their users
            status, text = node.exchange(path.replace("/dev/", "/endpoints/dev."))
            response = json.loads(text)
        yield [path, user, response if status == 200 else status]


def received(target):
    """The rows of a service that ignores a repeated Idempotency-Key, and applies `_op` by `id`."""
    rows = []
    for item in target.items():
        if "_op" in item:
            rows = [row for row in rows if item["_op"] != "truncate" and row["id"] != item["id"]]
        if item.get("_op", "upsert") == "upsert":
            rows.append(item)
    return rows


def acknowledged(node):
    warnings = [line.split("|") for line in node.query("SHOW WARNINGS")]
    return [row[2] for row in warnings if row[-2]]


def recoveries(node):
    return [json.loads(line) for line in node.command("recovery", "status", "--json").splitlines()]


def count_second_snapshots(expected):
    """After a recovery, each source reads its tables once more (docs/recovery.md), with the rows of round 1."""
    for results in expected[1:]:
        for view, first, second in (("postgres_changes", 2, 5), ("mysql_changes", 1, 4)):
            results[f"rows {view}"].remove(f'["r", {first}]')
            results[f"rows {view}"].append(f'["r", {first + second}]')
    for results in expected[2:]:  # the XA transaction is older than that snapshot, so its commit causes another
        del results["rows mysql_changes"]


def resume_connectors(node):
    """The last steps of a recovery in docs/recovery.md."""
    node.sql("REASSIGN OWNED BY bob TO bob")
    for name in ("shop", "store"):
        node.sql(f"ALTER SOURCE {name} RESUME")
    for name in (*HTTP_SINKS, "postgres_rows", "postgres_keyed", "lake_rows"):
        node.sql(f"ALTER SINK {name} RESUME KEEP ROWS")
    for name in ("delayed", "resolving", "withdrawn", "one_key"):
        node.sql(f"ALTER ALERT {name} RESUME")


class Release(Deployment):
    folder = Path(__file__).resolve().parent
    options = ("log.retention.check.interval.ms=1000", "log.initial.task.delay.ms=0", "log.segment.delete.delay.ms=0")
    member_class = SecuredNode
    mirror_peer_class = Standby
    database_class = Shop
    queries = QUERIES
    play = play
    listed_recoveries = ()  # by the release, before it was killed

    def start_services(self, stack):
        self.store = Store(stack.enter_context(temporary_directory()))
        stack.callback(self.store.kill)
        self.store.start()
        self.store.create_tables()
        self.targets = {name: stack.enter_context(HttpTarget()) for name in HTTP_SINKS}
        issuer = Issuer(self.work)
        for node in [*self.members, self.mirror_peer]:
            node.secure(issuer)

    def further_ports(self):
        return [self.store.port, *(target.server_port for target in self.targets.values())]

    def external_state(self):
        requests = {name: target.accepted for name, target in self.targets.items()}
        return super().external_state() | {"requests": requests, "recoveries": self.listed_recoveries}

    def restore_external_state(self, state):
        super().restore_external_state(state)
        self.listed_recoveries = state["recoveries"]
        self.store.change(0)
        self.store.change(1)
        for name, target in self.targets.items():
            target.accepted = state["requests"][name]

    def use_standby(self):
        """From now on, the standby is the only node. Returns it."""
        self.members = [self.mirror_peer]
        return self.mirror_peer

    def readers(self, subject):
        node = self[0]
        return {
            "http": lambda: received(self.targets[subject]),
            "bearer": lambda: {
                headers["Authorization"] == f"Bearer {SECRET}" for _, _, headers, *_ in self.targets[subject].requests
            },
            "access": lambda: access(node),
            "consumers": lambda: [[user, node.may_consume(user, subject)] for user in USERS],
            "endpoints": lambda: calls(node),
            "show": lambda: node.query(f"SHOW {subject}"),
            "acknowledged": lambda: acknowledged(node),
            "conflict": lambda: [node.exchange("/sql", "INSERT INTO account_events VALUES ('ann', 0, 1)")[1].count("23505")],
        }


def totals(rounds, shop=str, small_from=None):
    """The sum of the orders of each shop. From the round `small_from` on, only amounts below 500 count."""
    sums = {}
    for round_ in rounds:
        for order in orders(round_):
            if order["amount"] < 500 or small_from is None or round_ < small_from:
                sums[shop(order["shop"])] = sums.get(shop(order["shop"]), 0) + order["amount"]
    return sorted(map(list, sums.items()))


class ReleaseCase(ArchiveCase):
    empty_topics = (*SOURCE_TOPICS, *COMPACTED_TOPICS)

    def open(self, name, node_count=1):
        return self.unpack(Release(node_count), name, time_of(1, 4))

    def open_derived(self, name):
        """Such an archive is later than the one that it was written from, by the clock and in PostgreSQL's WAL."""
        deployment = self.unpack(Release(1), name, time_of(1, 8))
        deployment.database.skip_wal_segments(1)
        return deployment

    def expect_second_snapshots(self):
        count_second_snapshots(self.expected)
        self.empty_topics = (*SOURCE_TOPICS, "items")

    def expect_rows(self, view, rows):
        self.expect(lambda: sorted(self.deployment[0].sql(f"SELECT * FROM {view}")["rows"]), rows, what=view)

    def expect_sink(self, topic, rows):
        def written():
            latest = {json.dumps(key): value for key, value in self.deployment[0].sink_records(topic)}
            return sorted(list(json.loads(value).values()) for value in latest.values() if value)

        self.expect(written, rows, what=topic)

    def check_files_are_kept(self):
        """Loading the files of the release again keeps the state of every object."""
        node = self.deployment[0]
        files = UNITS | {unit: texts[0 if unit == "reverted" else -1] for unit, texts in EDITS.items()}
        loads = [(f"/sql?unit={unit}", text, None) for unit, text in files.items()]
        for path, text, user in [*loads, *((path, TEAM_FILE, user) for user, path in TEAM_LOADS.values())]:
            changes = node.request(path, text, user)["changes"]
            self.assertEqual([one for one in changes if one["action"] not in ("kept", "replaced", "waiting")], [])

    def check_saved_versions(self, last_round):
        """Each saved version has its history, and has processed the records since. The orders of rounds 0 and 1 are deleted."""
        node = self.deployment[0]
        every, later = range(last_round + 1), range(1, last_round + 1)
        self.expect_sink("pending_out", totals(every))
        node.sql("ALTER MATERIALIZED VIEW pending ACCEPT")
        self.expect_sink("pending_out", totals(later, str.upper))
        for view, versions in {
            "pending": [totals(every)],
            "accepted": [totals(every)],
            "from_now_on": [totals(every)],
            "twice": [totals(every, small_from=1), totals(every)],
        }.items():
            for rows in versions:
                node.sql(f"ALTER MATERIALIZED VIEW {view} REVERT")
                self.expect_rows(view, rows)
        self.expect_sink("accepted_out", totals(every))
        load(node, {"reverted": EDITS["reverted"][1], "dropped": EDITS["dropped"][0]})
        self.expect_rows("reverted", totals(later, str.upper))
        self.expect_rows("dropped", totals(every))
        self.expect_sink("dropped_out", totals(every))

    def check_hidden_values(self):
        """The values of an omitted column and of a dropped table are still in their topics."""
        node = self.deployment[0]
        node.sql("CREATE OR REPLACE TABLE redefined (id int PRIMARY KEY, omitted text)")
        self.expect_rows("redefined WHERE omitted IS NOT NULL", [[100, "omitted value"]])
        node.sql("CREATE OR REPLACE TABLE recreated (id int) WITH (start_offsets = 'earliest')")
        self.expect_rows("recreated WHERE id = 100", [[100]])

    def check_owners_are_restricted(self):
        """Stored objects still run with the permissions of their user or role."""
        node = self.deployment[0]
        node.sql("REVOKE SELECT ON orders FROM finance, USER bob")
        paused = "SELECT name FROM weir.views WHERE state = 'paused' AND name NOT IN ('carols_total', 'slow_reader')"
        self.expect_rows(f"({paused}) AS paused", [["billing.ordered_amount"], ["bobs_total"]])

    def finish_recovery(self):
        node = self.deployment[0]
        grant_access(node)
        retry(lambda: resume_connectors(node), None)
        self.expect_second_snapshots()

    def check_views(self, step):
        expect(self.deployment, {name: rows for name, rows in self.expected[1].items() if name.startswith("rows ")}, step)
