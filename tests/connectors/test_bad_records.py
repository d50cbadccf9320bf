"""Dead letters, and sources that stop at a record that they cannot read."""

import base64
import json
import re
import urllib.error
import urllib.request
from pathlib import Path

from kafka_support import consume, produce
from support.node import NodeTest
from support.secure_node import OwnedNode
from support.waiting import WAIT_SECONDS, Failure

ERRORS = "__connect.errors."
PAGE = Path(__file__).resolve().parents[2] / "docs/data-formats.md"


def order(number, amount=1):
    return json.dumps({"id": number, "amount": amount})


def source(options, columns="id int, amount int"):
    return f"CREATE OR REPLACE SOURCE orders ({columns}) WITH (topic = 'orders'{options})"


def offsets(node, topic="orders.dead"):
    return sorted(int(dict(letter.headers())[ERRORS + "offset"]) for letter in consume(node, topic))


class DeadLetters(NodeTest):
    def test_each_bad_record_appears_once(self):
        """Property: a bad record is in the dead-letter topic once, unchanged, and in no view.

        Fails if each reader writes its own copy, if a restart or a new view repeats it, or if a view that does not read the
        invalid column counts the record.
        """
        node = self.start_node()
        node.create_topic("orders")
        binary = {"key": b"\xff\x00", "value": b"\x01\xfe", "headers": [("trace", b"\x80"), ("empty", None)]}
        produce(node, "orders", [order(1), binary, order(2, "two"), {"key": b"gone"}, order(3)])
        node.query(re.search(r"```sql\n(CREATE SOURCE orders [^`]*'dead_letter'[^`]*)```", PAGE.read_text())[1])
        node.query("CREATE MATERIALIZED VIEW ids AS SELECT count(id) FROM orders")
        node.query("CREATE MATERIALIZED VIEW total AS SELECT sum(amount) FROM orders")
        self.eventually(lambda: offsets(node), [1, 2])
        first, second = consume(node, "orders.dead")
        self.assertEqual((first.key(), first.value(), first.headers()[:2]), tuple(binary.values()))
        self.assertEqual((second.key(), second.value().decode()), (None, order(2, "two")))
        cause = {name.removeprefix(ERRORS): value.decode() for name, value in second.headers()}
        self.assertIn("field amount", cause.pop("exception.message"))
        expected = {"topic": "orders", "partition": "0", "offset": "2", "connector.name": "orders", "stage": "VALUE_CONVERTER"}
        self.assertEqual(cause, expected)

        produce(node, "orders", [order(number, "bad" if number % 2 else 1) for number in range(5, 5005)])
        node.restart()
        node.query("CREATE MATERIALIZED VIEW later AS SELECT count(*) FROM orders")
        produce(node, "orders", ["{"])
        self.eventually(lambda: offsets(node), [1, 2, *range(5, 5006, 2)])
        self.eventually(lambda: node.query("SELECT * FROM ids", "SELECT * FROM total", "SELECT * FROM later"), ["2502"] * 3)
        self.assertIn('source "orders" has 2503 dead letters', node.psql("SHOW SOURCES").stderr)
        self.assertEqual(node.objects()["orders"]["dead_letters"], 2503)
        with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(node.url + "/metrics") as metrics:
            self.assertIn('weir_dead_letters_total{name="orders",kind="source"} 2503', metrics.read().decode())

        node.query(source(""))
        produce(node, "orders", ["{", order(0)])
        self.eventually(lambda: node.query("SELECT * FROM total"), ["2503"])
        node.restart()
        self.assertEqual(len(offsets(node)), 2503)
        self.assertEqual(node.psql("SHOW SOURCES").stderr, "")

    def test_tables_large_records_and_options(self):
        """Property: tables have dead letters too, the largest record fits, and an option is honored or rejected.

        Fails if the headers push a dead letter over the topic's limit, if RENAME changes the topic, or if a source may write
        to the topic that it reads.
        """
        node = self.start_node()
        node.query("CREATE TABLE t (id int PRIMARY KEY) WITH (on_error = 'dead_letter')")
        node.query("INSERT INTO t VALUES (1)", "ALTER TABLE t RENAME TO renamed")
        node.produce("t", [{"key": "x", "value": {"pad": "x" * 1_048_450}}])
        self.eventually(lambda: [letter.key() for letter in consume(node, "t.dead")], [b"x"])
        self.assertEqual(node.query("SELECT * FROM renamed"), ["1"])
        for options, message in {
            "on_error = 'ignore'": "expected skip, dead_letter or stop",
            "dead_letter_topic = 'x'": "requires on_error = 'dead_letter'",
            "skip_offsets = '0:1'": "requires on_error = 'stop'",
            "on_error = 'stop', skip_offsets = '0:1,2'": "PARTITION:OFFSET",
            "on_error = 'dead_letter', dead_letter_topic = 'orders'": "invalid dead-letter topic",
        }.items():
            with self.subTest(options), self.assertRaisesRegex(Failure, message):
                node.query(source(", " + options))


class Permissions(NodeTest):
    def test_the_owner_needs_write_permission(self):
        """Property: dead letters are written with the permissions of the source's owner.

        Fails if CREATE succeeds without write permission, or if the source writes or loses a record after it is revoked.
        """
        server = self.new_node(node_class=OwnedNode)
        server.require_login()
        server.start()
        password = server.work / "password"
        password.write_text("a long test password")
        for user, *grants in (["admin"], ["alice", "--read", "orders"]):
            server.command("user", "add", user, "--password-file", password, *grants)
        server.command("topic", "create", "orders", "orders.dead")
        server.command("acl", "allow", "alice", "create", "topic", "orders")

        def sql(text):
            login = base64.b64encode(b"alice:" + password.read_bytes()).decode()
            request = urllib.request.Request(f"http://localhost:{server.port + 2}/sql", text.encode())
            request.add_header("Authorization", "Basic " + login)
            try:
                response = urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request, timeout=WAIT_SECONDS)
            except urllib.error.HTTPError as error:
                response = error
            with response:
                return response.read().decode()

        create = source(", on_error = 'dead_letter'")
        grant = ("alice", "write", "topic", "orders.dead")
        self.assertIn("weir acl allow alice write topic orders.dead", sql(create))
        server.command("acl", "allow", *grant)
        self.assertIn("CREATE SOURCE", sql(create))
        server.command("acl", "remove", *grant)
        self.eventually(lambda: "is paused" in sql("SHOW SOURCES"), True)
        server.command("produce", "orders", text="not JSON\n")
        self.assertEqual(server.command("consume", "orders.dead"), "")
        server.command("acl", "allow", *grant)
        self.eventually(lambda: server.command("consume", "orders.dead"), "not JSON\n")

        # The same holds for a late topic, whose writers are the readers of the source.
        server.command("acl", "remove", *grant)
        create = source(", late_topic = 'orders.dead'")
        server.command("acl", "allow", "alice", "delete", "topic", "orders")
        self.assertIn("weir acl allow alice write topic orders.dead", sql(create))
        server.command("acl", "allow", *grant)
        self.assertIn("CREATE SOURCE", sql(create))
        server.command("sql", "-c", "CREATE MATERIALIZED VIEW hidden AS SELECT count(*) FROM orders")
        self.assertNotIn("hidden", sql("SHOW WATERMARKS"))
        server.command("acl", "remove", *grant)
        self.eventually(lambda: "paused" in server.command("sql", "-c", "SELECT state FROM weir.views"), True)

        # Owning a view does not reveal the sources of the views that it reads.
        server.command("sql", "-c", "CREATE TABLE secret (n int); CREATE MATERIALIZED VIEW shown AS SELECT count(*) FROM secret")
        server.command("acl", "allow", "alice", "read", "topic", "shown")
        server.command("acl", "allow", "alice", "create", "topic", "mine")
        server.command("acl", "allow", "alice", "read", "topic", "mine")
        self.assertIn("CREATE MATERIALIZED VIEW", sql("CREATE MATERIALIZED VIEW mine AS SELECT * FROM shown"))
        self.eventually(lambda: server.command("sql", "-c", "SHOW WATERMARKS").count("secret"), 2)
        self.assertNotIn("secret", sql("SHOW WATERMARKS"))


class Stop(NodeTest):
    def test_stops_at_the_record_and_continues_behind_it(self):
        """Property: a view has exactly the records before the bad one, and continues from there with its state.

        Fails if it loses or repeats a record, if a restart passes the record, or if readers of another source stop too.
        """
        node = self.start_node()
        node.create_topic("orders")
        produce(node, "orders", [order(0), order(1), order(2, "two"), order(3), "{", order(5)])
        node.query(
            source(", on_error = 'stop'") + "; CREATE SOURCE lenient (id int) WITH (topic = 'orders');"
            "CREATE MATERIALIZED VIEW strict AS SELECT count(*) FROM orders;"
            "CREATE MATERIALIZED VIEW other AS SELECT count(*) FROM lenient"
        )

        def state():
            done = node.psql("SELECT * FROM strict")
            stop = re.search(r"is stopped: .*offset (\d+).*skip_offsets = '(.*?)'", done.stderr)
            return done.stdout.strip(), stop and stop.groups()

        self.eventually(state, ("2", ("2", "0:2")))
        self.eventually(lambda: node.query("SELECT * FROM other"), ["5"])
        with self.assertRaisesRegex(Failure, "partition 0, offset 2: field amount"):
            node.query("SELECT count(*) FROM orders")
        node.restart()
        self.eventually(state, ("2", ("2", "0:2")))
        # A view that was rebuilt would lack the deleted records.
        node.command("topic", "delete-records", "orders", "--partition", "0", "--before", "2")
        node.query(source(", on_error = 'stop', skip_offsets = '0:2'"))
        self.eventually(state, ("3", ("4", "0:2,0:4")))
        node.query(source(", on_error = 'dead_letter'"))
        self.eventually(state, ("4", None))
        self.eventually(lambda: offsets(node), [2, 4])
