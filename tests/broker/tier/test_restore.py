"""weir tier restore, weir tier check, and the removal of deleted topics."""

import contextlib
import http.client
import itertools
import json
import re
import shutil
import signal
import struct
import subprocess
import time
from concurrent.futures import ThreadPoolExecutor

from broker.crash.protocol import array, batch, crc32c, string
from restoring import FEW_PARTITIONS, RestoreTest, commit, fill, numbers
from support.waiting import eventually
from tiered import (
    EARLIEST_PENDING,
    alter_topic,
    connect,
    create_tiered_topic,
    metric,
    offset_at,
    retry,
    wait_for_finding,
    wait_until_tiered,
)

ERRORS = "weir_tier_cluster_errors_total"
SQL = """
CREATE SOURCE events (n int) WITH (topic = 'events');
CREATE MATERIALIZED VIEW total AS SELECT sum(n) AS n FROM events;
CREATE SINK copied AS SELECT n FROM events;
CREATE ALERT large AS SELECT n FROM events WHERE n > 1 KEY (n) NOTIFY email(to => 'a@shop.example', subject => 's', body => 'b');
CREATE ALERT hook AS SELECT n FROM events WHERE n < 0 KEY (n) NOTIFY webhook(url => '{url}/hunter2', header_x_key => ')hunter2');
CREATE SOURCE lines WITH (connector = 'file', path = '{file}');
CREATE TABLE notes (id int PRIMARY KEY);
"""


def stop_rolling(node, *topics):
    node.command("config", "set", "broker", "1", "weir.tier.roll.ms=86400000")
    for topic in topics:
        alter_topic(node, topic, "local.retention.bytes=-2")


def register(node, subject, kind):
    with contextlib.closing(http.client.HTTPConnection("127.0.0.1", node.port + 2)) as connection:
        body = json.dumps({"schema": json.dumps(kind)})
        connection.request("POST", f"/registry/subjects/{subject}/versions", body, {"Content-Type": "application/json"})
        return json.load(connection.getresponse())["id"]


def begin_transaction(connection, topic):
    """Writes one record. Returns the start of an EndTxn request."""

    def initialize():
        connection.call(10, 1, string(topic) + b"\1")
        error, *producer = connection.call(22, 0, string(topic) + struct.pack(">i", 900000)).take("4xhqh")
        return error == 0 and producer

    producer = eventually(initialize)
    identity = string(topic) + struct.pack(">qh", *producer)
    connection.call(24, 0, identity + array([string(topic) + array([bytes(4)])]))
    content = bytearray(batch([b'{"n":7}'], producer, 0))
    content[22] |= 0x10  # transactional
    content[17:21] = struct.pack(">I", crc32c(bytes(content[21:])))
    response = connection.call(0, 7, string(topic) + connection.produce_body(topic, [(0, bytes(content))])[2:])
    assert connection.produce_answer(response) == [(0, 0, 0)]
    return identity


def flip_bit(path, position):
    content = bytearray(path.read_bytes())
    content[position] ^= 1
    path.write_bytes(content)


class Restore(RestoreTest):
    def test_secured_seed_starts_with_its_original_command(self):
        """Fails if the restored node waits for the CA of the other seeds, which wait for it."""
        old = self.start_tiered_node(*FEW_PARTITIONS)
        fill(old, "events")
        self.wait_until_saved()
        old.stop(signal.SIGKILL)
        seeds = [self.restore()[0], self.new_node(*self.bucket.overrides)]
        secret = old.work / "secret"
        secret.write_text("0123456789abcdef" * 4)
        addresses = ",".join(seed.bootstrap for seed in [*seeds, old])
        for seed in seeds:
            seed.arguments += ["--secret-file", secret, "--join", addresses]
            seed.overrides += [
                f"listeners=SASL_SSL://{seed.bootstrap},CONTROLLER://127.0.0.1:{seed.port + 1}",
                "listener.security.protocol.map=SASL_SSL:SASL_SSL,CONTROLLER:SSL",
            ]
            seed.launch()
        eventually(lambda: "joined the cluster" in (seeds[1].work / "log").read_text())
        self.assertIn("enrolled in the cluster", (seeds[1].work / "log").read_text())

    def test_everything_returns(self):
        """Fails if a part is missing, a secret is stored, default retention applies, or an object runs before it is resumed."""
        old = self.start_tiered_node(*FEW_PARTITIONS)
        fill(old, "events")
        stop_rolling(old, "events")
        old.produce("events", [{"value": {"n": 100}}])
        commit(old, "zoë's group", "events", 2)
        commit(old, "ahead", "events", 4)
        old.command("config", "set", "group", "workers", "share.auto.offset.reset=earliest")
        old.command("consume", "events", "--share-group", "workers", "--max", "1")
        retry(lambda: commit(old, "workers", "events", 2) is None)
        schema_id = register(old, "first", "string")
        (old.work / "lines").write_text("one\n")
        old.sql(SQL.format(url=old.url, file=old.work / "lines"))
        self.wait_until_saved()
        old.stop(signal.SIGKILL)
        self.assertNotIn(b"hunter2", self.cluster_object().read_bytes())

        node, report = self.restore()
        self.assertEqual([(one["topic"], one["end"]) for one in report["partitions"]], [("events", 3)])
        self.assertIn("copied", report["empty_topics"])
        self.assertRegex(" ".join(report["warnings"]), 'weir.tier.roll.ms.*alert "hook".*"ahead".*events-0 from 4 to 3')
        node.overrides.append("log.retention.ms=1")
        node.start()
        self.assertRegex(node.command("config", "get", "topic", "events"), r"(?m)^ *retention.ms[ =]+-1")
        with connect(node) as connection:
            eventually(lambda: connection.committed("ahead", "events", [0]), {0: (3, 0)})
        retry(lambda: re.search(r"events +0 +2 ", node.command("group", "describe", "zoë's group")))
        retry(lambda: node.request(f"/registry/schemas/ids/{schema_id}")["schema"], '"string"')
        self.assertGreater(register(node, "second", "long"), 1_000_000)
        self.assertEqual(node.command("consume", "events", "--share-group", "workers", "--max", "1"), '{"n": 2}\n')
        node.produce("events", [{"value": {"n": 10}}])
        wait_until_tiered(node, "events", mark=EARLIEST_PENDING)
        self.assertEqual(numbers(node, "events"), [0, 1, 2, 10])
        retry(lambda: node.rows("total"), ["[13]"])
        node.sql("INSERT INTO notes VALUES (1)")
        self.assertEqual((numbers(node, "copied"), node.mails(), node.rows("lines")), ([], [], []))
        self.assertEqual([statement.split()[2] for statement in report["paused"]], ["copied", "large", "hook", "lines"])
        self.assertIn("webhooks were not restored", node.psql("ALTER ALERT hook RESUME").stderr)
        (hook,) = re.findall("CREATE (ALERT hook .*)", SQL.format(url=node.url, file=""))
        node.sql(f"CREATE OR REPLACE {hook}")
        node.sql(";".join(report["paused"]))
        node.produce("events", [{"value": {"n": 20}}])
        retry(lambda: (numbers(node, "copied"), bool(node.mails()), len(node.rows("lines"))), ([0, 1, 2, 10, 20], True, 1))

    def test_transactions_and_producers(self):
        """Fails if a lost marker hides or shows the wrong records, or the ID of a producer newer than `cluster` is reused."""
        old = self.start_tiered_node(*FEW_PARTITIONS)
        topics = ("aborted", "committed")
        for topic in topics:
            create_tiered_topic(old, topic)
        self.wait_until_saved()
        early = self.cluster_object().read_bytes()
        fill(old, "newer")
        with connect(old) as connection:
            transactions = [begin_transaction(connection, topic) for topic in topics]
            eventually(lambda: all((old.work / f"data/log/{topic}-0/{1:020}.log").exists() for topic in topics), what="the rolls")
            stop_rolling(old, *topics)
            for commits, identity in enumerate(transactions):
                self.assertEqual(connection.call(26, 0, identity + bytes([commits])).take("4xh"), 0)
        eventually(lambda: [offset_at(old, topic, EARLIEST_PENDING) for topic in topics], [1, 1])
        old.stop(signal.SIGKILL)
        self.cluster_object().write_bytes(early)

        node, report = self.restore()
        self.assertEqual([one["end"] for one in report["partitions"]], [1, 1])
        self.assertIn("newer-0: not restored", report["warnings"][0])
        node.start()
        for topic in topics:
            node.produce_lines(topic, ['{"n":8}'])
        self.assertEqual([numbers(node, topic) for topic in topics], [[8], [7, 8]])
        with connect(node) as connection:
            eventually(lambda: connection.call(22, 0, string(None) + bytes(4)).take("6xq") >= 10**9)
        eventually(lambda: "unknown topic ID" in node.log)
        self.assertEqual([one["name"] for one in self.tier("check", "--verify")["unknown_topics"]], ["newer"])

    def test_old_cluster_and_drill_change_nothing(self):
        """Fails if a dry run, a read-only restore or a superseded cluster uploads, deletes or saves anything."""
        old = self.start_tiered_node()
        fill(old, "events")
        self.wait_until_saved()
        old.stop(signal.SIGKILL)
        before = self.contents()
        self.assertFalse((self.restore("--dry-run")[0].work / "data").exists())
        self.assertIn("is not empty", self.run_tier("restore", "--data-dir", old.work / "data").stderr)
        drill, _ = self.restore("--read-only")
        drill.start()
        drill.produce_lines("events", ['{"n":3}'])
        drill.restart(signal.SIGTERM)
        self.assertEqual(numbers(drill, "events"), [0, 1, 2, 3])
        drill.command("topic", "delete", "events")
        self.assertEqual(self.contents(), before)

        node, _ = self.restore()
        before = self.contents()
        old.start()
        old.produce_lines("events", ['{"n":4}'])
        alter_topic(old, "events", "retention.ms=1")
        eventually(lambda: "a restored cluster has taken over" in old.log and "stop this cluster" in old.log)
        wait_for_finding(old, "has given the objects to another cluster")
        self.assertIn("move the clients to the restored cluster", str(wait_for_finding(old, "tiered storage fails")))
        old.command("topic", "delete", "events")
        errors = metric(old, ERRORS)
        eventually(lambda: metric(old, ERRORS) > errors + 1)
        self.assertEqual(self.contents(), before)

        # The state before the last step of a restore.
        (node.work / "data/log/meta.properties").rename(node.work / "data/log/weir-tier-restore-incomplete")
        self.assertEqual(self.tier("restore", "--data-dir", node.work / "data")["generation"], 2)
        node.start()
        self.assertEqual(numbers(node, "events"), [0, 1, 2])

    def test_recovery_is_recorded(self):
        """Fails if a fork is wrong, a drill is not open, or a second restore loses the first record."""
        old = self.start_tiered_node(*FEW_PARTITIONS)
        fill(old, "events")
        stop_rolling(old, "events")
        old.produce("events", [{"value": {"n": 100}}])
        commit(old, "ahead", "events", 4)
        old.create_topic("plain")
        self.wait_until_saved()
        old.stop(signal.SIGKILL)
        node, first = self.restore()
        node.start()
        self.wait_until_saved()
        drill, second = self.restore("--read-only")
        drill.start()
        found = [json.loads(line) for line in drill.command("recovery", "status", "--json").splitlines()]
        self.assertEqual(
            [(one["id"], one["kind"], one["open"], one["drill"]) for one in found],
            [(first["recovery"], "tiered_storage", False, False), (second["recovery"], "tiered_storage", True, True)],
        )
        forks = {(one["topic"], one["offset"], one.get("original_end"), one["emptied"]) for one in found[0]["forks"]}
        self.assertEqual(forks, {("events", 3, 4, False), ("plain", 0, None, True)})

    def test_running_cluster_is_refused(self):
        """Also fails if a topic change does not cause a write long before the next interval."""
        old = self.start_node(f"weir.tier.url={self.bucket.url}")
        old.create_topic("t")
        eventually(lambda: metric(old, "weir_tier_cluster_writes_total"))
        with ThreadPoolExecutor() as pool:
            restore = pool.submit(self.run_tier, "restore", "--data-dir", old.work / "new")
            values = iter(range(1, 10**6))
            eventually(lambda: alter_topic(old, "t", f"retention.ms={next(values)}") or restore.done())
        self.assertIn("still running", restore.result().stderr)
        self.assertEqual((self.tier("check")["generation"], (old.work / "new").exists()), (0, False))

    def test_deleted_topics_are_removed(self):
        """Fails if a deletion during an outage is forgotten at a restart, a late upload stays, or another topic loses objects."""
        node = self.start_tiered_node()
        fill(node, "events")
        [segment] = self.bucket.segments()
        self.wait_until_saved()
        self.bucket.set_available(False)
        node.command("topic", "delete", "events")
        eventually(lambda: metric(node, ERRORS) and "cannot update the cluster object" in node.log)
        node.stop(signal.SIGKILL)
        self.bucket.set_available(True)
        late = shutil.copytree(segment.parents[1], self.bucket.path.parent / "late")
        node.start()
        fill(node, "events", count=2)
        eventually(segment.parents[1].exists, False)
        late.rename(segment.parents[1])
        eventually(segment.parents[1].exists, False)
        self.assertEqual(numbers(node, "events"), [0, 1])
        self.assertNotIn("deleted", node.command("config", "get", "broker", ""))

    def test_disks_that_return_to_a_snapshot_remove_nothing(self):
        """Fails if a topic that is newer than the snapshot counts as deleted, once the metadata log has grown again."""
        node = self.start_tiered_node()
        node.save_logs()
        fill(node, "newer")
        self.wait_until_saved()
        [segment] = self.bucket.segments()
        node.restore_logs()
        names = itertools.count()

        def has_saved():
            node.create_topic(f"t{next(names)}", 20)
            return metric(node, "weir_tier_cluster_writes_total")

        eventually(has_saved, poll_seconds=(0.5, 1))
        eventually(lambda: "unknown topic ID" in node.log or not segment.exists())
        self.assertEqual([one["name"] for one in self.tier("check", "--verify")["unknown_topics"]], ["newer"])
        self.assertTrue(segment.exists())

    def test_a_timestamp_in_the_future(self):
        node = self.start_tiered_node()
        create_tiered_topic(node, "events")
        node.produce("events", [{"value": 1, "timestamp": int(time.time() + 3000) * 1000}])
        wait_until_tiered(node, "events")
        self.wait_until_saved()
        self.assertIn("in the future", self.run_tier("restore", "--dry-run", "--data-dir", node.work / "new").stdout)

    def test_an_empty_cluster_with_the_same_id_changes_nothing(self):
        """Fails if it takes the topics of the lost cluster for deleted ones, once its metadata log is longer."""
        lost = self.start_tiered_node()
        fill(lost, "events")
        self.wait_until_saved()
        lost.stop(signal.SIGKILL)
        [segment] = self.bucket.segments()
        saved = segment.parents[2] / "cluster"
        before = saved.read_bytes()
        empty = self.new_node(*self.bucket.overrides)
        command = [empty.weir, "format", f"--cluster-id={saved.parent.name}", "--data-dir", empty.work / "data"]
        subprocess.run(command, env=empty.environment, capture_output=True, check=True)
        empty.start()

        def has_noticed():
            empty.create_topic(f"t{next(names)}", 20)
            return "another cluster with the same ID" in empty.log or saved.read_bytes() != before

        names = itertools.count()
        eventually(has_noticed, poll_seconds=(0.5, 1))
        self.assertEqual(saved.read_bytes(), before)
        self.assertTrue(segment.exists())

    def test_check(self):
        """Each kind of damage gives exit code 1 and names its object. An orphan does not."""
        self.assertIn("has no cluster", self.run_tier("check").stderr)
        node = self.start_tiered_node()
        fill(node, "events")
        self.wait_until_saved()
        node.stop(signal.SIGKILL)
        [segment] = self.bucket.segments()
        manifest, orphan = segment.with_name("manifest"), segment.with_name(f"{0:020}-0-1.segment")
        orphan.touch()
        self.assertEqual([self.bucket.path / key for key in self.tier("check", "--verify")["orphans"]], [orphan])

        def assert_damage(path, problem, *words):
            [found] = self.tier("check", *words, code=1)["damage"]
            self.assertEqual((self.bucket.path / found["object"], found["problem"].split()[-1]), (path, problem))

        for path in (segment, manifest, self.cluster_object()):
            content = path.read_bytes()
            flip_bit(path, -10)
            assert_damage(path, "corrupt")
            path.write_bytes(content[:5])
            assert_damage(path, "corrupt")
            path.unlink()
            assert_damage(path, "missing")
            path.write_bytes(content)
        flip_bit(segment, 3)
        self.tier("check")
        assert_damage(segment, "corrupt", "--verify")
        manifest.unlink()
        rejected = self.run_tier("restore", "--data-dir", self.bucket.path.parent / "rejected")
        self.assertEqual((rejected.returncode, "--allow-losses" in rejected.stderr), (1, True))
        self.assertIn("events-0: the manifest is missing", self.restore("--allow-losses")[1]["warnings"][0])
        self.assertFalse(manifest.exists())
        shutil.copytree(segment.parents[2], self.bucket.path / "second")
        self.assertEqual(self.run_tier("check").returncode, 2)
        self.assertEqual(self.tier("check", "--cluster-id", "second", code=1)["cluster"], "second")
