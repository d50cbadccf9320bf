"""weir restore between clusters with different options, its checks, and backups that cannot proceed."""

import json
import random
import signal
import subprocess
import time
from pathlib import Path

from support.cluster import ClusterTest, retry
from support.node import IS_LONG, Node, temporary_directory
from support.secure_node import OwnedNode
from support.waiting import Failure

DAY_MS = 86_400_000
UNLIMITED = 2**63 - 1
CODECS = ["gzip", "snappy", "lz4", "zstd"]
FEW_PARTITIONS = ("offsets.topic.num.partitions=1", "transaction.state.log.num.partitions=1")
EAGER_CLEANUP = ("log.retention.check.interval.ms=100", "log.initial.task.delay.ms=0", "log.cleaner.backoff.ms=100")
# By topic option: the broker option, the values of a source, under which no record is deleted, and further values of a target.
PRESERVED = {
    "cleanup.policy": ("log.cleanup.policy", ["delete", "compact", "compact,delete"], []),
    "retention.ms": ("log.retention.ms", [-1, 400 * DAY_MS], [1, DAY_MS]),
    "retention.bytes": ("log.retention.bytes", [-1, 2**30], [1]),
    "delete.retention.ms": ("log.cleaner.delete.retention.ms", [DAY_MS, 9 * DAY_MS], [0]),
    "min.compaction.lag.ms": ("log.cleaner.min.compaction.lag.ms", [400 * DAY_MS, 800 * DAY_MS], [0]),
    "max.message.bytes": ("message.max.bytes", [20_000, 1_048_588, 4_000_000], []),
    "message.timestamp.type": ("log.message.timestamp.type", ["CreateTime", "LogAppendTime"], []),
    "message.timestamp.before.max.ms": ("log.message.timestamp.before.max.ms", [600_000, UNLIMITED], []),
    "message.timestamp.after.max.ms": ("log.message.timestamp.after.max.ms", [600_000, UNLIMITED], []),
}
# The target's defaults apply to these.
LOCAL = {
    "compression.type": ("compression.type", ["producer", "uncompressed", *CODECS], []),
    "segment.bytes": ("log.segment.bytes", [2**20, 2**30], []),
    "min.insync.replicas": ("min.insync.replicas", [1, 2, 3], []),
}
OPTIONS = PRESERVED | LOCAL
PERMISSIVE = {
    "cleanup.policy": "delete",
    "max.message.bytes": 10_000_000,
    "segment.bytes": 2**30,
    "message.timestamp.before.max.ms": UNLIMITED,
    "message.timestamp.after.max.ms": UNLIMITED,
}


def config_words(configs):
    return [word for name, value in configs.items() for word in ("--config", f"{name}={value}")]


def produce(node, topic, records, *options):
    command = [node.weir, "produce", topic, "--input", "json", "--bootstrap-server", node.bootstrap, *options]
    lines = "\n".join(map(json.dumps, records))
    done = subprocess.run(command, input=lines, text=True, capture_output=True, env=node.environment)
    if done.returncode != 0:
        raise Failure(done.stderr)


def records_of(node, topic):
    records = map(json.loads, node.command("consume", topic, "--read-committed", "--json").splitlines())
    rows = [(one["partition"], one["key"], one["value"], one["timestamp"]) for one in records]
    return sorted(rows, key=lambda row: row[0])


def configs_of(node, topic):
    lines = node.command("config", "get", "topic", topic, *OPTIONS, "--json").splitlines()
    return {entry["option"]: entry["value"] for entry in map(json.loads, lines)}


def days_ago(days):
    return int(time.time() * 1000) - days * DAY_MS


def wait_for_retention(node):
    """Returns after retention has run twice, so that it has visited every existing topic."""
    for topic in ("marker-1", "marker-2"):
        options = PERMISSIVE | {"retention.ms": 1, "message.timestamp.type": "CreateTime", "compression.type": "producer"}
        node.command("topic", "create", topic, "--partitions", "1", *config_words(options))
        produce(node, topic, [{"value": "old", "timestamp": days_ago(1)}])
        retry(lambda topic=topic: records_of(node, topic), [])


class DefaultNode(Node):
    default_overrides = FEW_PARTITIONS


class Restore(ClusterTest):
    def setUp(self):
        self.directory = Path(self.enterContext(temporary_directory()))
        self.backup = self.directory / "backup"

    def start(self, *overrides):
        return self.start_node(*overrides, node_class=DefaultNode)

    def edit_manifest(self, change):
        manifest = json.loads((self.backup / "backup.json").read_text())
        change(manifest)
        (self.backup / "backup.json").write_text(json.dumps(manifest))

    def start_random_cluster(self, rng, size, is_target):
        overrides = [f"{name}={rng.choice(kept + others * 2 if is_target else kept)}" for name, kept, others in OPTIONS.values()]
        if is_target:
            overrides += [*EAGER_CLEANUP, f"weir.batch.unpacked.bytes.max={rng.choice([50_000, 2**28])}"]
        return [self.start(*overrides)] if size == 1 else self.start_cluster(size, *FEW_PARTITIONS, *overrides).members

    def fill_random_topic(self, rng, node, topic):
        """Writes records that the final options of the topic may reject. Returns its overrides."""
        type_then = rng.choice(OPTIONS["message.timestamp.type"][1])
        earlier = PERMISSIVE | {"message.timestamp.type": type_then}
        node.command("topic", "create", topic, "--partitions", "2", *config_words(earlier))
        for batch in range(3):
            sizes = [rng.choice([5, 5, 300, 30_000]) for _ in range(8)] + [600_000] * (rng.random() < 0.3)
            records = [
                {"key": rng.choice([None, "a", "b"]), "value": rng.randbytes(n).hex(), "timestamp": days_ago(rng.randint(-3, 30))}
                for n in sizes
            ]
            transaction = ["--transactional-id", f"{topic}-{batch}"] * (rng.random() < 0.3)
            produce(node, topic, records, "--compression", rng.choice(["none", *CODECS]), *transaction)
        own = {name: rng.choice(values) for name, (_, values, _) in OPTIONS.items() if rng.random() < 0.4}
        resets = [word for name in earlier if name not in own for word in ("--reset", name)]
        node.command("topic", "alter", topic, *config_words(own), *resets)
        return own

    def check_seed(self, seed, source_size=1, target_size=1):
        rng = random.Random(seed)
        sources = self.start_random_cluster(rng, source_size, is_target=False)
        targets = self.start_random_cluster(rng, target_size, is_target=True)
        source, target, backup = sources[0], targets[0], self.directory / str(seed)
        topics = {name: self.fill_random_topic(rng, source, name) for name in ("first", "second", "with..dots")}
        source.command("backup", "--to", backup, "--no-sql")
        mode = [[], ["--overwrite"], ["--resume"]][seed % 3]
        if mode:
            target.command("topic", "create", "first", "--partitions", "2", *config_words(topics["first"]))
        target.command("restore", backup, "--dry-run", *mode)
        target.command("restore", backup, *mode)
        wait_for_retention(target)
        target.create_topic("plain")
        defaults = configs_of(target, "plain")
        for topic, own in topics.items():
            self.assertTrue(records_of(target, topic) == records_of(source, topic), f"the records of {topic} differ")
            original = configs_of(source, topic)
            expected = {name: original[name] if name in PRESERVED or name in own else defaults[name] for name in OPTIONS}
            self.assertEqual(configs_of(target, topic), expected)
        for node in (*sources, *targets):
            node.stop(signal.SIGKILL)

    def test_random_options(self):
        """Property: whatever the options of brokers and topics, a restored topic has the records, timestamps and limits of the
        original. Fails if an option of either cluster rejects, changes or deletes a record, or stays relaxed afterwards."""
        for seed in range(24 if IS_LONG else 3):
            with self.subTest(seed=seed):
                self.check_seed(seed)

    if IS_LONG:

        def test_random_options_of_clusters(self):
            """Property: the same between clusters of different sizes."""
            for seed, sizes in enumerate([(3, 1), (1, 3), (3, 2)], start=100):
                with self.subTest(seed=seed):
                    self.check_seed(seed, *sizes)

    def test_earlier_and_foreign_backups(self):
        """Property: a restore names the options that it skips, and warns before records can expire, also with --dry-run.
        Fails if a backup without inherited options is restored silently, or if --config does not keep its records."""
        node = self.start("log.retention.hours=-1", *EAGER_CLEANUP)
        node.create_topic("ledger")
        produce(node, "ledger", [{"value": "old", "timestamp": days_ago(30)}])
        node.command("backup", "--to", self.backup, "--no-sql")
        self.assertEqual(node.run("restore", self.backup, "--overwrite").stderr, "")
        node.overrides = [*EAGER_CLEANUP]
        node.restart()
        self.assertIn("retention.ms=-1, a default of", node.command("restore", self.backup, "--overwrite", "--dry-run"))
        foreign = {
            "message.format.version": "3.0-IV1",
            "remote.storage.enable": "true",
            "confluent.placement.constraints": "",
            "leader.replication.throttled.replicas": "0:7",
        }
        self.edit_manifest(lambda manifest: manifest["topics"][0].pop("inherited_configs"))
        self.edit_manifest(lambda manifest: manifest["topics"][0]["configs"].update(foreign))
        warnings = node.run("restore", self.backup, "--overwrite", "--dry-run").stderr
        self.assertIn("expire under this cluster's default retention.ms=604800000", warnings)
        self.assertIn("can be deleted right after the restore", warnings)
        done = json.loads(node.command("restore", self.backup, "--overwrite", "--config", "retention.ms=-1", "--json"))
        skipped = [line.split("skipped option ")[1] for line in done["warnings"] + done["notes"]]
        self.assertEqual([line.split(",")[0].split("=")[0] for line in sorted(skipped)], sorted(foreign))
        wait_for_retention(node)
        self.assertEqual(len(records_of(node, "ledger")), 1)

    def expect_rejected(self, run, pattern, *options):
        for dry_run in (["--dry-run"], []):
            with self.assertRaisesRegex(Failure, f"{pattern}.*nothing was changed"):
                run("restore", self.backup, "--overwrite", *options, *dry_run)

    def test_checks_precede_deletion(self):
        """Property: a restore that cannot succeed fails like its dry run, and deletes nothing.
        Fails if a check is made only when its topic or group is restored."""
        node = self.start()
        for topic in ("a", "b"):
            node.create_topic(topic)
            node.produce_lines(topic, ["saved", "x" * 200_000])
        node.command("consume", "b", "--group", "readers", "-n", "1")
        node.command("backup", "--to", self.backup, "--no-sql")
        node.produce_lines("a", ["later"])
        self.expect_rejected(node.command, "replication factor 2", "--replicas", "2")
        self.expect_rejected(node.command, "segment.ms", "--config", "segment.ms=soon")
        self.edit_manifest(lambda manifest: manifest["topics"][1]["configs"].update({"cleanup.policy": "archive"}))
        self.expect_rejected(node.command, 'topic "b".*cleanup.policy')
        self.edit_manifest(lambda manifest: manifest["topics"][1]["configs"].clear())
        command = [node.weir, "consume", "b", "--group", "readers", "--follow", "-b", node.bootstrap]
        with subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, env=node.environment) as consumer:
            try:
                consumer.stdout.readline()
                self.expect_rejected(node.command, 'group "readers", which has 1 active member')
            finally:
                consumer.terminate()
        with self.assertRaisesRegex(Failure, "cannot resume: a-0 ends at offset 3"):
            node.command("restore", self.backup, "--resume", "--no-groups")
        for option in ("delete.topic.enable=false", "socket.request.max.bytes=100000"):
            node.overrides = [option]
            node.restart()
            self.expect_rejected(node.command, option.split("=")[0], "--no-groups")
        next((self.backup / "topics/b/0").iterdir()).write_bytes(b"")
        self.expect_rejected(node.command, "the backup is corrupt")
        self.assertEqual(len(records_of(node, "a")), 3)

    def test_permissions(self):
        """Property: a restore names each missing permission before it deletes a topic, and needs none for the cluster.
        Fails if a user who may delete a topic but not write to it loses the topic."""
        node = self.new_node(*FEW_PARTITIONS, node_class=OwnedNode)
        node.require_login()
        node.start()
        node.command("topic", "create", "t", "--partitions", "1")
        node.command("produce", "t", text="saved\n")
        node.command("consume", "t", "--group", "g", "-n", "1")
        node.command("backup", "--to", self.backup, "--no-sql")
        node.command("produce", "t", text="later\n")
        properties = self.directory / "ann.properties"
        properties.write_text(node.command("user", "add", "ann"))

        def as_ann(*words):
            return Node.run(node, *words, "--command-config", properties)

        for operation in ("describe", "write", "alter-configs", "read", "delete", "create"):
            self.expect_rejected(as_ann, f'"{operation}" permission on topic "t"')
            node.command("acl", "allow", "ann", operation, "topic", "t")
        node.command("acl", "allow", "ann", "describe", "group", "g")
        self.expect_rejected(as_ann, '"read" permission on group "g"')
        self.assertEqual(node.command("consume", "t"), "saved\nlater\n")
        node.command("acl", "allow", "ann", "read", "group", "g")
        as_ann("restore", self.backup, "--overwrite")
        self.assertEqual(node.command("consume", "t"), "saved\n")

    def test_sink_and_open_transaction(self):
        """Property: a backup names the open transaction that it waits for, and a restore leaves out the group of a sink.
        Fails if the backup waits silently, or if the group of the original sink is restored and falls behind."""
        node, target = self.start(), self.start()
        for topic in ("events", "copies"):
            node.create_topic(topic)
        node.sql("CREATE SOURCE events (n bigint) WITH (topic = 'events')")
        node.sql("CREATE SINK copies AS SELECT n FROM events WITH (transactional = true)")
        node.produce_lines("events", ['{"n": 1}'])
        self.expect(lambda: len(node.sink_records("copies")), 1)
        (group,) = [word for word in node.command("group", "list").split() if word.startswith("weir-copies-")]
        command = [node.weir, "produce", "copies", "--transactional-id", "open", "--transaction-timeout", "10m"]
        pipes = {"text": True, "env": node.environment, "stderr": subprocess.PIPE, "stdout": subprocess.DEVNULL}
        with subprocess.Popen([*command, "-b", node.bootstrap], stdin=subprocess.PIPE, **pipes) as producer:
            producer.stdin.write('{"n": 0}\n')
            producer.stdin.flush()
            self.expect(lambda: len(node.command("consume", "copies").splitlines()), 2)
            if IS_LONG:
                partial = node.run("backup", "--to", self.directory / "partial", "--topic", "copies").stderr
                self.assertIn("because a transaction is open there", partial)
            for count, number in enumerate((2, 3), start=3):  # the state has the first when the sink writes the second
                node.produce_lines("events", [json.dumps({"n": number})])
                self.expect(lambda: len(node.command("consume", "copies").splitlines()), count)
            with subprocess.Popen([node.weir, "backup", "--to", self.backup, "-b", node.bootstrap], **pipes) as backup:
                message = backup.stderr.readline()
                producer.stdin.close()
                backup.communicate()
        self.assertRegex(message, "an open transaction at offset 2 of copies-0")
        self.assertEqual(backup.returncode, 0)
        # Backups of earlier releases have the group.
        saved = {"name": group, "positions": [{"topic": "copies", "partition": 0, "offset": 1, "metadata": "1"}]}
        self.edit_manifest(lambda manifest: manifest["groups"].append(saved))
        target.command("restore", self.backup)
        target.produce_lines("events", ['{"n": 4}'])
        self.expect(lambda: sorted(json.loads(value)["n"] for _, value in target.sink_records("copies")), [0, 1, 2, 3, 4])
        self.assertNotIn(group, target.command("group", "list"))
