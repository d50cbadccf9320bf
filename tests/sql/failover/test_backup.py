"""weir backup and weir restore with SQL objects, between single nodes, clusters and groups."""

import json
import signal
import subprocess
import tempfile
from pathlib import Path

from connector_support import load
from support.cluster import ClusterTest, retry
from support.node import IS_LONG
from support.postgres import running_postgres
from support.server import weir_program
from support.waiting import Failure

PARTITIONS = 2
OLD = range(100)  # deleted from the topic before the backup
FIRST_UNIT = """
CREATE SOURCE events (n bigint) WITH (topic = 'events');
CREATE MATERIALIZED VIEW totals AS SELECT count(*) AS count, sum(n) AS sum FROM events;
CREATE SINK plain AS SELECT n FROM events;
CREATE SINK atomic AS SELECT n FROM events WITH (transactional = true);
CREATE ALERT negative AS SELECT n FROM events WHERE n < 0 KEY (n) NOTIFY email(to => 'a@shop.example', subject => '{{n}}');
"""
TOTAL = "CREATE SOURCE events (n bigint) WITH (topic = 'events'); CREATE MATERIALIZED VIEW total AS SELECT sum(n) FROM events"
# Other jobs, which read a sink's topic and a view of the first.
LATER_STATEMENTS = [
    "CREATE SOURCE copies (n bigint) WITH (topic = 'atomic')",
    "CREATE MATERIALIZED VIEW copied AS SELECT count(*) AS count, sum(n) AS sum FROM copies",
    "CREATE FUNCTION twice(n numeric) RETURNS numeric RETURN 2 * n",
    "CREATE MATERIALIZED VIEW doubled AS SELECT twice(sum) AS sum FROM totals",
]


def produce(node, numbers):
    node.request("/topics/events", "\n".join(json.dumps({"n": n}) for n in numbers))


def numbers_in(node, topic):
    return sorted(json.loads(value)["n"] for _, value in node.sink_records(topic))


def mails(node):
    """The subjects that the node's mail server has received, and the states of all firings."""
    firings = node.request("/api/firings?alert=negative")["firings"]
    return [message["Subject"] for message in node.mail.messages], {firing["state"] for firing in firings}


def recoveries(node):
    return [json.loads(line) for line in node.command("recovery", "status", "--json").splitlines()]


class Backup(ClusterTest):
    def setUp(self):
        self.directory = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="weir-backup-")))
        self.produced = 1000

    def create_pipeline(self, node):
        for topic in ("events", "plain", "atomic"):
            node.create_topic(topic, PARTITIONS)
        node.sql(FIRST_UNIT)
        for statement in LATER_STATEMENTS:
            node.sql(statement)
        produce(node, [-1, *OLD])
        self.expect_exact(node, [])
        self.expect(lambda: mails(node), (["-1"], {"sent"}))
        node.command("topic", "delete-records", "events", "--before", "end")

    def produce_more(self, node, count=20):
        self.produced += count
        produce(node, range(self.produced - count, self.produced))

    def back_up_under_load(self, node, name):
        with load(lambda _: self.produce_more(node)):
            before = self.produced
            retry(lambda: self.produced > before + 100)
            done = json.loads(node.command("backup", "--to", self.directory / name, "--json"))
        self.assertEqual((done["sql_objects"], done["warnings"]), (9, []))
        return self.directory / name

    def expect_exact(self, node, deleted):
        numbers = sorted([*deleted, *numbers_in(node, "events")])
        for view in ("totals", "copied"):
            self.expect(lambda view=view: node.sql(f"SELECT * FROM {view}")["rows"], [[len(numbers), sum(numbers)]])
        self.expect(lambda: node.sql("SELECT * FROM doubled")["rows"], [[2 * sum(numbers)]])
        for topic in ("plain", "atomic"):
            self.expect(lambda topic=topic: numbers_in(node, topic), numbers)

    def restore_and_check(self, node, backup, firing):
        self.assertIn("ALTER ALERT negative RESUME;", node.command("restore", backup))
        self.assertEqual(len(node.objects()), 9)
        self.produce_more(node)
        produce(node, [firing])
        self.expect_exact(node, [-1, *OLD])
        self.assertEqual(node.mail.messages, [])

        def severities():
            return [one["severity"] for one in node.request("/api/findings")["findings"] if one.get("title") == "Paused"]

        self.expect(severities, ["error"])
        node.sql("ALTER ALERT negative PAUSE")
        self.expect(severities, ["warning"])
        node.sql("ALTER ALERT negative RESUME")
        self.expect(lambda: mails(node), ([str(firing)], {"sent"}))

    def test_node_to_cluster_to_node(self):
        """Property: views and sinks continue exactly from a backup under load, without the deleted records, and an alert is
        silent until resumed. Fails if a position or an outbox is not translated, or if a state is ahead of its topics."""
        first = self.start_node()
        self.create_pipeline(first)
        backup = self.back_up_under_load(first, "node")
        self.assertNotIn("__weir_sql", first.command("topic", "list", "--all"))
        cluster = self.start_cluster(2)
        self.restore_and_check(cluster[0], backup, -2)
        backup = self.back_up_under_load(cluster[1], "cluster")
        self.restore_and_check(self.start_node(), backup, -3)

    def test_rows_that_were_just_shown(self):
        """Property: a backup has the rows that a view showed before it began, and a restore names the patterns whose ties it may
        reorder. Fails if a new job has not stored its last epoch when it is copied."""
        node, target = self.start_node(), self.start_node()
        node.query(
            "CREATE TABLE t (n int, at timestamptz DEFAULT now(), WATERMARK FOR at AS at) WITH (partitions = 1)",
            "CREATE MATERIALIZED VIEW pairs AS SELECT * FROM t MATCH_RECOGNIZE (ORDER BY at MEASURES a.n AS n "
            "PATTERN (a b) WITHIN INTERVAL '1 minute' DEFINE a AS true)",
            "CREATE MATERIALIZED VIEW total AS SELECT sum(n) FROM t",
            *(f"INSERT INTO t (n) VALUES ({n})" for n in range(5)),
            "REFRESH MATERIALIZED VIEW pairs",
            "REFRESH MATERIALIZED VIEW total",
        )
        node.command("topic", "delete-records", "t", "--before", "4")
        node.command("backup", "--to", self.directory / "new")
        (warning,) = json.loads(target.command("restore", self.directory / "new", "--json"))["warnings"]
        self.assertRegex(warning, '"pairs" .* ties of a row pattern')
        self.expect(lambda: target.rows("total"), ["[10]"])

    def test_partial_and_rejected(self):
        """Property: a command says when it skips the objects, and changes nothing if the target has some or the state is corrupt.
        Fails if topics are created first, or if the objects of a single node are overlooked."""
        node, target = self.start_node(), self.start_node()
        node.create_topic("events")
        node.sql(TOTAL)
        produce(node, [1])
        self.expect(lambda: node.rows("total"), ["[1]"])
        part, whole = self.directory / "part", self.directory / "whole"
        self.assertIn("SQL objects are not included", node.run("backup", "--to", part, "--topic", "events").stderr)
        self.assertFalse((part / "sql").exists())
        node.command("backup", "--to", whole)
        self.assertIn("SQL objects are not restored", target.run("restore", whole, "--topic", "events", "--dry-run").stderr)
        target.sql("CREATE SOURCE one (n bigint) WITH (topic = 'one')")
        with self.assertRaisesRegex(Failure, 'already has 1 SQL object, such as source "one"; nothing was changed'):
            target.command("restore", whole)
        target.sql("DROP SOURCE one")
        verify = [weir_program(), "backup", "--verify", whole]
        self.assertIn("2 SQL objects", subprocess.run(verify, capture_output=True, text=True, check=True).stdout)
        (whole / "sql/catalog.json").write_text("{}")
        self.assertIn("checksum", subprocess.run(verify, capture_output=True, text=True).stderr)
        with self.assertRaisesRegex(Failure, "checksum"):
            target.command("restore", whole)
        self.assertNotIn("events", target.command("topic", "list"))
        self.assertNotIn("SQL", target.command("restore", whole, "--no-sql"))

    def test_recovery_record(self):
        """Property: a restore is one recovery, which only SQL objects leave open, and a backup passes it on as finished.
        Fails if --resume adds a second one, or if the restore of a topic opens or finishes a recovery."""
        node, copy, third = self.start_node(), self.start_node(), self.start_node()
        for topic in ("events", "trimmed"):
            node.create_topic(topic)
            node.produce_lines(topic, ['{"n": 1}'] * 5)
        node.command("topic", "delete-records", "trimmed", "--before", "2")
        node.sql(TOTAL)
        first, second = self.directory / "first", self.directory / "second"
        node.command("backup", "--to", first)
        copy.command("restore", first, "--topic", "trimmed")
        self.assertEqual([one["open"] for one in recoveries(copy)], [False])
        self.assertIn("weir recovery finish", copy.command("restore", first, "--resume"))
        (recovery,) = recoveries(copy)
        forks = {fork["topic"]: (fork["offset"], fork.get("renumbered_from")) for fork in recovery["forks"]}
        self.assertEqual((recovery["open"], recovery["sql_state"], forks), (True, True, {"events": (5, None), "trimmed": (3, 5)}))
        copy.command("backup", "--to", second)
        copy.command("topic", "delete", "trimmed")
        copy.command("restore", first, "--topic", "trimmed")
        self.assertEqual([one["open"] for one in recoveries(copy)], [True])
        self.assertNotIn("weir recovery finish", third.command("restore", second, "--no-pause"))
        inherited, own = recoveries(third)
        self.assertEqual((inherited["id"], inherited["open"], own["open"]), (recovery["id"], False, False))

    if IS_LONG:

        def test_many_backups(self):
            """Property: every backup under load is exact, whichever records the sinks have in flight."""
            for node in (self.start_node(), self.start_cluster(3)[0]):
                self.create_pipeline(node)
                for number in range(4):
                    target = self.start_node()
                    self.restore_and_check(target, self.back_up_under_load(node, f"{node.port}-{number}"), -2)
                    target.stop(signal.SIGKILL)

        def test_group(self):
            """Property: the objects of weir sql run --group continue on other brokers.
            Fails if their topics are copied as records."""
            broker, target = self.start_node(), self.start_node()
            broker.create_topic("events")
            produce(broker, [1, 2])
            group = self.start_group(broker, TOTAL, 1)
            self.expect(lambda: group[0].rows("total"), ["[3]"])
            group[0].stop(signal.SIGTERM)
            broker.command("topic", "delete-records", "events", "--before", "end")
            self.assertIn("--sql-group etl", broker.run("backup", "--to", self.directory / "topics").stderr)
            broker.command("backup", "--to", self.directory / "group", "--sql-group", "etl")
            target.command("restore", self.directory / "group")
            produce(target, [4])
            restored = self.start_group(target, TOTAL, 1)
            self.expect(lambda: restored[0].rows("total"), ["[7]"])

        def test_postgres(self):
            """Property: a restored copy leaves PostgreSQL alone until it is resumed, and its source then gets its own slot.
            Fails if the copy writes to the target, or takes the slot of the original."""
            server = self.enterContext(running_postgres())
            server.query("CREATE DATABASE shop")

            def pg(*statements):
                return server.query(*statements, database="shop")

            pg("CREATE TABLE t (id int PRIMARY KEY)", "INSERT INTO t VALUES (1), (2)")
            connector = f"connector = 'postgres', url = '{server.url('shop')}'"
            original, copy = self.start_node(), self.start_node()
            original.sql(f"CREATE SOURCE shop WITH ({connector}, tables = 't')")
            original.sql("CREATE MATERIALIZED VIEW total AS SELECT 1 AS id, sum(id) AS sum FROM shop.t")
            original.sql(f"CREATE SINK sums FROM total WITH ({connector}, table = 'sums', commit_interval = '50 ms')")
            retry(lambda: pg("SELECT to_regclass('sums') IS NOT NULL") == ["t"] and pg("SELECT sum FROM sums") == ["3"])
            original.command("backup", "--to", self.directory / "backup")
            restored = json.loads(copy.command("restore", self.directory / "backup", "--json"))
            self.assertEqual(restored["resume_statements"], ["ALTER SOURCE shop RESUME", "ALTER SINK sums RESUME"])
            self.expect(lambda: copy.rows("total"), ["[1, 3]"])
            self.assertEqual(pg("SELECT count(*) FROM pg_replication_slots"), ["1"])
            original.sql("ALTER SINK sums PAUSE")
            pg("DELETE FROM t WHERE id = 1", "INSERT INTO t VALUES (4)")
            for statement in restored["resume_statements"]:
                copy.sql(statement)
            for node in (original, copy):
                self.expect(lambda node=node: node.rows("total"), ["[1, 6]"])
            self.expect(lambda: pg("SELECT sum FROM sums"), ["6"])
            self.assertEqual(pg("SELECT count(*) FROM pg_replication_slots"), ["2"])
