"""A node with users, a role and a table, for the tests of privileges."""

import subprocess

from broker.compat import identity
from support.node import NodeTest, temporary_directory
from support.secure_node import AuthenticatingNode
from support.server import PSQL
from support.waiting import WAIT_SECONDS, Failure


class SecuredTest(NodeTest):
    def setUp(self):
        self.keys = self.enterContext(temporary_directory()) + "/keys.json"
        identity.make_keys(self.keys)
        self.node = self.new_node(node_class=AuthenticatingNode)
        self.node.overrides += [
            "sasl.enabled.mechanisms=SCRAM-SHA-256,OAUTHBEARER",
            f"sasl.oauthbearer.jwks.endpoint.url=file:{self.keys}",
            *identity.EXPECTED_CLAIMS,
            "weir.oauthbearer.groups.claim=teams",
        ]
        self.node.start()
        (self.node.work / "password").write_text("secret")
        for user in ("alice", "bob"):
            self.node.command("user", "add", user, "--password-file", self.node.work / "password")
        self.eventually(lambda: self.query_as("bob", "SELECT 1"), ["1"])
        self.node.query(
            "CREATE TABLE orders (id int PRIMARY KEY, amount int) WITH (topic = 'orders-v1')",
            "INSERT INTO orders VALUES (1, 10)",
            "CREATE SCHEMA billing; CREATE ROLE finance; GRANT ALL ON SCHEMA billing TO finance;"
            'GRANT SELECT ON orders TO finance; GRANT finance TO alice, GROUP "finance-team"',
        )

    def query_as(self, user, *statements):
        return self.psql_as(user, *statements).stdout.splitlines()

    def psql_as(self, user, *statements):
        """carol logs in with a token."""
        login = f"user={user} password=secret"
        if user == "carol":
            login = f"user=token password={identity.make_token(self.keys, user, teams=['finance-team'])}"
        address = f"host=127.0.0.1 port={self.node.port + 3} dbname=weir {login}"
        options = [word for statement in statements for word in ("-c", statement)]
        command = [PSQL, "-XAtq", "-v", "ON_ERROR_STOP=1", address, *options]
        done = subprocess.run(command, capture_output=True, text=True, timeout=WAIT_SECONDS)
        if done.returncode != 0:
            raise Failure(done.stderr)
        return done

    def assert_rejected(self, message, user, *statements):
        with self.assertRaisesRegex(Failure, message):
            self.query_as(user, *statements) if user else self.node.query(*statements)

    def is_paused(self, view):
        return self.node.query(f"SHOW CREATE MATERIALIZED VIEW {view}")[0].startswith("-- paused")
