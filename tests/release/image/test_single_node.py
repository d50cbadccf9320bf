"""One node starts from the settings, volumes and commands that people use with apache/kafka."""

import os
import signal

from image_test import CLUSTER_ID, ImageTest, kafka, node
from runtime import READY, Container


class Configuration(ImageTest):
    def test_defaults(self):
        container = self.start(ports={9092: 9092})
        self.assert_round_trip("localhost:9092")
        self.assertEqual(self.open_ports(container), {9092, 5433, 8080})
        self.assertIn("http://localhost:8080/?token=", container.log)
        self.assertIn("no password", self.host.run("psql", "-w", "-h", container.address, "-p", 5433, check=False).stderr)
        self.assertIn("cluster 5L6g3nShT-eMCtK--X86sw", container.log)
        self.assertEqual(
            self.sql(container, "SELECT timestamptz '2026-07-01 00:00Z' AT TIME ZONE 'Asia/Tokyo'"), "2026-07-01 09:00:00"
        )
        self.assertEqual(container.execute("cat", "/proc/1/comm").stdout, "weir\n")
        self.assertEqual(container.stop(), 0)

    def test_health_checks(self):
        container = self.start()
        self.assertIn(8080, self.open_ports(container))
        for check, port in [
            ("nc -z localhost {}", 9092),
            ("nc -vz -w 60 kafka1 {}", 9092),
            ("bash -c 'echo >/dev/tcp/localhost/{}'", 9092),
            ("netstat -ltn | grep -q :{}", 9092),
            ("wget -qO- http://127.0.0.1:{}/healthz", 8080),
        ]:
            container.execute("/bin/sh", "-c", check.format(port))
            self.assertNotEqual(container.execute("/bin/sh", "-c", check.format(7), check=False).returncode, 0)
        container.execute("weir", "cluster")

    def test_testcontainers(self):
        """The mapped port is known only after the start, so the command waits for a script that advertises it."""
        environment = node(controller_quorum_voters="1@localhost:29093", log_flush_interval_messages=2**63 - 1)
        del environment["KAFKA_ADVERTISED_LISTENERS"]
        command = ["sh", "-c", "until [ -f /tmp/start ]; do sleep 0.1; done; /tmp/start"]
        container = Container(
            self.host, "kafka1", {**environment, "CLUSTER_ID": CLUSTER_ID}, command=command, ports={32001: 9092}
        )
        container.launch()
        script = container.root / "tmp/new"
        advertised = f"THE_HOST://localhost:32001,INNER://{container.hostname}:29092"
        script.write_text(f"#!/bin/bash\nexport KAFKA_ADVERTISED_LISTENERS={advertised}\n/etc/kafka/docker/run\n")
        script.chmod(0o777)
        script.rename(container.root / "tmp/start")
        container.wait_until_ready()
        self.assert_round_trip("localhost:32001")
        self.assertEqual(container.log.count(READY), 1)
        self.assertIn(f"cluster {CLUSTER_ID}", container.log)

    def test_precedence(self):
        """The file, KAFKA_CFG_*, KAFKA_* and WEIR_* each override the previous one, and values reach the node unchanged."""
        text = "\ufefflisteners = PLAINTEXT://\\\r\n  :9099\r\n# note \\\r\nnum.partitions: 11\r\nlog.retention.hours=1"
        environment = {"WEIR_GROUP_MAX_SIZE": 44} | kafka(
            group_max_size=3, log_roll_hours=33, cfg_log_roll_hours=2, cfg_log_retention_hours=22, broker_rack="zü & $(id) *"
        )
        container = self.start(environment, volumes=[f"{self.directory({'server.properties': text})}:/mnt/shared/config:ro"])
        shown = container.execute("weir", "config", "get", "broker", "1", "-b", "localhost:9099").stdout
        for pattern in "num.partitions +11", "retention.hours +22", "roll.hours +33", "group.max.size +44", r"zü & \$\(id\) \*":
            self.assertRegex(shown, pattern)
        self.assertNotIn("ignored", container.log)

    def test_other_variables(self):
        """Those of Kubernetes Services and of the JVM are not options. The log level does not hide the announcement."""
        link = {"PORT": "tcp://10.51.0.9:9092", "PORT_9092_TCP_PORT": 9092, "SERVICE_HOST": "10.51.0.9", "SERVICE_PORT_SQL": 5433}
        links = {f"{service}_{name}": value for service in ("KAFKA", "KAFKA_UI", "WEIR") for name, value in link.items()}
        log = self.start(links | kafka(heap_opts="-Xmx1g", jmx_port=9101, log4j_root_loglevel="WARN", a_b__c___d=1)).log
        self.assertIn("ignoring KAFKA_HEAP_OPTS KAFKA_JMX_PORT", log)
        self.assertIn('unknown property "a.b_c-d"', log)
        self.assertEqual(log.count("unknown property"), 1, log)
        self.assertNotIn(" INFO ", log)

    def test_listeners_follow_advertised(self):
        """An empty host is the container's name, and a Kafka listener may take HTTP's port."""
        container = self.start(kafka(advertised_listeners="PLAINTEXT://:8080"))
        self.assertIn(f"{container.hostname}:8080", container.execute("weir", "cluster", "-b", "kafka1:8080").stdout)

    def test_invalid_value(self):
        data = self.directory()
        self.assert_rejected("num.partitions", kafka(num_partitions="many"), volumes=[f"{data}:/var/lib/weir"])
        self.assertEqual(list(data.iterdir()), [])


class Volumes(ImageTest):
    def assert_keeps_data(self, environment, **options):
        """Records and tables must be in the given volume, because a new container gets nothing else."""
        first = self.start(environment, **options)
        first.execute("weir", "topic", "create", "orders", "-b", "kafka1:29092")
        first.execute("weir", "produce", "orders", "-b", "kafka1:29092", text="one\n")
        self.sql(first, "CREATE TABLE kept (n int PRIMARY KEY); INSERT INTO kept VALUES (7)")
        first.stop(signal.SIGKILL)
        second = self.start(environment, **options)
        self.assertEqual(self.sql(second, "SELECT n, (SELECT count(*) FROM topics.orders) FROM kept"), "7|1")

    def test_log_directory_of_user_1000(self):
        data = self.directory()
        (data / "lost+found").mkdir(0o700)
        self.assert_keeps_data(node(log_dirs="/var/lib/kafka/data/"), volumes=[f"{data}:/var/lib/kafka/data"])

    def test_kafkas_default_directory(self):
        self.assert_keeps_data(node(), volumes=[f"{self.directory()}:/tmp/kafka-logs"])

    def test_volumes_of_other_images(self):
        self.assert_keeps_data(node(), volumes=[f"{self.directory()}:/bitnami/kafka"])

    def test_volume_at_another_path(self):
        for before, after in (("/var/lib/kafka/data", "/var/lib/weir"), ("/var/lib/weir", "/var/lib/kafka/data")):
            data = self.directory()
            first = self.start(volumes=[f"{data}:{before}"])
            self.sql(first, "CREATE TABLE kept (n int PRIMARY KEY); INSERT INTO kept VALUES (7)")
            first.stop()
            volumes = [f"{data}:{after}"]
            self.assert_rejected(f"set KAFKA_LOG_DIRS={after}", {"KAFKA_LOG_DIRS": f"{after}/new"}, volumes=volumes)
            second = self.start(volumes=volumes)
            self.assertEqual(self.sql(second, "SELECT n FROM kept"), "7")
            second.stop()
        os.chown(data / "log/meta.properties", 0, 0)
        self.assert_rejected("run chown -R 1000", volumes=volumes)

    def test_any_user_and_read_only_root(self):
        (self.host.volume("data", "/var/lib/weir") / "lost+found").mkdir(0o700)
        self.assert_keeps_data(node(), volumes=["data:/var/lib/weir"], user="54321:54321", read_only=True)

    def test_volume_of_the_dockerfile(self):
        """Its cluster ID is random, and is checked only against an explicit CLUSTER_ID."""
        options = {"volumes": [f"{self.directory(owner=999)}:/var/lib/weir"], "user": "999:999"}
        old = Container(self.host, "old", command=["weir", "serve", "--data-dir", "/var/lib/weir"], **options)
        old.launch()
        self.assertEqual(self.open_ports(old), set())
        old.execute("weir", "sql", "-c", "CREATE TABLE kept (n int PRIMARY KEY); INSERT INTO kept VALUES (7)")
        old.stop()
        self.assert_rejected("belongs to user 999", volumes=options["volumes"])
        self.assert_rejected(f"not {CLUSTER_ID}", {"CLUSTER_ID": CLUSTER_ID}, **options)
        self.assertEqual(self.sql(self.start(**options), "SELECT n FROM kept"), "7")
