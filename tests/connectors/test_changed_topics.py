"""HTTP, MQTT and INSERT write to a topic whose partitions have changed since their last write."""

import json

from mqtt_support import MqttTest, mosquitto_pub
from support.waiting import Failure

KEYS = [f"key{number}" for number in range(20)]


class ChangedTopics(MqttTest):
    def over_http(self, topic):
        self.node.produce(topic, [{"key": key, "value": value} for value in range(3) for key in KEYS])

    def over_mqtt(self, topic):
        for key in KEYS:
            done = mosquitto_pub(self.port, "-q", 1, "-t", f"{topic}/{key}", "-m", "1")
            self.assertEqual(done.returncode, 0, done.stderr)

    def with_insert(self, topic):
        self.node.sql(f"CREATE TABLE IF NOT EXISTS {topic} (k text PRIMARY KEY) WITH (topic = '{topic}')")
        self.node.sql(f"INSERT INTO {topic} VALUES " + ", ".join(f"('{key}')" for key in KEYS))

    def create(self, topic, partitions):
        self.node.command("topic", "create", topic, "--partitions", str(partitions), "--config", "cleanup.policy=compact")

    def by_key(self, topic):
        found = {}
        for record in map(json.loads, self.node.command("consume", topic, "--json").splitlines()):
            found.setdefault(json.dumps(record["key"]), []).append((record["partition"], record["value"]))
        return found

    def test_recreated(self):
        """Property: records are stored as in a new topic. Fails if they wait for, or are placed by, the old partitions."""
        self.start()
        for write in (self.over_http, self.over_mqtt, self.with_insert):
            topic = write.__name__
            for partitions in (7, 2, 5):
                with self.subTest(topic=topic, partitions=partitions):
                    for name in (topic, f"{topic}{partitions}"):
                        self.create(name, partitions)
                        write(name)
                    self.assertEqual(len(self.by_key(topic)), len(KEYS))
                    self.assertEqual(self.by_key(topic), self.by_key(f"{topic}{partitions}"))
                self.node.command("topic", "delete", topic)

    def test_named_partition(self):
        """Property: a record may name a partition that was just added. Fails if cached metadata rejects it."""
        self.start()
        self.create("t", 1)
        self.over_http("t")
        self.node.command("topic", "alter", "t", "--partitions", "3")
        self.node.produce("t", [{"key": "new", "value": 1, "partition": 2}])
        self.assertEqual([partition for partition, _ in self.by_key("t")['"new"']], [2])

    def test_removed_partition(self):
        """Property: only the record that names a removed partition is rejected. Fails if its batch shares its fate."""
        self.start()
        self.create("t", 2)
        self.over_http("t")
        self.node.command("topic", "delete", "t")
        self.create("t", 1)
        with self.assertRaisesRegex(Failure, "record 21: .*partition 1 does not exist"):
            self.node.produce("t", [*({"key": key, "value": 1} for key in KEYS), {"key": "x", "value": 1, "partition": 1}])
        self.assertEqual(len(self.by_key("t")), len(KEYS))
