"""Clusters form from KAFKA_* variables alone, and serve clients through mapped ports."""

import signal

from image_test import CLUSTER_ID, ImageTest, kafka, node
from runtime import Container
from support.waiting import Failure, eventually

VOTERS = (1, 2, 3)


class Clusters(ImageTest):
    def combined(self, number, **options):
        """The listener between brokers is neither named nor the first."""
        listeners = "THE_HOST://:9092,INNER://:29092,CONTROLLER://:29093"
        named = node(number, VOTERS, listeners=listeners, log_dirs="/var/lib/kafka/data", offsets_topic_replication_factor=3)
        environment = {key: str(value).replace("INNER", "PLAINTEXT") for key, value in named.items() if "INTER_BROKER" not in key}
        volumes = [f"data{number}:/var/lib/kafka/data"]
        return Container(self.host, f"kafka{number}", {**environment, "CLUSTER_ID": CLUSTER_ID}, volumes=volumes, **options)

    def create_topic(self, container, replicas):
        command = f"weir topic create orders --replicas {replicas} -b {container.name}:29092"
        eventually(lambda: container.execute(*command.split()), ignoring=Failure, what=container.log_tail)

    def test_three_nodes(self):
        """No node is announced before the cluster exists. It survives a crash, and new containers with new host names."""
        nodes = [self.combined(number, ports={19090 + number: 9092}) for number in VOTERS]
        nodes[0].launch()
        eventually(lambda: "waiting" in nodes[0].log, what=nodes[0].log_tail)
        nodes[0].execute("nc", "-N", "localhost", "29092")
        self.assertFalse(nodes[0].is_ready())
        for one in nodes[1:]:
            one.launch()
        for one in nodes:
            one.wait_until_ready()
            self.assertEqual(self.open_ports(one), {9092, 29092, 29093, 5433, 8080})
            self.assertIn(f"cluster {CLUSTER_ID}", one.log)
        self.create_topic(nodes[0], 3)
        self.assert_round_trip("localhost:19091")
        self.sql(nodes[1], "CREATE MATERIALIZED VIEW total AS SELECT count(*) FROM topics.orders")
        eventually(lambda: self.sql(nodes[2], "SELECT * FROM total"), "1", ignoring=Failure)
        nodes[0].stop(signal.SIGKILL)
        self.kcat("localhost:19092", "-P", "-t", "orders", text="after\n")
        for one in nodes:
            one.stop(signal.SIGKILL)
        nodes = [self.combined(number) for number in VOTERS]
        for one in nodes:
            one.launch()
        for one in nodes:
            one.wait_until_ready()
        command = ["weir", "consume", "orders", "--from", "beginning", "-b", "kafka1:29092"]
        eventually(lambda: set(nodes[0].execute(*command).stdout.split()), {"käse", "after"}, ignoring=Failure)

    def test_isolated_controllers(self):
        controllers = [
            kafka(
                node_id=number,
                process_roles="controller",
                listeners="CONTROLLER://:29093",
                inter_broker_listener_name="PLAINTEXT",
                controller_listener_names="CONTROLLER",
                controller_quorum_voters=node(1, VOTERS)["KAFKA_CONTROLLER_QUORUM_VOTERS"],
                log_dirs="/tmp/kraft-combined-logs",
            )
            for number in VOTERS
        ]
        brokers = [node(number, VOTERS, process_roles="broker", listeners="INNER://:29092,THE_HOST://:9092") for number in (4, 5)]
        nodes = self.start_all(controllers + brokers)
        self.create_topic(nodes[3], 2)
        self.assert_round_trip("localhost:19094")
        self.assertEqual(self.open_ports(nodes[0]), {29093})
