"""weir backup and weir restore with users, roles, ACLs and quotas."""

import json
import re
import subprocess
from pathlib import Path

from support.node import NodeTest, temporary_directory
from support.secure_node import AuthenticatingNode
from support.server import PSQL
from support.waiting import WAIT_SECONDS, Failure


def query_as(node, user, password, *statements):
    address = f"host=127.0.0.1 port={node.port + 3} dbname=weir user={user} password={password}"
    options = [word for statement in statements for word in ("-c", statement)]
    command = [PSQL, "-XAtq", "-v", "ON_ERROR_STOP=1", address, *options]
    done = subprocess.run(command, capture_output=True, text=True, timeout=WAIT_SECONDS)
    if done.returncode != 0:
        raise Failure(done.stderr)
    return done.stdout.splitlines()


def access_of(node):
    return [node.command(subject, "list") for subject in ("user", "acl", "quota")]


class BackupUsers(NodeTest):
    def setUp(self):
        self.directory = Path(self.enterContext(temporary_directory()))
        self.backup = self.directory / "backup"

    def start(self, *overrides):
        node = self.new_node(node_class=AuthenticatingNode)
        node.overrides += overrides
        node.start()
        return node

    def add_user(self, node, user, password, *options):
        """Returns the options with which a command logs in as that user."""
        (self.directory / "password").write_text(password)
        text = node.command("user", "add", user, "--password-file", self.directory / "password", *options)
        self.eventually(lambda: query_as(node, user, password, "SELECT 1"), ["1"])
        (node.work / user).write_text(text + "security.protocol=SASL_PLAINTEXT\nsasl.mechanism=SCRAM-SHA-256\n")
        return ["-b", re.search(r"SASL_PLAINTEXT://([\d.:]+)", str(node.overrides))[1], "--command-config", node.work / user]

    def test_a_new_cluster_gets_everything(self):
        """Fails if a password, a role, a denial, a quota or the owner of a view is lost, or the administrator's is replaced."""
        admins = "super.users=User:ANONYMOUS;User:admin"
        node, target = self.start(admins), self.start(admins)
        self.add_user(node, "admin", "old")
        self.add_user(node, "ann", "secret", "--read", "hidden")
        node.query("CREATE TABLE t (n int)", "INSERT INTO t VALUES (1)", "CREATE ROLE team", "GRANT ALL ON t TO team")
        node.query("GRANT team TO ann")
        node.command("acl", "allow", "ann", "all", "topic", "total")
        node.command("acl", "deny", "ann", "read", "topic", "hidden")
        node.command("quota", "set", "--user", "ann", "--produce", "1m")
        query_as(node, "ann", "secret", "CREATE MATERIALIZED VIEW total AS SELECT sum(n) FROM t")
        self.eventually(lambda: node.query("SELECT * FROM total"), ["1"])
        node.command("backup", "--to", self.backup)
        self.assertEqual((self.backup / "access.json").stat().st_mode & 0o077, 0)

        self.add_user(target, "admin", "new")
        (warning,) = json.loads(target.command("restore", self.backup, "--json"))["warnings"]
        self.assertRegex(warning, "keep their passwords: admin$")
        self.eventually(lambda: access_of(target), access_of(node))
        query_as(target, "admin", "new", "INSERT INTO t VALUES (2)")
        self.eventually(lambda: query_as(target, "ann", "secret", "SELECT * FROM total"), ["3"])

    def test_nothing_is_widened_on_a_guess(self):
        """Fails if a restore brings back a removed user, or gives saved permissions to another user of the same name."""
        node, other = self.start(), self.start()
        node.create_topic("t")
        self.add_user(node, "ann", "secret", "--read", "t")
        node.command("backup", "--to", self.backup, "--no-sql")
        node.command("user", "remove", "ann")
        self.add_user(other, "ann", "another")
        for target, reason in (node, "is the original"), (other, "would gain permissions: ann"):
            before = access_of(target)
            self.assertRaisesRegex(Failure, reason, target.command, "restore", self.backup, "--overwrite")
            target.command("restore", self.backup, "--resume", "--no-users")
            self.assertEqual(access_of(target), before)
        node.command("restore", self.backup, "--resume", "--merge-users")
        self.eventually(lambda: query_as(node, "ann", "secret", "SELECT count(*) FROM topics.t"), ["0"])

    def test_an_incomplete_backup_fails(self):
        """Fails if a backup exits with 0 without what its user may not read, or if Describe suffices to read credentials."""
        node = self.start()
        login = self.add_user(node, "ann", "secret")
        node.command("acl", "allow", "ann", "describe,describe-configs,alter", "cluster")

        def run(*words):
            return subprocess.run([node.weir, *words], capture_output=True, text=True, env=node.environment, timeout=WAIT_SECONDS)

        for flags, missing in ([], "SQL objects"), (["--no-sql"], "credentials"):
            done = run("backup", "--to", self.directory / missing, *flags, *login)
            self.assertEqual((done.returncode, missing in done.stderr), (1, True), done.stderr)
            self.assertNotIn("stored_key", (self.directory / missing / "access.json").read_text())
            self.assertEqual(run("backup", "--verify", self.directory / missing).returncode, 1)
        self.assertEqual(run("backup", "--to", self.backup, "--no-sql", "--no-users", *login).returncode, 0)
