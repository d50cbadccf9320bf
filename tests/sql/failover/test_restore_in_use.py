"""weir restore into a cluster that has records, schemas and clients of its own."""

import base64
import json
import re
import subprocess
import urllib.request
from pathlib import Path

from support.node import NodeTest, temporary_directory
from support.waiting import WAIT_SECONDS, Failure
from test_restore import DefaultNode, configs_of, produce, records_of


def registry(node, method, path, body=None):
    data = body and json.dumps(body).encode()
    request = urllib.request.Request(f"{node.url}/registry{path}", data, {"Content-Type": "application/json"}, method=method)
    with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request, timeout=WAIT_SECONDS) as response:
        return json.load(response)


def add_avro_topic(node, topic, *fields):
    """Writes one record whose fields have the values 1 and 2. Returns the ID of its schema."""
    schema = {"type": "record", "name": topic, "fields": [{"name": name, "type": "int"} for name in fields]}
    schema_id = registry(node, "POST", f"/subjects/{topic}-value/versions", {"schema": json.dumps(schema)})["id"]
    node.create_topic(topic)
    produce(node, topic, [{"value_base64": base64.b64encode(schema_id.to_bytes(5) + b"\2\4").decode()}])
    return schema_id


def decoded(node, topic):
    return json.loads(node.request(f"/api/topics/{topic}/records/0/0")["value"])


class RestoreInUse(NodeTest):
    def setUp(self):
        self.backup = Path(self.enterContext(temporary_directory())) / "backup"
        self.node = self.start_node(node_class=DefaultNode)

    def expect_rejected(self, node, pattern, *options):
        for dry_run in (["--dry-run"], []):
            with self.assertRaisesRegex(Failure, pattern):
                node.command("restore", self.backup, *options, *dry_run)

    def test_resume(self):
        """Property: --resume continues only a topic with the backup's records, and leaves a finished one alone.
        Fails if it gives another topic the backup's retention, or rewinds a group that has continued."""
        node = self.node
        batches = [[{"value": "a", "timestamp": 1}], [{"value": "b", "timestamp": 2}, {"value": "c", "timestamp": 3}]]
        node.command("topic", "create", "t", "--partitions", "1", "--config", "retention.ms=-1")
        for batch in batches:
            produce(node, "t", batch)
        node.command("consume", "t", "--group", "g", "-n", "1")
        node.command("backup", "--to", self.backup, "--no-sql")
        saved = records_of(node, "t")

        def refill(records):
            node.command("topic", "delete", "t")
            node.command("topic", "create", "t", "--partitions", "1", "--config", "retention.ms=-1")
            produce(node, "t", records)

        for count in (1, 2, 3):
            refill([{"value": "other", "timestamp": 1}] * count)
            self.expect_rejected(node, "t-0 has other records than the backup; nothing was changed", "--resume")
        refill(batches[0])
        node.command("restore", self.backup, "--resume")
        self.assertEqual(records_of(node, "t"), saved)
        self.assertEqual(node.command("consume", "t", "--group", "g", "-n", "1"), "b\n")
        node.command("config", "set", "topic", "t", "retention.bytes=123456789")
        self.assertIn("already restored", node.command("restore", self.backup, "--resume"))
        self.assertEqual(configs_of(node, "t")["retention.bytes"], "123456789")
        self.assertEqual(node.command("consume", "t", "--group", "g", "-n", "1"), "c\n")
        node.command("topic", "delete-records", "t", "--before", "3")
        self.assertIn("stays empty", node.run("restore", self.backup, "--resume").stderr)

    def test_producer_and_damaged_manifest(self):
        """Property: both are found before a topic is deleted. Fails if the restore deletes the topic and then fails."""
        node = self.node
        node.command("topic", "create", "t", "--partitions", "1", "--config", "retention.ms=800000000")
        node.command("backup", "--to", self.backup, "--no-sql")
        with subprocess.Popen(["sh", "-c", "while echo x; do sleep 0.01; done"], stdout=subprocess.PIPE) as lines:
            command = [node.weir, "produce", "t", "-b", node.bootstrap]
            with subprocess.Popen(command, stdin=lines.stdout, stderr=subprocess.DEVNULL, env=node.environment):
                try:
                    self.eventually(lambda: bool(records_of(node, "t")))
                    self.expect_rejected(node, "is receiving records; nothing was changed", "--overwrite")
                finally:
                    lines.kill()
        manifest = self.backup / "backup.json"
        manifest.write_text(manifest.read_text().replace("800000000", "000000000"))
        self.expect_rejected(node, "backup.json is corrupt", "--overwrite")

    def test_schemas_are_added(self):
        """Property: --overwrite brings back deleted schemas, and keeps later ones. Fails if an ID is assigned twice."""
        node = self.node
        add_avro_topic(node, "pay", "account", "cents")
        node.command("backup", "--to", self.backup, "--no-sql")
        add_avro_topic(node, "later", "x", "y")
        for query in ("", "?permanent=true"):
            registry(node, "DELETE", "/subjects/pay-value" + query)
        self.assertIn("add --topic _schemas", node.run("restore", self.backup, "--topic", "pay", "--resume").stderr)
        self.assertIn("gains 1 version", node.command("restore", self.backup, "--overwrite"))
        self.assertEqual(add_avro_topic(node, "last", "y", "x"), 3)
        self.assertEqual([decoded(node, "pay"), decoded(node, "later")], [{"account": 1, "cents": 2}, {"x": 1, "y": 2}])

    def test_conflicting_schemas(self):
        """Property: an ID gets another schema only if the user deletes the registry, and no cache keeps the old one then."""
        add_avro_topic(self.node, "pay", "x", "y")
        self.node.command("backup", "--to", self.backup, "--no-sql")
        target = self.start_node(node_class=DefaultNode)
        add_avro_topic(target, "own", "y", "x")
        self.expect_rejected(target, "schema ID 1 stands for another schema.*nothing was changed", "--overwrite")
        self.assertIn("decoded incorrectly", target.run("restore", self.backup, "--topic", "pay", "--dry-run").stderr)
        target.query("CREATE SOURCE own WITH (topic = 'own', format = 'avro')")
        self.assertEqual((target.query("SELECT x FROM own"), decoded(target, "own")["x"]), (["2"], 2))
        for query in ("", "?permanent=true"):
            registry(target, "DELETE", "/subjects/own-value" + query)
        self.expect_rejected(target, "schema ID 1 was deleted permanently")
        target.command("topic", "delete", "_schemas")
        target.command("restore", self.backup)
        target.query("CREATE SOURCE pay WITH (topic = 'pay', format = 'avro')")
        self.assertEqual(target.query("SELECT x FROM pay"), ["1"])
        self.eventually(lambda: decoded(target, "pay")["x"], 1)

    def test_options_and_skipped_offsets(self):
        """Property: --config lets no schema or compacted record expire, and skip_offsets follows renumbered records."""
        node = self.node
        add_avro_topic(node, "pay", "x", "y")
        node.command("topic", "create", "keys", "--config", "cleanup.policy=compact")
        node.create_topic("events")
        node.produce_lines("events", ["bad", '{"n": 1}', '{"n": 2}', "bad", '{"n": 4}'])
        node.command("topic", "delete-records", "events", "--before", "2")
        node.query("CREATE SOURCE events (n int) WITH (topic = 'events', on_error = 'stop', skip_offsets = '0:0,0:3')")
        node.query("CREATE MATERIALIZED VIEW total AS SELECT sum(n) FROM events", "REFRESH MATERIALIZED VIEW total")
        node.command("backup", "--to", self.backup)
        target = self.start_node(node_class=DefaultNode)
        self.expect_rejected(target, 'topic "typo", which is not restored', "--config", "typo:retention.ms=1")
        done = target.run("restore", self.backup, "--config", "cleanup.policy=delete", "--config", "pay:retention.ms=-1")
        self.assertEqual(done.stderr, "")
        self.assertEqual(configs_of(target, "_schemas")["cleanup.policy"], "compact")
        retention = [configs_of(target, topic)["retention.ms"] for topic in ("keys", "pay", "events")]
        self.assertEqual(retention, ["-1", "-1", "604800000"])
        self.assertEqual(target.query("SELECT sum(n) FROM events"), ["6"])
        target.produce_lines("events", ['{"n": 8}'])
        self.eventually(lambda: target.psql("SELECT * FROM total").stdout.split(), ["14"])

    def test_gaps_stay_visible(self):
        """Property: a view stops if one partition lacks its next records, and the printed statement continues it exactly.
        Fails if it continues silently because the last partition is intact, or because the gap is in an added one."""
        node = self.node
        for topic, partitions, damaged, before in (("first", 2, 0, 15), ("added", 1, 1, 5)):
            node.create_topic(topic, partitions)
            produce(node, topic, [{"value": "{}"}] * 10, "--partition", "0")
            node.query(f"CREATE SOURCE {topic} (n int) WITH (topic = '{topic}')")
            view = f"MATERIALIZED VIEW of_{topic}"
            node.query(f"CREATE {view} AS SELECT count(*) FROM {topic}", f"REFRESH {view}", f"ALTER {view} PAUSE")
            if damaged == partitions:
                node.command("topic", "alter", topic, "--partitions", "2")
            produce(node, topic, [{"value": "{}"}] * 20, "--partition", str(damaged))
            node.command("topic", "delete-records", topic, "-p", str(damaged), "--before", str(before))
        node.command("backup", "--to", self.backup)
        target = self.start_node(node_class=DefaultNode)
        statements = re.findall(r'source "(\w+)"\n.*(RESUME FROM .*)', target.run("restore", self.backup).stderr)
        self.assertEqual(sorted(topic for topic, _ in statements), ["added", "first"])
        for topic, resume in statements:
            self.eventually(lambda topic=topic: bool(target.objects()[f"of_{topic}"].get("offsets")))
            self.assertIn("choose where to continue", target.psql(f"ALTER MATERIALIZED VIEW of_{topic} RESUME").stderr)
            target.query(f"ALTER MATERIALIZED VIEW of_{topic} {resume}")
            self.eventually(lambda topic=topic: target.psql(f"SELECT * FROM of_{topic}").stdout.split(), ["25"])

    def test_mirrored_topic(self):
        """Property: a restore that would replace a mirrored topic changes nothing. Fails if it deletes another first."""
        standby = self.start_node(node_class=DefaultNode)
        for node, topic in ((self.node, "orders"), (standby, "audit")):
            node.create_topic(topic)
            produce(node, topic, [{"value": "a"}])
        standby.command("mirror", "create", "primary", "--from", self.node.bootstrap)
        self.eventually(lambda: len(records_of(standby, "orders")), 1, ignoring=(Failure,))
        standby.command("backup", "--to", self.backup)
        self.expect_rejected(
            standby, '"orders", which is a read-only copy of mirror "primary"; nothing was changed', "--overwrite"
        )
        self.assertEqual(len(records_of(standby, "audit")), 1)
