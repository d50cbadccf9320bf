"""Kafka hides what a user may not see. A mirror must report a missing permission, remove nothing, and recover."""

from apache import KafkaTest, write_properties
from mirrored import log_of, wait
from support.secure_node import AuthenticatingNode

# Each ACL of the source user, and the text in the status while it is missing.
PERMISSIONS = {
    "read topic *": "permission Read",
    "describe-configs topic *": "permission DescribeConfigs",
    "describe group *": "permission Describe on the group",
    "describe cluster": "permission Describe on the cluster",
}


class PermissionsTest(KafkaTest):
    def test_each_permission_is_revoked(self):
        source, target = self.start_kafka(is_secured=True), self.start_weir(node_class=AuthenticatingNode)
        kafka, node = source.server, target.server
        for rule in PERMISSIONS:
            kafka.command("acl", "allow", "mirror", *rule.split())
        kafka.command("acl", "allow", "alice", "read", "topic", "events")
        node.command("acl", "allow", "bob", "read", "topic", "events")
        file = write_properties(node.work / "source.properties", kafka.add_user("mirror", "mirror-secret"))
        source.create_topic("events")
        mirror = self.create_mirror(source, target, "--source-config", file, "--acls", address=kafka.secure_bootstrap)

        def state(client):
            has_acl = "alice" in client.server.command("acl", "list")
            return (
                log_of(client, "events"),
                client.committed("readers", "events"),
                client.config("events")["retention.ms"],
                has_acl,
            )

        def change_everything():
            end = source.append("events", ["record"]) + 1
            source.commit("readers", "events", end)
            source.alter("events", f"retention.ms={10**9 + end}")
            wait(lambda: source.config("events")["retention.ms"], str(10**9 + end))
            return wait(lambda: state(target), state(source))

        for rule, text in PERMISSIONS.items():
            before = change_everything()
            wait(lambda: "permission" not in mirror.log_tail(), what="a status without missing permissions")
            kafka.command("acl", "remove", "mirror", *rule.split())
            mirror.wait_for_text(text)
            self.assertEqual(state(target), before)
            kafka.command("acl", "allow", "mirror", *rule.split())
        change_everything()

        wait(lambda: ("user", "User:alice") in [(one["kind"], one["name"]) for one in mirror.status()["skipped"]])
        kafka.command("acl", "remove", "alice", "read", "topic", "events")
        wait(lambda: "alice" not in node.command("acl", "list"))
        self.assertIn("bob", node.command("acl", "list"))
        self.assertEqual(source.topics(), ["events"])
        node.stop()
        for path in [node.log_path, *node.work.glob("data/**/*.log")]:
            self.assertFalse(b"mirror-secret" in path.read_bytes(), path)

    def test_backups_carry_acls_in_both_directions(self):
        """Fails if a backup of Kafka fails for its passwords, or if Kafka gets a credential that it cannot import."""
        kafka, node = self.start_kafka(is_secured=True).server, self.start_weir(node_class=AuthenticatingNode).server
        kafka.command("user", "add", "alice", "--read", "events")
        wait(lambda: "alice" in kafka.command("user", "list"))
        kafka.command("backup", "--to", node.work / "of-kafka")
        self.assertRegex(node.run("restore", node.work / "of-kafka").stderr, "users are not restored.*alice")
        wait(lambda: node.command("acl", "list"), kafka.command("acl", "list"))

        node.command("user", "add", "alice")
        node.command("backup", "--to", node.work / "of-weir")
        kafka.command("user", "remove", "alice")
        wait(lambda: "alice" not in kafka.command("acl", "list") + kafka.command("user", "list"))
        kafka.command("restore", node.work / "of-weir")
        wait(lambda: kafka.command("acl", "list"), node.command("acl", "list"))
        self.assertNotIn("alice", kafka.command("user", "list"))
