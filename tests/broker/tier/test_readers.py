"""Weir's own readers return all tiered records, and say why they wait while the bucket is slow or unavailable."""

import json
import subprocess
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from support.node import temporary_directory
from support.waiting import WAIT_SECONDS, eventually
from tiered import TierTest, alter_topic, create_tiered_topic, wait_until_tiered

COUNT = 30
SOURCE = "CREATE SOURCE s (n int, at timestamptz, WATERMARK FOR at AS at) WITH (topic = 't', idle_timeout = '1 second')"
VIEW = "CREATE MATERIALIZED VIEW v AS SELECT count(*) AS n FROM TUMBLE(s, at, INTERVAL '1 hour') GROUP BY window_start"


def append(node, numbers, hour=0, partition=0):
    node.produce("t", [{"partition": partition, "value": {"n": n, "at": f"2020-01-01T{hour:02}:00:00Z"}} for n in numbers])


def numbers_of(lines):
    return sorted(json.loads(line)["n"] for line in lines)


def limit_downloads(node, rate):
    node.command("config", "set", "broker", "", f"remote.log.manager.fetch.max.bytes.per.second={rate}")


class ReadersTest(TierTest):
    def start(self, *overrides):
        """Partition 0 has three tiered segments. Partition 1 is empty, and later records stay local."""
        self.work = Path(self.enterContext(temporary_directory()))
        node = self.start_tiered_node(*overrides)
        create_tiered_topic(node, "t", partitions=2)
        node.sql(SOURCE)  # later, its sample would load the segments into the cache
        for first in range(0, COUNT, 10):
            append(node, range(first, first + 10))
            wait_until_tiered(node, "t")
        alter_topic(node, "t", "local.retention.bytes=1000000")
        node.command("config", "set", "group", "shared", "share.auto.offset.reset=earliest")
        return node

    def consume(self, node, *options):
        """Returns the process, and the file with its messages."""
        messages = self.work / "_".join(["messages", *options])
        with messages.open("w") as file:
            command = [node.weir, "consume", "t", *options, "-b", node.bootstrap]
            process = subprocess.Popen(command, stdout=subprocess.PIPE, stderr=file, text=True, env=node.environment)
        self.enterContext(process)
        self.addCleanup(process.kill)
        return process, messages

    def check_readers_wait(self, node, message, repair):
        append(node, [COUNT], hour=5, partition=1)
        limit = ("--max", str(COUNT + 1))
        consumers = [
            self.consume(node, "--share-group", "shared", "--idle", "100ms", *limit),
            self.consume(node),
            self.consume(node, "--group", "g", "--from", "beginning", "--idle", "10s", *limit),
        ]
        node.sql(VIEW)
        with ThreadPoolExecutor() as pool:
            inferred = pool.submit(node.sql, "SELECT count(n) FROM topics.t")
            eventually(lambda: all(message in file.read_text() for _, file in consumers), what="the messages of weir consume")
            eventually(lambda: message in str(node.objects()["v"]), what=lambda: f"a message in {node.objects()}")
            repair()
            self.assertEqual(inferred.result()["rows"], [[COUNT + 1]])
        for process, _ in consumers:
            self.assertEqual(numbers_of(process.communicate(timeout=WAIT_SECONDS)[0].splitlines()), list(range(COUNT + 1)))
        # If the cold partition had counted as idle, its records would be late.
        eventually(lambda: node.rows("v"), ["[1]", f"[{COUNT}]"])

    def test_an_unavailable_bucket(self):
        node = self.start()
        self.bucket.set_available(False)
        self.assertIsNone(node.request("/api/topics/t?buckets=10")["histogram"])
        self.check_readers_wait(node, "from its disk or tiered storage", lambda: self.bucket.set_available(True))

    def test_a_slow_bucket(self):
        node = self.start("remote.log.manager.fetch.max.bytes.per.second=1")
        self.check_readers_wait(node, "tiered storage may be slow", lambda: limit_downloads(node, 1 << 30))

    def test_queries_and_the_record_browser_survive_empty_responses(self):
        node = self.start("remote.log.manager.fetch.max.bytes.per.second=1000", "remote.fetch.max.wait.ms=1")
        self.assertEqual(node.sql("SELECT sum(n) FROM topics.t")["rows"], [[sum(range(COUNT))]])
        self.assertEqual(node.sql("SELECT count(*) FROM s AS OF now()")["rows"], [[COUNT]])
        records = node.request("/api/topics/t/records?since=1")["records"]
        self.assertEqual(numbers_of(record["value"] for record in records), list(range(COUNT)))
        backtest = "BACKTEST ALERT AS SELECT n FROM s WHERE n % 10 = 0 KEY (n) NOTIFY email(to => 'ops@example.com')"
        self.assertEqual([row[3]["n"] for row in node.sql(backtest)["rows"] if row[1] == "firing"], [0, 10, 20])

    def test_backup_omits_the_options_of_the_balancer(self):
        node = self.start_node()
        for topic in ("pinned", "own"):
            node.create_topic(topic)
            alter_topic(
                node, topic, "min.insync.replicas=1", "leader.replication.throttled.replicas=2147483647:2,0:1,2147483647:3"
            )
        node.command("config", "set", "broker", "", "weir.balance.state.set.pinned:min.insync.replicas=1")
        node.command("backup", "--to", node.work / "backup")
        topics = json.loads((node.work / "backup/backup.json").read_text())["topics"]
        self.assertEqual({one["name"]: one["configs"] for one in topics}, {"pinned": {}, "own": {"min.insync.replicas": "1"}})

    def test_backup_and_restore(self):
        node = self.start()
        alter_topic(node, "t", "retention.bytes=1000000", "remote.log.copy.disable=true")
        backup = self.work / "backup"
        node.command("backup", "--to", backup, "--topic", "t")
        plain, tiered = self.start_node(), self.start_node(*self.new_bucket().overrides)
        self.assertIn("skipped option remote.storage.enable=true", plain.run("restore", backup).stderr)
        self.assertNotIn("skipped", tiered.run("restore", backup).stderr)
        original, restored = (json.loads(one.command("topic", "describe", "t", "--json"))["configs"] for one in (node, tiered))
        self.assertEqual(restored, original)
        for target in (plain, tiered):
            self.assertEqual(numbers_of(target.command("consume", "t").splitlines()), list(range(COUNT)))
