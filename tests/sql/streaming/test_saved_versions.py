"""The detection of lost history, saved versions, and sinks and alerts that wait for ACCEPT."""

import json
import signal
import subprocess
import time

from support.node import SHARES_SQL, Node, NodeTest
from support.secure_node import AuthenticatingNode
from support.waiting import WAIT_SECONDS, Failure

SOURCE = "CREATE SOURCE e (k int, v int) WITH (topic = 'e')"
PASSWORD = "a long password"


def sums(above, name="sums", options="", source="e"):
    query = f"SELECT k, sum(v) AS total FROM {source} WHERE v > {above} GROUP BY k"
    return f"CREATE OR REPLACE MATERIALIZED VIEW {name} {options} AS {query}"


class EditTest(NodeTest):
    def setUp(self):
        self.node = self.start_node("log.cleaner.backoff.ms=100")
        self.node.create_topic("e")
        self.send(100)

    def send(self, *values):
        self.node.produce("e", [{"key": "a", "value": {"k": 1, "v": v}} for v in values])

    def trim(self, before="end"):
        self.node.command("topic", "delete-records", "e", "--before", before)

    def read(self, view="sums"):
        return self.node.query(f"REFRESH MATERIALIZED VIEW {view}", f"SELECT * FROM {view}")

    def change(self, *statements, query=""):
        return {one["name"]: one for one in self.node.request(f"/sql?{query}", ";".join(statements)).get("changes", [])}

    def load(self, *statements, query=""):
        return self.change(SOURCE, *statements, query=f"unit=shop&{query}")

    def loss(self, view="sums"):
        return self.change(f"ALTER MATERIALIZED VIEW {view} REBUILD", query="dry_run=true")[view]["loss"]

    def written(self, topic="out"):
        return [value and json.loads(value)["total"] for _, value in self.node.sink_records(topic)]

    def await_written(self, total):
        self.eventually(lambda: self.written()[-1:], [total])

    def saved_count(self):
        return sum("saved version" in line for line in self.node.query("SHOW JOBS"))

    def load_and_trim(self, *statements):
        self.load(sums(0), *statements)
        self.assertEqual(self.read(), ["1|100"])
        self.trim()


class LossTest(EditTest):
    def test_deleted_records(self):
        """Property: only records that the view has read count, also if the edit moves the work to another view."""
        self.load_and_trim()
        self.change(sums(0, "young"))
        self.assertEqual(self.loss(), 'topic "e" lacks offsets 0 to 0')
        self.assertIsNone(self.loss("young"))
        copy = "CREATE OR REPLACE MATERIALIZED VIEW {} AS SELECT * FROM {}"
        self.assertIn('"young"', self.change(copy.format("sums", "young"), query="dry_run=true")["sums"]["loss"])
        self.assertIsNone(self.change(copy.format("young", "sums"))["young"]["loss"])
        self.assertIsNone(self.loss("young"))
        self.assertEqual(self.change(sums(1))["young"]["loss"], 'it reads view "sums"')

    def test_compaction(self):
        """Property: compaction is a loss once it has removed a record, and not for a view of the latest rows."""
        keyed = "CREATE SOURCE latest (id text PRIMARY KEY, k int, v int) WITH (topic = 'e')"
        self.load(sums(0), keyed, sums(0, "by_key", source="latest"))
        self.read()
        options = ["cleanup.policy=compact", "segment.ms=1", "min.compaction.lag.ms=0", "min.cleanable.dirty.ratio=0"]
        self.node.command("topic", "alter", "e", *(word for option in options for word in ("--config", option)))
        self.assertIsNone(self.loss())
        self.eventually(lambda: self.send(1) or json.loads(self.node.sink_records("e")[0][1])["v"], 1)
        self.assertIn("compaction", self.loss())
        self.assertIsNone(self.loss("by_key"))
        self.node.command("topic", "alter", "e", "--config", "min.compaction.lag.ms=3600000")
        self.node.restart()  # ends a compaction that is in progress
        self.change(sums(0, "young"))
        self.node.restart()
        self.assertIsNone(self.loss("young"))
        self.node.command("topic", "alter", "e", "--config", "min.compaction.lag.ms=0")
        self.eventually(lambda: self.send(2) or json.loads(self.node.sink_records("e")[0][1])["v"], 2)
        self.assertIn("compaction", self.loss("young"))

    def test_column_that_can_fail(self):
        """Property: a new column has an effect on a sink only if it fails for a row of the view."""
        sink = "CREATE SINK out FROM sums"
        self.load_and_trim(sink)
        self.await_written(100)
        ratio = sums(0).replace(" FROM", ", 1000 / (sum(v) - {}) AS ratio FROM")
        self.assertEqual(self.load(ratio.format(100), sink, query="dry_run=true")["out"]["effect"], "overwrites_rows")
        self.load(ratio.format(90), sink, query="strict=true")
        self.assertEqual(self.read(), ["1|100|100"])

    def test_lookup(self):
        """Property: a lookup loses history only if its table has changed after the first row was looked up."""
        join = "sales JOIN prices FOR SYSTEM_TIME AS OF now() USING (k)"
        self.node.query("CREATE TABLE prices (k int PRIMARY KEY, v int); CREATE TABLE sales (k int)", sums(0, source=join))
        self.node.query("INSERT INTO prices VALUES (1, 10)")
        self.assertIsNone(self.loss())
        self.node.query("INSERT INTO sales VALUES (1)")
        self.assertEqual(self.read(), ["1|10"])
        self.assertIsNone(self.loss())
        self.node.query("UPDATE prices SET v = 99")
        self.assertIn('"prices" has changed', self.loss())

    def test_expired_records(self):
        """Property: records that have expired from the result are not lost."""
        self.trim()
        recent = "CREATE MATERIALIZED VIEW {} AS SELECT sum(v) FROM e WHERE _timestamp > now() - INTERVAL '{} days'"
        windows = """CREATE MATERIALIZED VIEW hourly WITH (ttl = '1 day') AS
            SELECT window_start, sum(v) FROM TUMBLE(e, _timestamp, INTERVAL '1 hour') GROUP BY window_start"""
        self.load(recent.format("short", 2), recent.format("long", 20), windows)
        self.node.produce("e", [{"timestamp": int(time.time() - days * 86400) * 1000, "value": {"v": 1}} for days in (9, 8, 0)])
        self.assertEqual(self.read("long"), ["3"])
        self.trim("2")
        self.assertIsNone(self.loss("short"))
        self.assertIsNone(self.loss("hourly"))
        self.assertIn("lacks offsets 1 to 1", self.loss("long"))

    def test_other_topic(self):
        """Property: a wrong topic name can be undone, and counts as loss only if the old topic is incomplete."""
        self.node.create_topic("typo")
        wrong = (SOURCE.replace("'e'", "'typo'"), sums(0))
        self.load(sums(0))
        self.assertIsNone(self.change(*wrong, query="unit=shop&dry_run=true")["sums"]["loss"])
        self.load_and_trim()
        self.assertIn("no longer reads", self.change(*wrong, query="unit=shop")["sums"]["loss"])
        self.load(sums(0))
        self.assertEqual(self.read(), ["1|100"])

    def test_truncate(self):
        """Property: TRUNCATE removes the history of its table, but that of another topic only if it is accepted."""
        self.node.query("CREATE TABLE t (k int, v int); CREATE TABLE keys (k int)", "INSERT INTO t VALUES (1, 1)")
        self.load(sums(0, source="e LEFT JOIN keys USING (k)"), sums(0, "own", source="t"))
        self.assertEqual((self.read(), self.read("own")), (["1|100"], ["1|1"]))
        self.trim()
        self.node.command("topic", "delete-records", "t", "--before", "end")
        self.node.query("TRUNCATE t")
        self.assertIn('"sums" would be rebuilt with loss', self.node.psql("TRUNCATE keys").stderr)
        self.assertEqual((self.read(), self.read("own")), (["1|100"], []))
        self.change("TRUNCATE keys", query="accept=true")
        self.assertEqual((self.read(), self.saved_count()), ([], 0))

    def test_restored_backup(self):
        """Property: a backup has the saved versions, and its renumbered topics neither hide a loss nor invent one."""
        self.load_and_trim()
        self.send(5)
        self.load(sums(1))
        self.read()
        backup = self.node.work / "backup"
        self.node.command("backup", backup)
        self.node = self.new_node()
        self.node.start()
        self.node.command("restore", backup)
        self.assertEqual(self.read(), ["1|5"])
        self.assertIsNone(self.loss())
        self.node.query("ALTER MATERIALIZED VIEW sums REVERT")
        self.assertEqual(self.read(), ["1|105"])
        self.assertIn("restored", self.loss())


class SavedVersionTest(EditTest):
    def test_outputs_wait(self):
        """Property: a sink behind another view sees only the old version until ACCEPT, across a crash and a rename."""
        self.load_and_trim()
        self.change("CREATE MATERIALIZED VIEW doubled AS SELECT k, 2 * sum(total)::int AS total FROM sums GROUP BY k")
        self.change("CREATE SINK out FROM doubled; CREATE ALERT low AS SELECT k FROM sums WHERE total < 50")
        self.await_written(200)
        with self.assertRaisesRegex(Failure, "strict mode.*up to 1 row of topic"):
            self.load(sums(1), query="strict=true")
        changes = self.load(sums(1))
        self.assertEqual([changes[name]["action"] for name in ("sums", "out", "low")], ["rebuilt", "waiting", "waiting"])
        self.node.restart()
        self.node.query("ALTER MATERIALIZED VIEW sums RENAME TO totals")
        self.send(5)
        self.assertEqual(self.read("doubled"), ["1|10"])
        self.await_written(210)
        self.assertEqual((set(self.written()), self.node.firings("low")), ({200, 210}, []))
        self.assertIn("totals ACCEPT", self.node.psql("SELECT * FROM totals").stderr)
        self.assertIn("still read it", self.node.psql("ALTER MATERIALIZED VIEW totals DISCARD").stderr)
        self.node.query("ALTER MATERIALIZED VIEW totals ACCEPT")
        self.await_written(10)
        self.eventually(lambda: len(self.node.firings("low")), 1)
        self.node.query("ALTER MATERIALIZED VIEW totals REVERT")
        self.await_written(210)
        self.assertEqual(self.saved_count(), 0)

    def test_reverted_version_is_no_shortcut(self):
        """Fails if loading a lossy edit a second time restores its saved version without holding the sink back."""
        self.load_and_trim("CREATE SINK out FROM sums")
        for total in (105, 110):
            self.assertEqual(self.load(sums(1), "CREATE SINK out FROM sums")["out"]["action"], "waiting")
            self.send(5)
            self.read()
            self.await_written(total)
            self.trim()
            self.load(sums(0), "CREATE SINK out FROM sums", query="strict=true")
            self.assertEqual(self.read(), [f"1|{total}"])
        self.assertLessEqual(set(self.written()), {100, 105, 110})

    def test_edited_dependency(self):
        """Property: REVERT also restores the plain view whose edit caused the rebuild."""
        plain = "CREATE OR REPLACE VIEW plain AS SELECT * FROM e WHERE k > {}"
        self.load(plain.format(0), sums(0, source="plain"))
        self.read()
        self.trim()
        self.change(plain.format(-1))
        self.assertEqual(self.read(), [])
        self.node.query("ALTER MATERIALIZED VIEW sums REVERT")
        self.assertEqual(self.read(), ["1|100"])
        self.assertIn("no saved version", self.node.psql("ALTER MATERIALIZED VIEW sums REVERT").stderr)

    def test_drops(self):
        """Property: a view that a load drops keeps running, and one that DROP or DISCARD removes is gone."""
        self.load_and_trim()
        self.change("-- nothing", query="unit=shop")
        self.node.restart()
        self.send(5)
        self.node.query("ALTER MATERIALIZED VIEW sums REVERT")
        self.assertEqual(self.read(), ["1|105"])
        for statement in ("DROP MATERIALIZED VIEW sums", "ALTER MATERIALIZED VIEW sums DISCARD"):
            self.change(sums(0))
            self.send(5)
            self.read()
            self.trim()
            self.change(sums(1))
            self.assertEqual(self.saved_count(), 1)
            self.node.query(statement)
            self.assertEqual(self.saved_count(), 0)

    def test_sink_with_state(self):
        """Property: a sink whose own aggregate would lose history waits too."""
        sink = "CREATE OR REPLACE SINK out AS SELECT k, sum(v) AS total FROM e WHERE v > {} GROUP BY k"
        self.load(sink.format(0))
        self.await_written(100)
        self.trim()
        for action, total in (("REVERT", 105), ("ACCEPT", 110)):
            self.assertEqual(self.change(sink.format(1))["out"]["action"], "waiting")
            self.send(5)
            self.await_written(total)
            self.node.query(f"ALTER SINK out {action}")
        self.await_written(10)

    def test_dropped_sink(self):
        """Property: a sink that a load drops returns with its totals, and no new sink overwrites them unasked."""
        sink = "CREATE SINK {} AS SELECT k, sum(v) AS total FROM e GROUP BY k WITH (topic = 'out')"
        self.load(sink.format("out"))
        self.await_written(100)
        self.trim()
        self.assertRaisesRegex(Failure, "lacks history", self.load, sink.format("renamed"))
        self.assertTrue(self.load()["out"]["saved"])
        self.assertRaisesRegex(Failure, "lacks history", self.load, sink.format("renamed"))
        self.node.restart()
        self.send(5)
        self.assertEqual(self.load(sink.format("out"))["out"]["action"], "restored")
        self.await_written(105)

    def test_gap_of_dropped_sink(self):
        """Property: records that were deleted while a saved version was paused are a loss."""
        sink = "CREATE SINK out AS SELECT v AS total FROM e"
        self.load(sink)
        self.await_written(100)
        self.load()
        self.send(5)
        self.trim()
        self.eventually(lambda: "lacks offsets 1 to 1" in (self.load(sink, query="dry_run=true")["out"]["loss"] or ""))
        self.assertRaisesRegex(Failure, "strict mode", self.load, sink, query="strict=true")

    def restore_dropped_sink(self, trims):
        """Backs up a node that has only saved versions, and returns the statement of its sink."""
        sink = "CREATE SINK out AS SELECT v AS total FROM e WITH (partitions = 1)"
        self.load(sums(0), sink)
        self.await_written(100)
        self.change("-- nothing", query="unit=shop")
        self.send(5)
        if trims:
            self.trim()
        backup = self.node.work / "backup"
        self.node.command("backup", backup)
        self.assertRaisesRegex(Failure, "saved versions", self.node.command, "restore", backup, "--resume")
        self.node = self.new_node()
        self.node.start()
        self.node.command("restore", backup)
        return sink

    def test_backup_of_dropped_objects(self):
        """Property: after an empty file, a backup and a restore, the previous file continues exactly."""
        sink = self.restore_dropped_sink(trims=False)
        changes = self.load(sums(0), sink, query="strict=true")
        self.assertEqual({changes[name]["action"] for name in ("sums", "out")}, {"restored"})
        self.eventually(self.written, [100, 5])

    def test_gap_in_backup(self):
        """Property: a restore does not hide that the unread records of a dropped sink were deleted."""
        sink = self.restore_dropped_sink(trims=True)
        self.eventually(lambda: "unread records" in (self.load(sink, query="dry_run=true")["out"]["loss"] or ""))

    def test_empty_file(self):
        """Property: after an empty file and the previous one, no sink repeats a record, and no alert fires again."""
        others = (
            "CREATE MATERIALIZED VIEW plain AS SELECT v AS total FROM e",
            "CREATE SINK out FROM plain WITH (transactional = true, partitions = 1)",
            "CREATE ALERT each AS SELECT total FROM plain",
        )
        self.load_and_trim(*others)
        self.await_written(100)
        self.eventually(lambda: len(self.node.firings("each")), 1)
        self.change("-- nothing", query="unit=shop")
        self.send(5)
        changes = self.load(sums(0), *others, query="strict=true")
        self.assertEqual({changes[name]["action"] for name in ("sums", "plain", "out", "each")}, {"restored"})
        self.eventually(self.written, [100, 5])
        self.eventually(lambda: len(self.node.firings("each")), 2)

    def test_keep_history(self):
        """Property: each edit applies from its offsets on, even one that returns to an earlier formula, or is rejected."""
        keep = "WITH (on_change = 'keep_history')"
        alert = "CREATE ALERT high AS SELECT k FROM sums WHERE total > 50"
        self.load_and_trim(alert)
        self.eventually(lambda: len(self.node.firings("high")), 1)
        for above, total, offset in ((5, 110, 1), (0, 121, 3)):
            self.assertTrue(self.load(sums(above, options=keep), alert, query="strict=true")["sums"]["from_now_on"])
            self.send(1, 10)
            self.assertEqual(self.read(), [f"1|{total}"])
            self.assertIn(f'--   topic "e", partition 0: from offset {offset}', self.node.query("DESCRIBE sums"))
        self.assertEqual(len(self.node.firings("high")), 1)
        self.assertEqual(self.load(sums(0, options=keep))["sums"]["action"], "kept")
        self.assertIn("cannot keep the history", self.node.psql(sums(0, options=keep) + ", v").stderr)

    def test_crash_after_rebuild(self):
        """Fails if the old version is dropped before the backfill of the new one is durable."""
        self.load(sums(0))
        self.read()
        self.load(sums(1))
        self.read()
        self.trim()
        self.node.restart()
        self.assertEqual(self.read(), ["1|100"])

    def test_column_that_fails(self):
        """Property: a stored row on which a new column fails returns with the previous file."""
        view = "CREATE MATERIALIZED VIEW plain AS SELECT k, v{} FROM e"
        self.load_and_trim(view.format(""))
        self.load(sums(0), view.format(", v / (k - 1) AS ratio"))
        self.assertEqual(self.read("plain"), [])
        self.load(sums(0), view.format(""))
        self.assertEqual(self.read("plain"), ["1|100"])

    def test_longest_history(self):
        """Property: of two saved versions that match a file, the one with the longer history is restored."""
        self.load_and_trim()
        self.change("ALTER MATERIALIZED VIEW sums REBUILD")
        self.send(5)
        self.assertEqual(self.read(), ["1|5"])
        self.eventually(lambda: [job for job in self.node.request("/api/jobs")["jobs"] if job["lag_records"] != 0], [])
        self.trim()
        self.load(sums(1))
        self.load(sums(0))
        self.assertEqual(self.read(), ["1|105"])

    def test_repeated_mistakes(self):
        """Fails if an attempt to correct a mistake drops the last good version."""
        self.load_and_trim()
        for above in (1, 50, 60):
            self.load(sums(above, options="WITH (on_change = 'keep_history')"))
            self.send(1, 10)
            self.read()
        self.node.query(*["ALTER MATERIALIZED VIEW sums REVERT"] * 2)
        self.assertEqual(self.read(), ["1|130"])

    def test_shorter_ttl(self):
        """Property: rows that a shorter ttl removes stay in the target until ACCEPT, and return with the previous file."""
        file = """CREATE MATERIALIZED VIEW sums WITH (ttl = '{} days') AS
            SELECT window_start, sum(v) AS total FROM TUMBLE(e, _timestamp, INTERVAL '1 day') GROUP BY window_start;
            CREATE SINK out FROM sums"""
        self.trim()
        self.node.produce("e", [{"timestamp": int(time.time() - days * 86400) * 1000, "value": {"v": 1}} for days in (9, 8, 0)])
        self.load(file.format(90))
        self.eventually(lambda: len(self.node.sink_rows("out")), 3)
        self.trim()
        self.assertRaisesRegex(Failure, "a shorter ttl", self.load, file.format(2), query="strict=true")
        self.assertEqual(self.load(file.format(2))["out"]["action"], "waiting")
        self.node.query("ALTER MATERIALIZED VIEW sums ACCEPT")
        self.eventually(lambda: len(self.read()), 1)
        self.eventually(lambda: len(self.node.sink_rows("out")), 1)
        self.load(file.format(90))
        self.eventually(lambda: len(self.node.sink_rows("out")), 3)

    if not SHARES_SQL:

        def test_expiry(self):
            """Property: a saved version expires after 30 days, unless a sink waits on it."""
            self.load_and_trim("CREATE SINK out FROM sums")
            self.change(sums(0, "other"))
            self.send(5)
            self.read("other")
            self.await_written(105)
            self.trim()
            self.change(sums(1), sums(1, "other"))
            self.assertEqual(self.saved_count(), 2)
            self.node.stop(signal.SIGTERM)
            [path] = (self.node.work / "data/state").rglob("objects")
            since = json.loads(path.read_text())["saved"][0]["frozen"]["since"]
            path.write_text(path.read_text().replace(str(since), str(since - 31 * 86400 * 10**6)))
            self.node.start()
            self.eventually(self.saved_count, 1)
            self.send(5)
            self.await_written(110)


class MemoryTest(EditTest):
    def setUp(self):
        self.node = self.start_node("weir.sql.memory.budget=12000000", "weir.sql.spill.max=0")
        self.node.create_topic("e")

    def test_reverted_view_gets_the_memory(self):
        """Property: if only one of two versions fits, the current one runs, before and after REVERT."""

        def large(above):
            return sums(above).replace("sum(v)", "count(DISTINCT repeat('x', 1000) || v)")

        def await_total(total):
            self.eventually(lambda: self.node.query("SELECT total FROM sums"), [str(total)], ignoring=Failure)

        self.send(*range(1, 501))
        self.load(large(0))
        await_total(500)
        self.trim()
        self.load(large(1))
        for sent in range(500, 7000, 500):
            self.send(*range(sent + 1, sent + 501))
            await_total(sent)
        self.eventually(lambda: "paused for lack of memory" in "".join(self.node.query("DESCRIBE sums")))
        self.trim("1000")
        self.change("ALTER MATERIALIZED VIEW sums REVERT")
        await_total(7000)


class OtherUserTest(NodeTest):
    def ask(self, user, sql):
        command = Node.psql_command(self.node, "-q", "-U", user, "-c", sql)
        environment = self.node.environment | {"PGPASSWORD": PASSWORD}
        done = subprocess.run(command, env=environment, text=True, capture_output=True, timeout=WAIT_SECONDS, check=False)
        return (done.stdout + done.stderr).strip()

    def test_hidden_sink(self):
        """Property: another user's sink is paused without being named, and that user can move only the sink."""
        self.node = node = self.start_node(node_class=AuthenticatingNode)
        (node.work / "password").write_text(PASSWORD)
        node.command("acl", "allow", "bob", "read", "topic", "alice_sums")
        for user in ("alice", "bob"):
            node.command("acl", "allow", user, "all", "topic", f"{user}_*")
            node.command("user", "add", user, "--password-file", node.work / "password")
        self.eventually(lambda: self.ask("bob", "SELECT 1"), "1")
        self.ask("alice", "CREATE TABLE alice_t (k int, v int);" + sums(0, "alice_sums", source="alice_t"))
        self.ask("bob", "CREATE SINK bob_out FROM alice_sums")

        def insert_and_await(v, total):
            self.ask("alice", f"INSERT INTO alice_t VALUES (1, {v})")
            self.eventually(lambda: [json.loads(value)["total"] for _, value in node.sink_records("bob_out")[-1:]], [total])

        insert_and_await(100, 100)
        node.command("topic", "delete-records", "alice_t", "--before", "end")
        said = self.ask("alice", sums(1, "alice_sums", source="alice_t"))
        self.assertIn("with loss", said)
        self.assertNotIn("bob", said)
        self.assertIn("not authorized to describe", said)
        self.ask("alice", "INSERT INTO alice_t VALUES (1, 5)")
        self.assertIn("-- paused", self.ask("bob", "SHOW CREATE SINK bob_out"))  # he may not compute the earlier definition
        for action in ("ACCEPT", "REVERT", "REBUILD", "DISCARD"):
            self.assertIn("permission denied", self.ask("bob", f"ALTER MATERIALIZED VIEW alice_sums {action}"))
        self.assertNotIn("alice_t", self.ask("bob", "ALTER SINK bob_out ACCEPT"))
        insert_and_await(5, 10)
        self.assertNotIn(105, [json.loads(value)["total"] for _, value in node.sink_records("bob_out") if value])
