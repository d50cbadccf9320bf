"""The users of a standby are created by hand, under the names of the primary's. A removed user must stay removed on both."""

import subprocess

from mirrored import MirrorTest, sql_topics, wait
from support.secure_node import AuthenticatingNode
from support.server import PSQL
from support.waiting import WAIT_SECONDS, Failure


def add_user(node, name, password, *options):
    (node.work / "password").write_text(password)
    node.command("user", "add", name, "--password-file", node.work / "password", *options)
    wait(lambda: query_as(node, name, password, "SELECT 1"), "1")


def query_as(node, user, password, statement):
    """The rows, or the error."""
    address = f"host=127.0.0.1 port={node.port + 3} dbname=weir user={user} password={password}"
    done = subprocess.run([PSQL, "-XAtq", address, "-c", statement], capture_output=True, text=True, timeout=WAIT_SECONDS)
    return done.stdout.strip() if done.returncode == 0 else done.stderr


class UsersTest(MirrorTest):
    def setUp(self):
        self.a, self.b = (self.start_weir(node_class=AuthenticatingNode) for _ in range(2))
        self.primary, self.standby = self.a.server, self.b.server

    def test_a_name_that_has_a_new_user(self):
        """Fails if a password of a removed user gets the next user's permissions, on the standby or after a failback."""
        primary, standby = self.primary, self.standby
        self.a.create_topic("payroll")
        for name in ("ann", "bob", "eve"):
            add_user(primary, name, "old", "--write", "payroll")
        mirror = self.create_mirror(self.a, self.b, "--acls")
        wait(lambda: "eve" in standby.command("acl", "list"))
        for name in ("ann", "bob", "eve"):
            add_user(standby, name, "old")
        wait(lambda: [one for one in mirror.status()["skipped"] if one["kind"] == "user"], [])

        standby.command("user", "remove", "eve")
        primary.command("user", "remove", "ann")
        add_user(primary, "ann", "new", "--read", "payroll")
        mirror.wait_for_text("User:ann", "may not be the source's")
        self.assertNotIn("payroll", standby.command("acl", "list", "ann"))
        wait(lambda: "payroll" in standby.command("acl", "list", "eve"))
        self.assertRaisesRegex(Failure, "would inherit", standby.command, "user", "add", "eve")
        standby.command("user", "remove", "ann")
        add_user(standby, "ann", "new")
        wait(lambda: standby.command("acl", "list", "ann"), primary.command("acl", "list", "ann"))

        mirror.promote()
        standby.command("user", "remove", "bob")
        add_user(standby, "bob", "new", "--read", "payroll")
        back = self.create_mirror(self.b, self.a, "--acls", "--truncate", name="back")
        back.wait_for_text("User:bob", "may not be the source's")
        self.assertNotIn("payroll", primary.command("acl", "list", "bob"))
        self.assertIn("payroll", primary.command("acl", "list", "ann"))

    def test_users_that_the_former_primary_has_removed(self):
        """Fails if their passwords get permissions on the standby when it mirrors the primary again."""
        primary, standby = self.primary, self.standby
        self.a.create_topic("payroll")
        for name in ("ann", "bob"):
            add_user(primary, name, "old", "--write", "payroll")
            add_user(standby, name, "old")
        self.create_mirror(self.a, self.b, "--acls").promote()
        for name in ("ann", "bob"):
            primary.command("user", "remove", name)
        add_user(primary, "ann", "new", "--write", "other")
        self.create_mirror(self.b, self.a, "--acls", "--truncate", name="back").promote()
        self.assertIn("other", primary.command("acl", "list", "ann"))
        again = self.create_mirror(self.a, self.b, "--acls", "--truncate", name="again")
        again.wait_for_text("User:ann", "User:bob", "may not be the source's")
        wait(lambda: [topic for topic in ("payroll", "other") if topic in standby.command("acl", "list")], [])

    def test_objects_of_a_removed_user(self):
        """Fails if the step that gives a standby's users their objects also revives those of an earlier user of the name."""
        primary, standby = self.primary, self.standby
        primary.query("CREATE SCHEMA b", "CREATE TABLE b.t (n int)")
        for version in ("old", "new"):
            if version == "new":
                primary.command("user", "remove", "bob")
            add_user(primary, "bob", version)
            primary.query("GRANT ALL ON SCHEMA b TO bob")
            self.assertEqual(query_as(primary, "bob", version, f"CREATE MATERIALIZED VIEW b.{version} AS SELECT n FROM b.t"), "")
        primary.command("config", "set", "broker", "", "weir.sql.state=topics")
        wait(lambda: len(sql_topics(self.a)) >= 3)
        add_user(standby, "bob", "first")
        mirror = self.create_mirror(self.a, self.b, "--acls", "--sql")
        primary.command("config", "set", "broker", "", "weir.sql.hold=true")
        mirror.promote()
        standby.command("user", "remove", "bob")
        add_user(standby, "bob", "new")
        standby.query("GRANT ALL ON SCHEMA b TO bob")
        wait(lambda: standby.query("REASSIGN OWNED BY bob TO bob"), [])
        standby.query("INSERT INTO b.t VALUES (1)")
        wait(lambda: standby.query("SELECT n FROM b.new"), ["1"])
        self.assertRaisesRegex(Failure, '"b.old" belongs to another user', standby.query, "REASSIGN OWNED BY bob TO bob")
        wait(lambda: standby.query("SHOW CREATE MATERIALIZED VIEW b.old")[0].startswith("-- paused"))
        self.assertEqual(standby.query("SELECT n FROM b.old"), [])
