"""weir recovery begin: a node that is started from a declared snapshot."""

import json
import shutil
import signal
import subprocess

from support.cluster import ClusterTest, retry


def run_offline(node, *words):
    command = [node.weir, *words, "--data-dir", node.work / "data"]
    return subprocess.run(command, capture_output=True, text=True, env=node.environment)


def begin(node):
    return run_offline(node, "recovery", "begin")


def recoveries(node):
    return [json.loads(line) for line in node.command("recovery", "status", "--json").splitlines()]


def forks(recovery, topic):
    return [entry["offset"] for entry in recovery["forks"] if entry["topic"] == topic]


def produce(node, topic, numbers, partition=0):
    node.produce(topic, [{"value": {"n": n}, "partition": partition} for n in numbers])


def take_snapshot(node):
    """Of a node that is stopped or paused."""
    shutil.copytree(node.work / "data", node.work / "snapshot", ignore=shutil.ignore_patterns("*.sock"))


def return_to_snapshot(node):
    node.stop(signal.SIGKILL)
    shutil.rmtree(node.work / "data")
    (node.work / "snapshot").rename(node.work / "data")


def has_marker(node):
    return (node.work / "data/log/weir-snapshot").exists()


class Snapshot(ClusterTest):
    def test_one_node(self):
        """Property: a declared snapshot forks before the first new record, and runs SQL only after weir recovery finish.
        Fails if the fork is the end of the log when it is recorded, if a restart repeats it, or if the sink runs at once."""
        node = self.new_node()
        self.assertRegex(begin(node).stderr, "not the log directory of a node")
        node.start()
        node.create_topic("events")
        node.sql("CREATE SOURCE events (n int) WITH (topic = 'events'); CREATE SINK copies AS SELECT n FROM events")
        produce(node, "events", range(10))
        self.expect(lambda: len(node.sink_records("copies")), 10)
        self.assertRegex(begin(node).stderr, "a node is running")
        node.stop(signal.SIGTERM)
        self.assertEqual([begin(node).returncode for _ in range(2)], [0, 0])

        node.start()
        retry(lambda: produce(node, "events", range(10, 15)) or True)
        self.expect(lambda: has_marker(node), False)
        node.restart(signal.SIGTERM)
        (recovery,) = recoveries(node)
        self.assertEqual((recovery["open"], forks(recovery, "events")), (True, [10]))
        self.expect(lambda: "hold" in json.dumps(node.objects()["copies"]))
        self.assertEqual(len(node.sink_records("copies")), 10)
        node.command("recovery", "finish")
        self.expect(lambda: [json.loads(value)["n"] for _, value in node.sink_records("copies")], list(range(15)))
