"""weir tier restore after the loss of several nodes."""

import functools
import signal
import subprocess

from restoring import FEW_PARTITIONS, RestoreTest, commit, numbers
from support.cluster import Cluster
from support.secure_node import AUTHORIZER, OwnedNode
from support.waiting import WAIT_SECONDS
from tiered import connect, create_tiered_topic, retry, wait_until_tiered

PASSWORD = "not-a-secret"
BROKER_OPTIONS = (
    AUTHORIZER,
    "process.roles=broker",
    "super.users=User:node",
    "controller.listener.names=CONTROLLER",
    "listener.security.protocol.map=CONTROLLER:PLAINTEXT,SASL_PLAINTEXT:SASL_PLAINTEXT",
    "inter.broker.listener.name=SASL_PLAINTEXT",
    "sasl.enabled.mechanisms=PLAIN,SCRAM-SHA-256",
    "sasl.mechanism.inter.broker.protocol=PLAIN",
    "listener.name.sasl_plaintext.plain.sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required "
    f'username="node" password="{PASSWORD}" user_node="{PASSWORD}";',
)


def run_as(node, mechanism, user, *words, text=""):
    module = "plain.PlainLoginModule" if mechanism == "PLAIN" else "scram.ScramLoginModule"
    login = f'org.apache.kafka.common.security.{module} required username="{user}" password="{PASSWORD}";'
    file = node.work / user
    file.write_text(f"security.protocol=SASL_PLAINTEXT\nsasl.mechanism={mechanism}\nsasl.jaas.config={login}\n")
    line = [node.weir, *words, "-b", node.bootstrap, "--command-config", file]
    return subprocess.check_output(line, input=text, text=True, env=node.environment, timeout=WAIT_SECONDS)


class RestoreClusters(RestoreTest):
    def test_three_nodes(self):
        """Fails if a new controller does not save, the shared catalog is omitted, or the restored node cannot grow again."""
        old = self.start_tiered_cluster(3, *FEW_PARTITIONS)
        create_tiered_topic(old, "events")
        old[0].produce_lines("events", ['{"n":1}', '{"n":2}'])
        wait_until_tiered(old, "events")
        old[1].sql("CREATE SOURCE events (n int) WITH (topic = 'events')")
        old[1].sql("CREATE MATERIALIZED VIEW total AS SELECT sum(n) FROM events")
        commit(old[0], "a", "events", 1)
        old.wait_for_replicas()
        old[0].stop(signal.SIGTERM)
        commit(old[1], "b", "events", 2)
        self.wait_until_saved()
        for node in old.running():
            node.kill()

        cluster = self.manage(Cluster(self.bucket.overrides))
        first = cluster.add()
        self.tier("restore", "--data-dir", first.work / "data")
        first.start()
        with connect(first) as connection:
            retry(lambda: [connection.committed(group, "events", [0])[0] for group in "ab"], [(1, 0), (2, 0)])
        cluster.grow(2)
        first.command("cluster", "balance", "--replicas", "3", "--yes")
        retry(lambda: cluster[1].rows("total"), ["[3]"])
        cluster.wait_for_replicas()
        first.stop(signal.SIGTERM)
        self.assertEqual(numbers(cluster[1], "events"), [1, 2])
        self.wait_until_saved()
        self.assertEqual(self.tier("check", "--verify")["generation"], 1)

    def test_secured_cluster_with_a_dedicated_controller(self):
        """Fails if the offsets on another broker cannot be read, or a password or an ACL does not return."""
        nodes = [self.new_node(*self.bucket.overrides, *FEW_PARTITIONS, f"node.id={n}", node_class=OwnedNode) for n in (1, 2, 3)]
        controller, broker, _ = nodes
        controller.overrides += ["process.roles=controller", AUTHORIZER, "super.users=User:ANONYMOUS;User:node"]
        controller.start()
        for node in nodes[1:]:
            node.overrides += [*BROKER_OPTIONS, f"listeners=SASL_PLAINTEXT://localhost:{node.port}"]
            node.overrides.append(f"controller.quorum.bootstrap.servers=localhost:{controller.port + 1}")
            node.start()
        broker.command = functools.partial(run_as, broker, "PLAIN", "node")
        broker.command("topic", "create", "events", "--config", "remote.storage.enable=true")
        broker.command("produce", "events", text="one\n")
        broker.command("user", "add", "alice", "--read", "events", "--password-file", "-", text=PASSWORD)
        for group in "ab":
            commit(broker, group, "events", 1)
        self.wait_until_saved()
        retry(lambda: "1 segment" in self.run_tier("check").stdout)
        for node in nodes:
            node.stop(signal.SIGKILL)

        node, report = self.restore(node_class=OwnedNode)
        self.assertEqual((report["groups"], report["warnings"]), (2, []))
        node.require_login()
        node.start()
        self.assertEqual(run_as(node, "SCRAM-SHA-256", "alice", "consume", "events"), "one\n")
