"""A failback restores what the former primary `a` has removed, and reports what differs from the promoted standby `b`."""

import json
import re

from clients import wire
from mirrored import COMPACTED, FAST_CLEANUP, Mirror, MirrorTest, compact, table_of, wait
from support.secure_node import AuthenticatingNode

MONTH_MS = 30 * 86_400_000


def skipped_groups(mirror):
    return [one["name"] for one in mirror.status()["skipped"] if one["kind"] == "group"]


def append_each(client, topic, values):
    for value in values:
        client.append(topic, [value])


class FailbackTest(MirrorTest):
    def setUp(self):
        self.a = self.start_weir(*FAST_CLEANUP, node_class=AuthenticatingNode)
        self.b = self.start_weir("log.initial.task.delay.ms=86400000")

    def fail_over(self):
        forth = self.create_mirror(self.a, self.b)
        forth.wait_until_equal(*self.a.topics())
        forth.promote("--force")

    def fail_back(self, *options):
        return self.create_mirror(self.b, self.a, *options, name="back")

    def test_compaction_in_favor_of_truncated_records(self):
        """Fails if the overwritten keys are lost, or if the new copy lowers an offset to the log start."""
        a, b = self.a, self.b
        a.create_topic("table", *COMPACTED)
        append_each(a, "table", [(key, "common") for key in range(5)])
        self.fail_over()
        append_each(a, "table", [(key % 3, "tail") for key in range(6)])
        compact(a, "table", lambda: [record.offset for record in a.records("table")[:3]] == [3, 4, 8])
        a.commit("local", "table", 11)
        back = self.fail_back("--truncate")
        wait(lambda: (status := back.status())["state"] == "mirroring" and status["lag"] == 0)
        self.assertEqual(table_of(a, "table"), table_of(b, "table"))
        back.command("verify")
        self.assertEqual(a.committed("local", "table").offset, 5)

    def test_offsets_are_lowered(self):
        """Also if the truncated records are already deleted, partly or completely."""
        a, b, starts = self.a, self.b, {"kept": 0, "partly": 12, "deleted": 15}
        for topic in starts:
            a.create_topic(topic)
            append_each(a, topic, range(10))
        self.fail_over()
        for topic, start in starts.items():
            append_each(a, topic, ["tail"] * 5)
            append_each(b, topic, ["new"] * 8)
            a.commit("ahead", topic, 15, metadata="note", leader_epoch=0)
            a.commit("behind", topic, 7)
            a.delete_records(topic, start)
        back = self.fail_back("--truncate")
        a.server.restart()
        back.wait_until_equal(*starts)
        for topic in starts:
            self.assertEqual([a.committed(group, topic) for group in ("ahead", "behind")], [(10, "note", -1), (7, "", -1)], topic)
        b.commit("ahead", "kept", 17)
        wait(lambda: a.committed("ahead", "kept").offset, 17)

    def test_higher_log_start(self):
        """Records are restored unless they are past the source's retention. Then status and verify name them."""
        a, b = self.a, self.b
        for topic in ("deleted", "shortened", "expired"):
            a.create_topic(topic, "retention.ms=-1")
            a.append(topic, range(5), first_timestamp=wire.now_ms() - MONTH_MS)
            a.append(topic, range(5))
        self.fail_over()
        a.alter("shortened", "retention.ms=86400000")
        b.alter("expired", "retention.ms=86400000")
        a.alter("expired", "retention.ms=86400000")
        a.delete_records("deleted", 3)
        wait(lambda: [a.start("shortened"), a.start("expired")], [5, 5])
        back = self.fail_back()
        back.wait_until_equal("deleted", "shortened")
        back.wait_for_text("expired-0: only the source has offsets 0 to 4; they are not copied")
        self.assertIn("expired-0, offset 0: the records before offset 5 are missing", back.run("verify").stdout)
        self.assertIn("only the source has offsets 0 to 4", back.run("promote").stderr)
        self.assertEqual(a.start("expired"), 5)

    def test_groups_that_are_no_longer_copied(self):
        """One is used locally without a change on the source. The other is hidden. The status outlasts a restart."""
        a, b = self.a, self.b
        a.create_topic("events")
        a.append("events", range(5))
        for group in ("hidden", "used"):
            a.commit(group, "events", 1)
        config = b.server.work / "source.properties"
        config.write_text(
            a.server.command("user", "add", "mirror") + "security.protocol=SASL_PLAINTEXT\nsasl.mechanism=SCRAM-SHA-256\n"
        )
        for rule in ("all topic events", "describe group hidden", "describe group used"):
            a.server.command("acl", "allow", "mirror", *rule.split())
        address = re.search(r"SASL_PLAINTEXT://([\d.:]+)", str(a.server.overrides))[1]
        mirror = self.create_mirror(a, b, "--source-config", config, address=address)
        wait(lambda: [b.committed(group, "events").offset for group in ("hidden", "used")], [1, 1])
        for group in ("used", "local"):
            b.commit(group, "events", 2)
        wait(lambda: skipped_groups(mirror), ["used"])
        b.server.stop()
        a.server.command("acl", "remove", "mirror", "describe", "group", "hidden")
        b.server.start()
        wait(lambda: sorted(skipped_groups(mirror)), ["hidden", "used"])
        mirror.pause()
        a.append("events", range(7))
        wait(lambda: mirror.status()["lag"], 7)
        [log] = b.server.work.glob("data/**/__cluster_metadata-0/*.log")
        wait(lambda: b" -1 12\0" in log.read_bytes() and b"name=hidden" in log.read_bytes(), what="the stored status")
        a.server.stop()
        b.server.restart()
        wait(lambda: mirror.status()["lag"], 7)
        promotion = mirror.run("promote", "--force")
        self.assertIn("last known lag: events-0 (7)", promotion.stderr)
        self.assertEqual(promotion.returncode, 0, promotion.stderr)
        self.assertIn("group hidden was not copied: the source user lacks the permission Describe", promotion.stderr)
        self.assertNotIn("group local", promotion.stderr)

    def test_wrong_direction_and_deleted_topic(self):
        a, b = self.a, self.b
        for topic in ("_schemas", "dropped"):
            a.create_topic(topic)
        forth, wrong = self.create_mirror(a, b), Mirror(b, a, "wrong")
        before = a.describe("_schemas")["TopicId"]
        self.assertIn("promote it on the source first", wrong.run("create", "--from", b.server.bootstrap).stderr)
        self.assertEqual(a.describe("_schemas")["TopicId"], before)
        wrong.command("delete")
        forth.promote("--force")
        b.delete_topic("dropped")
        self.assertIn("only this cluster has dropped", Mirror(b, a, "back").command("create", "--from", b.server.bootstrap))


class FailbackAclTest(MirrorTest):
    def setUp(self):
        self.a, self.b = (self.start_weir(node_class=AuthenticatingNode) for _ in range(2))
        self.a.create_topic("events")

    def grant(self, client, *users):
        for user in users:
            client.server.command("acl", "allow", user, "read", "topic", "events")

    def revoke(self, client, user):
        client.server.command("acl", "remove", user, "--all")

    def acls(self, client):
        acls = map(json.loads, client.server.command("acl", "list", "--json").splitlines())
        return {f"{one['permission']} {one['principal'].removeprefix('User:')}" for one in acls}

    def test_revocations_follow_without_an_option(self):
        """Fails if a permission or a role that the standby has revoked returns, or if a new permission is copied unasked."""
        a, b = self.a, self.b
        self.grant(a, "kept", "revoked", "later")
        a.server.command("acl", "allow", "member", "describe", "group", "__weir_role.finance")
        a.server.command("acl", "allow", "local", "read", "topic", "other")
        forth = self.create_mirror(a, b, "--acls", "--topics", "events")
        wait(lambda: len(self.acls(b)), 4)
        forth.promote("--force")
        for user in ("revoked", "member"):
            self.revoke(b, user)
        self.grant(b, "new")
        b.server.command("acl", "deny", "banned", "read", "topic", "events")
        self.create_mirror(b, a, name="back")
        wait(lambda: self.acls(a), {"allow kept", "allow later", "allow local", "deny banned"})
        self.revoke(b, "later")
        wait(lambda: self.acls(a), {"allow kept", "allow local", "deny banned"})

    def test_separate_acls_need_a_choice(self):
        """Fails if a permission that only the former primary has is kept or removed on a guess."""
        a, b = self.a, self.b
        self.grant(a, "both", "doubtful")
        self.grant(b, "both")
        forth = self.create_mirror(a, b)
        forth.wait_until_equal("events")
        forth.promote("--force")
        Mirror(b, a, "back").fails("User:doubtful on events", "create", "--from", b.server.bootstrap)
        self.create_mirror(b, a, "--keep-local-acls", name="back")
        self.revoke(b, "both")
        wait(lambda: self.acls(a), {"allow doubtful"})
