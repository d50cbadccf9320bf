"""The base class of the image's tests, and the environments of typical Compose files for apache/kafka."""

import os
import re
import tempfile
import unittest
from pathlib import Path

from runtime import READY, Container, Host, Image, built_package, run
from support.waiting import eventually

CLUSTER_ID = "d2Vpci1pbWFnZS10ZXN0cw"


def kafka(**options):
    return {f"KAFKA_{name.upper()}": value for name, value in options.items()}


def node(number=1, voters=(1,), protocol="PLAINTEXT", **options):
    """The service kafkaN. Clients on the host use the port 19090 + N, which is mapped to 9092."""
    return kafka(
        node_id=number,
        process_roles="broker,controller",
        listeners="INNER://:29092,THE_HOST://0.0.0.0:9092,CONTROLLER://:29093",
        advertised_listeners=f"INNER://kafka{number}:29092,THE_HOST://localhost:{19090 + number}",
        listener_security_protocol_map=f"INNER:{protocol},THE_HOST:{protocol},CONTROLLER:PLAINTEXT",
        inter_broker_listener_name="INNER",
        controller_listener_names="CONTROLLER",
        controller_quorum_voters=",".join(f"{voter}@kafka{voter}:29093" for voter in voters),
        offsets_topic_replication_factor=1,
        offsets_topic_num_partitions=1,
        group_initial_rebalance_delay_ms=0,
    ) | kafka(**options)


class ImageTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.image = Image(built_package(".oci.tar"), cls.enterClassContext(tempfile.TemporaryDirectory()))

    def setUp(self):
        self.host = self.enterContext(Host(self.image))

    def start(self, environment=(), name="kafka1", **options):
        container = Container(self.host, name, environment, **options)
        container.start()
        return container

    def start_all(self, environments, **options):
        """Starts the services kafka1, kafka2, ... together."""
        containers = [
            Container(self.host, f"kafka{n}", one, ports={19090 + n: 9092}, **options) for n, one in enumerate(environments, 1)
        ]
        for container in containers:
            container.launch()
        for container, environment in zip(containers, environments, strict=True):
            if environment["KAFKA_PROCESS_ROLES"] != "controller":
                container.wait_until_ready()
        return containers

    def assert_rejected(self, message, environment=(), **options):
        container = Container(self.host, "kafka1", environment, **options)
        container.launch()
        eventually(lambda: not container.is_alive() or container.is_ready(), what=container.log_tail)
        self.assertNotIn(READY, container.log)
        self.assertNotEqual(container.wait(), 0)
        self.assertIn(message, container.log)

    def directory(self, files=(), owner=1000):
        """A directory of the host that only its owner can open."""
        folder = Path(tempfile.mkdtemp(dir=self.host.folder))
        for name, text in dict(files).items():
            (folder / name).write_bytes(text.encode())
        os.chown(folder, owner, owner)
        return folder

    def kcat(self, address, *arguments, settings=(), **options):
        return self.host.run(
            "kcat", "-b", address, *(f"-X{one}" for one in ["broker.address.family=v4", *settings]), *arguments, **options
        )

    def assert_round_trip(self, address, settings=()):
        """A producer and a consumer group on the host."""
        self.kcat(address, "-P", "-t", "orders", "-m", 120, text="käse\n", settings=settings)
        read = self.kcat(address, "-G", "readers", "-Xauto.offset.reset=earliest", "-c", 1, "orders", settings=settings)
        self.assertEqual(read.stdout, "käse\n")

    def sql(self, container, statement):
        self.assertIn(5433, self.open_ports(container))
        token = re.findall(r":8080/\?token=(\w+)", container.log)[-1]
        server = f"host={container.address} port=5433 password={token}"
        return self.host.run("psql", "-XAt", server, "-c", statement).stdout.strip()

    def open_ports(self, container):
        """Those that other containers can reach."""
        eventually(lambda: " is ready in " in container.log, what=container.log_tail)
        addresses = [line.split()[3] for line in run(*container.enter, "ss", "-Hltn").stdout.splitlines()]
        return {int(one.rpartition(":")[2]) for one in addresses if not one.startswith(("127.", "[::1]"))}
