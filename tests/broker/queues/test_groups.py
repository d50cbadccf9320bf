"""Share and streams groups in backups and in the commands of weir group."""

import json
import subprocess

from dead_letters import RELEASE_4_4, SMALL_STATE, Letter, configure, consume, create_queue, expect_letters

# isort: split
from clients import Client, definitions, wire
from support.node import Node, NodeTest
from support.secure_node import OwnedNode
from support.waiting import Failure, eventually

JOBS = [str(number) for number in range(10)]


def describe(server, group="g"):
    return json.loads(server.command("group", "describe", group, "--json"))


def options(server, group="g"):
    return [line.split() for line in server.command("config", "get", "group", group).splitlines() if line.endswith(" set")]


def streams_heartbeat(node, epoch):
    """Returns the member's new epoch."""
    body = {"GroupId": "app", "MemberId": "m", "MemberEpoch": epoch}
    if epoch == 0:
        body |= {"RebalanceTimeoutMs": 60_000, "ProcessId": "p", "ActiveTasks": [], "StandbyTasks": [], "WarmupTasks": []}
        body["Topology"] = {"Subtopologies": [{"SubtopologyId": "0", "SourceTopics": ["t"]}]}
    with wire.Connection(definitions(), *node.bootstrap.split(":")) as connection:
        response = connection.call("StreamsGroupHeartbeat", 0, body)
    assert response["ErrorCode"] == 0, response
    return response["MemberEpoch"]


class GroupTest(NodeTest):
    def start_queue(self):
        """Share group g has processed four jobs."""
        node = self.start_node(*RELEASE_4_4, "group.streams.initial.rebalance.delay.ms=0")
        configure(node)
        create_queue(node)
        node.create_topic("t")
        node.produce_lines("t", JOBS[:4])
        consume(node, 4)
        node.produce_lines("t", JOBS[4:])
        eventually(lambda: describe(node)["lag"], 6)
        return node

    def test_restored_queue(self):
        """Property: workers get exactly the waiting jobs, although these are renumbered. A skipped option is reported."""
        source, target = self.start_queue(), self.start_node(*SMALL_STATE)
        backup, unused = source.work / "backup", 'später "x"'
        source.command("config", "set", "group", unused, "consumer.session.timeout.ms=50000")
        source.command("topic", "delete-records", "t", "--before", "3")
        self.assertEqual(source.run("backup", "--to", backup).stderr, "")

        defaults = options(target)
        self.assertIn("configuration of 1 group", target.run("restore", backup, "--topic", "t", "--dry-run").stderr)
        target.command("restore", backup, "--no-groups")
        self.assertEqual(options(target), defaults)
        Client(target).commit("g", "t", 0)
        self.assertRaisesRegex(Failure, "is a classic group.*nothing was changed", target.run, "restore", backup, "--resume")
        target.command("group", "delete", "g")
        self.assertRegex(target.run("restore", backup, "--resume").stderr, "skipped option errors.dead.*weir cluster upgrade")
        target.command("cluster", "upgrade", "--release-version", "4.4", "--yes")
        self.assertEqual(target.run("restore", backup, "--resume").stderr, "")
        for group in "g", unused:
            self.assertEqual(options(target, group), options(source, group))
        self.assertEqual(consume(target, 6, "--reject"), JOBS[4:])
        expect_letters(target, [Letter(int(job) - 3, job) for job in JOBS[4:]])

    def test_permissions(self):
        """Property: a configuration that the user may not read or write is never omitted in silence."""
        node = self.new_node(*SMALL_STATE, node_class=OwnedNode)
        node.require_login()
        node.start()
        node.command("config", "set", "group", "g", "share.auto.offset.reset=earliest")
        properties = node.work / "ann.properties"
        properties.write_text(node.command("user", "add", "ann"))

        def as_ann(*words):
            return Node.run(node, *words, "--no-sql", "--no-users", "--command-config", properties)

        self.assertRaisesRegex(Failure, "permission on the cluster", as_ann, "backup", node.work / "a")
        node.command("acl", "allow", "ann", "describe-configs", "cluster")
        warning = 'group "g": its configuration is not in the backup'
        self.assertRaisesRegex(Failure, warning, as_ann, "backup", node.work / "b")
        self.assertIn(warning, node.command("restore", node.work / "b", "--json").replace("\\", ""))
        node.command("backup", node.work / "c", "--no-sql")
        self.assertRaisesRegex(Failure, '"alter-configs" permission on group "g"', as_ann, "restore", node.work / "c")

    def test_share_commands(self):
        """Property: a share group is described with its members and lag, and changed only while it has no members."""
        node = self.start_queue()
        command = [node.weir, "consume", "t", "--share-group", "g", "--follow", "-b", node.bootstrap]
        worker = self.enterContext(subprocess.Popen(command, stdout=subprocess.DEVNULL, env=node.environment))
        self.addCleanup(worker.kill)
        eventually(lambda: describe(node)["lag"], 0)
        self.check_commands(node, "g", "share", worker.terminate)

    def test_streams_commands(self):
        """Property: the same holds for a streams group, which continues at offsets that were set before it existed."""
        node = self.start_queue()
        node.command("group", "reset", "app", "--topic", "t", "--to-offset", "7", "--execute")
        streams_heartbeat(node, 0)
        self.assertEqual(describe(node, "app")["lag"], 3)
        self.check_commands(node, "app", "streams", lambda: streams_heartbeat(node, -1))

    def check_commands(self, node, name, kind, leave):
        group = describe(node, name)
        self.assertEqual(
            (group["type"], [one["assigned"] for one in group["members"]]), (kind, [[{"topic": "t", "partition": 0}]])
        )
        self.assertTrue(node.request(f"/rebalances?group={name}")["rebalances"])
        reset = "group", "reset", name, "--to-offset", "2", "--execute"
        for words in reset, ("group", "delete", name):
            self.assertRaisesRegex(Failure, "is in use", node.command, *words)
        leave()
        eventually(lambda: describe(node, name)["members"], [])
        node.command(*reset)
        self.assertEqual(describe(node, name)["lag"], 8)
        node.command("group", "delete", name, "--topic", "t")
        self.assertEqual(describe(node, name)["partitions"], [])
        node.command("group", "delete", name)
        self.assertRaisesRegex(Failure, "does not exist", describe, node, name)
