"""Sinks with connector = 'http'."""

import base64
import concurrent.futures
import itertools
import re
import signal
import threading

from support.certificates import make_certificate
from support.http_target import HttpTarget
from support.node import NodeTest
from support.server import ROOT
from support.waiting import WAIT_SECONDS, Failure

JSON_EXAMPLE = re.search(r"^```sql\n(.*?)^```$", (ROOT / "docs/http-sink.md").read_text(), re.MULTILINE | re.DOTALL)[1]


class HttpSink(NodeTest):
    def setUp(self):
        self.target = self.enterContext(HttpTarget())
        self.node = self.start_node()
        self.node.query("CREATE TABLE events (n int) WITH (partitions = 1)")

    def create(self, options="", body="FROM events", name="out"):
        common = f"connector = 'http', url = '{self.target.url}/in', commit_interval = '1 ms'"
        return self.node.psql(f"CREATE OR REPLACE SINK {name} {body} WITH ({', '.join(filter(None, [common, options]))})")

    def insert(self, first, last):
        self.node.query(f"INSERT INTO events SELECT * FROM generate_series({first}, {last})")

    def expect(self, numbers):
        self.eventually(lambda: [item["n"] for item in self.target.items()], list(numbers))

    def wait_for_status(self, pattern, node=None):
        query = (node or self.node).query
        self.eventually(lambda: re.sub(f"(?s).*{pattern}.*", "found", "".join(query("SHOW CONNECTORS"))), "found")

    def test_example_of_the_manual(self):
        token = self.node.work / "token"
        token.write_text("old\n")
        sql = JSON_EXAMPLE.replace("https://example.com", self.target.url).replace("/etc/weir/secrets/token", str(token))
        self.node.query(sql, """INSERT INTO clicks VALUES (1, 'a "hat"')""")
        self.eventually(self.target.items, [{"user_id": 1, "product": 'a "hat"'}])
        faults = [(401, {})]
        self.target.respond = lambda _: faults.pop() if faults else None
        token.write_text("new\n")
        self.node.query("INSERT INTO clicks VALUES (2, NULL)")
        self.eventually(lambda: [one[2]["Authorization"] for one in self.target.requests], ["Bearer old"] * 2 + ["Bearer new"])

    def test_tls(self):
        """Fails if a row is sent to a server whose certificate is untrusted or has another name, or is lost meanwhile."""
        certificate, key = make_certificate(self.node.work, "server", "DNS:localhost")
        other, _ = make_certificate(self.node.work, "other", "DNS:localhost")
        self.target = self.enterContext(HttpTarget(certificate, key))
        self.insert(1, 2)
        by_address, by_name = self.target.url, self.target.url.replace("127.0.0.1", "localhost")
        for self.target.url, options in (
            (by_name, ""),
            (by_name, f"ca_file = '{other}'"),
            (by_address, f"ca_file = '{certificate}'"),
        ):
            self.node.query("DROP SINK IF EXISTS out FORCE")
            self.create(options)
            self.wait_for_status("retrying.*certificate")
        self.assertEqual(self.target.requests, [])
        self.target.url = by_name
        self.create(f"ca_file = '{certificate}'")
        self.expect([1, 2])
        self.insert(3, 3)
        self.expect([1, 2, 3])
        self.assertEqual(len({port for _, port, *_ in self.target.requests}), 1)

    def test_basic_authentication(self):
        """Fails if the login is encoded wrongly, a changed password is not read after a 401, or a password is disclosed."""
        secret = self.node.work / "password"
        secret.write_text("hunter2\n")
        self.target.respond = lambda _: (401, {"WWW-Authenticate": 'Basic realm="in"'})
        self.create(f"username = 'zoë', password = '${{file:{secret}}}'")
        self.insert(1, 2)
        self.wait_for_status("retrying.*401")
        secret.write_text("größe: 1\n")
        logins = [base64.b64encode(f"zoë:{password}".encode()).decode() for password in ("hunter2", "größe: 1")]
        self.eventually(lambda: self.target.requests[-1][2]["Authorization"], f"Basic {logins[1]}")
        self.target.respond = lambda _: None
        self.node.query("ALTER SINK out RESUME")
        self.expect([1, 2])
        self.assertEqual(self.target.requests[0][2]["Authorization"], f"Basic {logins[0]}")
        self.assertNotRegex(self.node.log + str(self.node.objects()), "|".join(map(re.escape, ["hunter2", "größe", *logins])))

    def test_order_and_retries(self):
        """Fails if a retry repeats an acknowledged request, changes its key, or ignores Retry-After."""
        faults = {21: (0, {}), 41: (429, {"Retry-After": "2"})}
        self.target.respond = lambda items: faults.pop(items[0]["n"], None)
        self.insert(1, 55)
        self.create("format = 'ndjson', batch_rows = 10, header_x_shop = 'a b'")
        self.expect(range(1, 56))
        times, ports, headers, items, _ = zip(*self.target.requests, strict=True)
        self.assertEqual([block[0]["n"] for block in items], [1, 11, 21, 21, 31, 41, 41, 51])
        self.assertGreaterEqual(times[6] - times[5], 2)
        self.assertEqual((ports[0], headers[0]["X-Shop"]), (ports[1], "a b"))

    def test_crash_during_a_commit(self):
        """Fails if a row is lost, or is repeated with another key, also if the sink is edited afterwards."""
        reached, killed = threading.Event(), threading.Event()
        self.addCleanup(killed.set)

        def respond(items):
            if items[0]["n"] > 20 and not killed.is_set():
                reached.set()
                killed.wait(WAIT_SECONDS)

        self.target.respond = respond
        self.insert(1, 50)
        self.create("batch_size = '100 B'")
        self.eventually(reached.is_set)
        self.node.restart()
        killed.set()
        self.expect(range(1, 51))
        self.create("batch_size = '100 B', timeout = '1 minute'")
        self.insert(51, 52)
        self.expect(range(1, 53))
        self.assertLessEqual(max(int(one[2]["Content-Length"]) for one in self.target.requests), 100)

    def test_rejected_rows(self):
        """Fails if a rejected row takes others with it, or if a sink with on_error = 'stop' sends the rows after it."""
        self.target.respond = lambda items: (413, {}) if len(items) > 4 else (422, {}) if {"n": 6} in items else None
        self.insert(1, 10)
        self.create("on_error = 'stop'")
        self.wait_for_status("failed.*rejected a row: HTTP status 422")
        self.expect(range(1, 6))
        self.create("on_error = 'dead_letter'")
        self.expect([1, 2, 3, 4, 5, 7, 8, 9, 10])
        self.eventually(lambda: [value for _, value in self.node.sink_records("out.dead")], ['{"n":6}'])
        self.target.respond = lambda _: (308, {"Location": "/other"})
        self.insert(11, 11)
        self.wait_for_status("retrying.*redirects are not followed")
        self.target.respond = lambda _: (410, {})
        self.wait_for_status("failed.*HTTP status 410")
        self.target.respond = lambda _: None
        self.node.query("ALTER SINK out RESUME", "ALTER SINK out RESEND")
        self.eventually(lambda: sorted(item["n"] for item in self.target.items()), list(range(1, 12)))
        self.eventually(lambda: self.node.objects()["out"]["connector"]["warnings"], [])
        self.assertRegex(self.node.command("topic", "describe", "out.dead"), r"retention\.ms\W+-1")

    def test_service_that_rejects_everything(self):
        """Fails if a wrong key makes dead letters of valid rows, or if the sink sends two requests for each of them."""
        self.target.respond = lambda _: (400, {})
        self.insert(1, 3000)
        self.create("on_error = 'dead_letter'")
        self.eventually(lambda: self.node.objects()["out"]["connector"]["errors"] >= 2)
        self.assertLess(len(self.target.requests), 500)
        self.target.respond = lambda _: None
        self.eventually(lambda: sorted(item["n"] for item in self.target.items()), list(range(1, 3001)))
        self.wait_for_status("running")
        self.assertEqual(self.node.sink_records("out.dead"), [])

    def test_key_expires_after_a_lost_response(self):
        """Fails if a request that the service has stored is split, because its halves have other keys."""
        responses = [(400, {}), (0, {})]
        self.target.respond = lambda _: responses.pop() if responses else None
        self.insert(1, 4)
        self.create()
        self.eventually(lambda: len(self.target.requests) >= 3)
        self.target.respond = lambda _: (0, {})
        self.insert(5, 8)
        self.expect(range(1, 9))
        self.node.stop(signal.SIGKILL)
        self.target.respond = lambda _: (400, {})
        self.node.start()
        self.wait_for_status("retrying.*400")
        self.target.respond = lambda _: None
        self.insert(9, 9)
        self.expect(range(1, 10))

    def test_edit_keeps_undelivered_rows(self):
        """Fails if an edit discards the rows that wait for the service, although their records are gone."""
        self.target.respond = lambda _: (503, {})
        self.insert(1, 3)
        self.create()
        self.wait_for_status("retrying.*503")
        self.node.command("topic", "delete-records", "events", "--before", "end")
        self.assertIn("ACCEPT", self.create(body="AS SELECT n, 1 AS m FROM events").stderr)
        self.assertIn("from now on", self.create(body="AS SELECT * FROM events WHERE n > 0").stderr)
        self.target.respond = lambda _: None
        self.insert(4, 4)
        self.expect([1, 2, 3, 4])

    def test_truncate_keeps_undelivered_rows(self):
        """Fails if TRUNCATE discards rows that a sink has not read, not committed, or could not deliver."""
        self.node.query("CREATE MATERIALIZED VIEW copied AS SELECT n FROM events")
        self.node.query(
            f"CREATE SINK out FROM copied WITH (connector = 'http', url = '{self.target.url}', commit_interval = '1 hour')"
        )
        for n in (1, 2):
            self.node.query(f"INSERT INTO events VALUES ({n})", "TRUNCATE events")
        self.expect([1, 2])
        self.target.respond = lambda _: (503, {})
        with self.assertRaisesRegex(Failure, '"out" may not have delivered'):
            self.node.query("INSERT INTO events VALUES (3)", "TRUNCATE events")
        self.target.respond = lambda _: None
        self.expect([1, 2, 3])
        with self.assertRaisesRegex(Failure, '"out" may not have delivered'):
            self.node.query("ALTER SINK out PAUSE", "INSERT INTO events VALUES (4)", "TRUNCATE events")
        self.node.query("ALTER SINK out RESUME", "TRUNCATE events")
        self.expect([1, 2, 3, 4])

    def test_truncate_beside_inserts(self):
        """Fails if a sink or an alert misses a row that was acknowledged while TRUNCATE ran."""
        hooks = self.enterContext(HttpTarget())
        self.create()
        self.node.query(f"CREATE ALERT seen AS SELECT n FROM events NOTIFY WEBHOOK (url => '{hooks.url}')")
        is_over = threading.Event()

        def insert():
            for first in itertools.count(1, 20):
                self.node.query(*(f"INSERT INTO events VALUES ({n})" for n in range(first, first + 20)))
                if is_over.is_set():
                    return first + 20

        with concurrent.futures.ThreadPoolExecutor() as pool:
            inserts = pool.submit(insert)
            try:
                for _ in range(3):
                    self.eventually(lambda: self.node.query("SELECT count(*) > 0 FROM events"), ["t"])
                    self.node.query("TRUNCATE events")
            finally:
                is_over.set()
        last = inserts.result()
        self.node.query(f"INSERT INTO events VALUES ({last})", "TRUNCATE events")
        self.expect(range(1, last + 1))
        self.eventually(lambda: self.node.query("SELECT count(*) FROM weir.deliveries WHERE state = 'sent'"), [str(last)])

    def test_truncate_waits_for_an_alert_with_a_join(self):
        self.node.query("CREATE TABLE names (n int PRIMARY KEY, name text)", "INSERT INTO names VALUES (1, 'a'), (2, 'b')")
        joined = "SELECT n, name FROM events JOIN names USING (n) KEY (n)"
        self.node.query(f"CREATE ALERT seen AS {joined} NOTIFY WEBHOOK (url => '{self.target.url}')")
        for n in (1, 2):
            self.node.query(f"INSERT INTO events VALUES ({n})", "TRUNCATE events")
        self.eventually(lambda: self.node.query("SELECT count(*) FROM weir.deliveries WHERE state = 'sent'"), ["2"])

    def test_another_topic_keeps_undelivered_rows(self):
        self.target.respond = lambda _: (503, {})
        self.insert(1, 3)
        self.create()
        self.wait_for_status("retrying.*503")
        self.assertIn("ACCEPT", self.node.psql("CREATE OR REPLACE TABLE events (n int) WITH (topic = 'other')").stderr)
        self.target.respond = lambda _: None
        self.expect([1, 2, 3])

    def test_dropped_sink_keeps_undelivered_rows(self):
        """Fails if a load replaces a sink that an earlier load has dropped, and with it rows whose records are gone."""
        file = self.node.work / "shop.sql"

        def load(query):
            sink = f"CREATE SINK out AS {query} WITH (connector = 'http', url = '{self.target.url}');"
            file.write_text("CREATE VIEW one AS SELECT 1;" + (sink if query else ""))
            self.node.command("sql", "load", file, *([] if query else ["--yes"]))

        self.target.respond = lambda _: (503, {})
        self.insert(1, 3)
        load("SELECT n FROM events")
        self.wait_for_status("retrying.*503")
        self.node.command("topic", "delete-records", "events", "--before", "end")
        load(None)
        with self.assertRaisesRegex(Failure, "accept the loss"):
            load("SELECT n + 1 AS n FROM events")
        self.target.respond = lambda _: None
        load("SELECT n FROM events")
        self.expect([1, 2, 3])

    def test_paused_input_is_no_error(self):
        """Fails if weir doctor blames a sink for a view that a user has paused."""
        self.node.query("CREATE MATERIALIZED VIEW total AS SELECT count(*) AS n FROM events")
        self.create(body="FROM total")
        self.wait_for_status("running")
        self.node.query("ALTER MATERIALIZED VIEW total PAUSE")
        self.wait_for_status("retrying")
        self.assertIn('"total"', self.node.command("doctor", "--url", self.node.url))

    def test_pending_row_is_corrected(self):
        """Fails if a rejected row holds up other keys, passes for delivered, or is sent after its correction."""
        self.target.respond = lambda items: (422, {}) if any(item.get("n", 0) < 0 for item in items) else None
        self.node.query("CREATE TABLE stock (id int PRIMARY KEY, n int); INSERT INTO stock VALUES (1, -1)")
        self.create(body="FROM stock")
        self.wait_for_status("retrying.*rejected a row")
        self.node.restart()
        self.node.query("INSERT INTO stock VALUES (2, 5)")
        self.eventually(lambda: [item["id"] for item in self.target.items()[1:]], [2])
        self.eventually(
            lambda: [self.node.objects()["out"]["connector"][name] for name in ("state", "lag_records")], ["retrying", 1]
        )
        self.node.query("UPDATE stock SET n = 3 WHERE id = 1")
        self.wait_for_status("running")
        self.eventually(lambda: [(item["id"], item["n"]) for item in self.target.items()[1:]], [(2, 5), (1, 3)])

    def test_a_request_in_doubt_keeps_its_size(self):
        """Fails if another batch_rows repeats rows that the service has, or cannot get past a request that is too large."""
        self.target.respond = lambda _: (0, {})
        self.create("batch_rows = 4")
        self.insert(1, 6)
        self.expect([1, 2, 3, 4])
        self.create("batch_rows = 3")
        self.target.respond = lambda _: None
        self.expect(range(1, 7))

        self.target.respond = lambda items: (504, {}) if len(items) > 1 else None
        self.insert(7, 9)
        self.wait_for_status("retrying.*504")
        self.create("batch_rows = 1")
        self.expect(range(1, 10))

    def test_repeated_rows_keep_their_keys(self):
        """Fails if a restored sink repeats a row under a new key, or gives a new row the key of a lost one."""
        self.create("batch_rows = 1")
        self.insert(1, 2)
        self.expect([1, 2])
        self.node.query("ALTER SINK out PAUSE")
        self.insert(3, 4)
        backup = self.node.work / "backup"
        self.node.command("backup", "--to", backup)
        self.node.query("ALTER SINK out RESUME")
        self.insert(5, 5)
        self.expect([1, 2, 3, 4, 5])
        self.node.stop()
        self.node = self.start_node()
        self.node.command("restore", backup)
        self.node.command("recovery", "finish")
        self.node.query("ALTER SINK out RESUME")
        self.insert(6, 6)
        self.expect([1, 2, 3, 4, 5, 6])

    def test_split_survives_a_restart(self):
        """Fails if rows that were accepted in a half are sent again in the whole, which has another key."""
        self.target.respond = lambda items: (422, {}) if {"n": 7} in items else None
        self.insert(1, 10)
        self.create("on_error = 'stop'")
        self.wait_for_status("failed.*HTTP status 422")
        self.expect(range(1, 7))
        self.target.respond = lambda _: None
        self.node.restart()
        self.expect(range(1, 11))

    def test_changes(self):
        self.node.query("CREATE TABLE stock (id int PRIMARY KEY, n int); INSERT INTO stock VALUES (1, 5)")
        self.create(body="FROM stock")
        expected = [{"_op": "truncate"}, {"_op": "upsert", "id": 1, "n": 5}]
        for statement, operation in ("UPDATE stock SET n = 6", "upsert"), ("DELETE FROM stock", "delete"):
            self.eventually(self.target.items, expected)
            self.node.query(statement)
            expected.append({"_op": operation, "id": 1, "n": 6})
        self.eventually(self.target.items, expected)

    def test_invalid_options(self):
        for options, message in (
            ("header_authorization = 'Bearer x'", "must be a reference to a secret"),
            ("header_x_api_key = 'x'", "must be a reference to a secret"),
            ("header_host = 'x'", "sets this header itself"),
            ("header_a = 'x\ny: z'", "control character"),
            ("username = 'a', token = '${env:HOME}'", "only one of"),
            ("batch_rows = 0", "from 1 to 10000"),
            ("format = 'csv'", "expected json"),
        ):
            with self.assertRaisesRegex(Failure, message):
                self.node.query(f"CREATE SINK out FROM events WITH (connector = 'http', url = '{self.target.url}', {options})")
        strict = self.start_node("weir.outbound.allow=public")
        with self.assertRaisesRegex(Failure, "weir.outbound.allow"):
            strict.query(f"CREATE TABLE t (n int); CREATE SINK out FROM t WITH (connector = 'http', url = '{self.target.url}')")

    def test_copies_leave_the_target_alone(self):
        """Fails if a developer's copy, or a restored cluster whose original may still run, sends a row."""
        self.create()
        self.insert(1, 2)
        self.expect([1, 2])
        file = self.node.work / "copy.sql"
        file.write_text(f"CREATE SINK out FROM events WITH (connector = 'http', url = '{self.target.url}')")
        self.node.command("sql", "load", file, "--schema", "dev")
        self.eventually(lambda: len(self.node.sink_records("dev.out")), 2)
        self.node.command("backup", "--to", self.node.work / "backup")
        restored = self.start_node()
        restored.command("restore", self.node.work / "backup")
        restored.query("INSERT INTO events VALUES (3)", "ALTER SINK out RESUME")
        self.wait_for_status("failed.*weir recovery finish", restored)
        self.expect([1, 2])
        restored.command("recovery", "finish")
        restored.query("ALTER SINK out RESUME")
        self.expect([1, 2, 3])

    def test_keyed_sink_after_a_restore(self):
        """Fails if the service keeps a row that only the original has sent, without a choice or after the rebuild."""
        self.node.query("CREATE TABLE stock (id int PRIMARY KEY); INSERT INTO stock VALUES (1)")
        self.create(body="FROM stock")

        def keys():
            operations = self.target.items()
            start = max((index for index, item in enumerate(operations) if item["_op"] == "truncate"), default=0)
            return {item["id"] for item in operations[start + 1 :]}

        def warns():
            warnings = str(self.node.objects()["out"]["connector"]["warnings"])
            return "kept the rows from before a recovery" in warnings and "ALTER SINK ... REBUILD" in warnings

        self.eventually(keys, {1})
        backup = self.node.work / "backup"
        self.node.command("backup", "--to", backup)
        self.node.query("INSERT INTO stock VALUES (2)")
        self.eventually(keys, {1, 2})
        self.node.stop()
        self.node = self.start_node()
        self.node.command("restore", backup)
        self.node.command("recovery", "finish")
        self.node.query("ALTER SINK out RESUME", "INSERT INTO stock VALUES (3)")
        self.wait_for_status("failed.*REBUILD.*RESUME KEEP ROWS")
        self.node.query("ALTER SINK out RESUME KEEP ROWS")
        self.eventually(keys, {1, 2, 3})
        self.eventually(warns)
        self.node.restart()
        self.eventually(warns)
        self.node.command("sql", "load", "--yes", "-e", "ALTER SINK out REBUILD")
        self.eventually(keys, {1, 3})
        self.eventually(warns, False)
