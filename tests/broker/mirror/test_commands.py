"""What users see of a mirror: its status in every place, verify, views, and the schema registry."""

import json
import urllib.request

from clients import Producer
from mirrored import Mirror, MirrorTest, register, registry, run_weir, wait, wait_until_writable, write_every_kind


class CommandsTest(MirrorTest):
    def setUp(self):
        super().setUp()
        self.source, self.target = self.start_weir(), self.start_weir()
        self.mirror = Mirror(self.source, self.target)

    def fails(self, code, text, *words):
        done = self.mirror.run(*words)
        self.assertEqual(done.returncode, code, done)
        self.assertIn(text, done.stdout + done.stderr)

    def test_status_views_and_registry(self):
        """Property: every interface shows the mirror; views and the registry use its topics before and after the promotion."""
        source, target, mirror, node = self.source, self.target, self.mirror, self.target.server
        for client, topic in (source, "numbers"), (source, "kinds"), (source, "taken"), (target, "taken"), (target, "_schemas"):
            client.create_topic(topic)
        write_every_kind(source, "kinds")
        source.append("numbers", ['{"n":1}', '{"n":2}'])
        register(source, "a", "int")
        self.assertEqual(registry(target, "/subjects"), [])
        mirror.create().wait_until_equal("numbers", "kinds", "_schemas")
        self.assertIn("no differences", mirror.command("verify"))
        self.assertEqual(register(target, "a", "int")["id"], 1)
        self.assertEqual(register(target, "b", "long")["error_code"], 42205)

        node.query(
            "CREATE SOURCE numbers (n int) WITH (topic = 'numbers')",
            "CREATE MATERIALIZED VIEW total AS SELECT sum(n) FROM numbers",
        )
        for query, row in {
            "* FROM total": "3",
            "mirror, state, lag_records FROM weir.mirrors": "old|error|0",
            "end_offset, source_end_offset FROM weir.mirror_partitions WHERE topic = 'numbers'": "2|2",
            "name FROM weir.mirror_skipped WHERE needs_attention": "taken",
        }.items():
            wait(lambda query=query: node.query(f"SELECT {query}"), [row])
        self.assertIn("does not copy topic taken", run_weir(target, "doctor").stdout)
        self.assertIn("mirror old: mirroring, lag 0", run_weir(target, "topic", "describe", "numbers").stdout)
        with urllib.request.urlopen(f"{node.url}/api/health") as response:
            self.assertEqual([one["name"] for one in json.load(response)["mirrors"]], ["old"])

        self.assertEqual(json.loads(mirror.command("promote", "--json"))["topics"], ["_schemas", "kinds", "numbers"])
        wait_until_writable(target, "numbers")
        target.append("numbers", ['{"n":4}'])
        wait(lambda: node.query("SELECT * FROM total"), ["7"])
        self.assertEqual(register(target, "b", "long")["id"], 2)
        self.assertNotIn("mirror", run_weir(target, "topic", "describe", "numbers").stdout)
        self.fails(1, "no topics to verify", "verify")

    def test_registry_import(self):
        """Property: --registry follows IDs, deletions and levels, is the only writer, and a conflict creates no mirror."""
        source, target = self.source, self.target
        options = ("--registry", f"{source.server.url}/registry")
        register(source, "a%2F%C3%A4", "int")
        register(source, "b", "long")
        register(target, "local", "string")
        self.fails(1, "schema ID 1 stands for another", "create", "--from", source.server.bootstrap, *options)
        self.fails(1, "old", "status")
        target.delete_topic("_schemas")
        self.mirror.create(*options)
        wait(lambda: registry(target, "/subjects"), ["a/ä", "b"])
        self.assertEqual(register(target, "local", "string")["error_code"], 42205)
        register(source, "c", "float")
        wait(lambda: registry(target, "/subjects"), ["a/ä", "b", "c"])
        registry(source, "/subjects/b", method="DELETE")
        registry(source, "/config", {"compatibility": "FULL"}, "PUT")
        self.mirror.command("promote")
        for path in "/schemas", "/schemas?deleted=true", "/config":
            self.assertEqual(registry(target, path), registry(source, path))
        self.assertEqual(register(target, "d", "double")["id"], 4)

    def test_verify_finds_differences(self):
        """Property: verify accepts compaction, and reports a changed or missing record, also in a compacted topic."""
        source, mirror = self.source, self.mirror
        topics = {"changed": "delete", "compacted": "compact", "lost": "compact", "missing": "delete"}
        for topic, policy in topics.items():
            source.create_topic(topic, f"cleanup.policy={policy}")
            for key in "a", "b", "c" if topic == "lost" else "b":
                source.append(topic, [(key, "value")])
        mirror.create().wait_until_equal(*topics)
        mirror.command("pause")
        batches = {topic: [bytes(batch.data) for batch in source.batches(topic)] for topic in topics}
        source.server.stop()
        for topic, (first, second, third) in batches.items():
            (segment,) = source.server.work.rglob(f"{topic}-0/*.log")
            segment.write_bytes(first + (second[:8] + first[8:] if topic == "changed" else b"") + third)
        source.server.start()
        done = mirror.run("verify", "--json")
        found = [(one["topic"], one["offset"]) for one in json.loads(done.stdout)["differences"]]
        self.assertEqual((done.returncode, found), (1, [("changed", 1), ("lost", 1), ("missing", 1)]))

    def test_truncation_saves_records(self):
        """Property: nothing is truncated without a backup, which has even the records behind an open transaction."""
        source, target = self.source, self.target
        source.create_topic("t", partitions=2)
        for partition in 0, 1:
            source.append("t", ["common"], partition)
        self.mirror.create().wait_until_equal("t")
        self.mirror.command("delete", "--force")
        Producer(source, "open").append("t", ["uncommitted"])
        source.append("t", ["behind"])
        self.mirror = Mirror(target, source, "back")
        create = ("create", "--from", target.server.bootstrap)
        self.fails(1, "t-0 (offsets 1 to 2)", *create)
        self.fails(1, "nothing was truncated", *create, "--truncate", "--backup-dir", source.server.work)
        saved = source.server.work / "saved"
        self.mirror.create("--truncate", "--backup-dir", saved).wait_until_equal("t")
        other = self.start_weir()
        self.assertEqual(run_weir(other, "restore", saved).returncode, 0)
        self.assertEqual([other.values("t", 0), other.values("t", 1)], [["uncommitted", "behind"], []])
