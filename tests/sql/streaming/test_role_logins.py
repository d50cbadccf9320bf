"""Roles give the same permissions to Kafka, SQL and HTTP clients, whether they log in with a password or with a token."""

import base64
import http.client
import json
import subprocess
import sys
import unittest
import urllib.error
import urllib.request

from broker.compat import identity
from support.node import NodeTest, temporary_directory
from support.secure_node import AuthenticatingNode
from support.server import PSQL, ROOT
from support.waiting import WAIT_SECONDS, Failure

sys.path.append(str(ROOT / "tests/broker/compat"))

import harness
import wire

TOPIC, GROUP, TRANSACTIONAL_ID, USER = 2, 3, 5, 7
LITERAL, PREFIXED = 3, 4
ALL, READ, WRITE, DESCRIBE = 2, 3, 4, 8
DENY, ALLOW = 2, 3
TOPIC_DENIED, CLUSTER_DENIED, INVALID_PRINCIPAL_TYPE = 29, 31, 67
TOPICS = ("billing.bills", "billing.salaries", "orders")
PASSWORD = "secret"
TOKEN_SECONDS = 5
# Everybody may read billing.salaries, but the role denies it.
OF_MEMBERS, OF_OTHERS = {"billing.bills"}, {"billing.salaries"}


def acl(principal, operation, kind, name, pattern=LITERAL, permission=ALLOW, host="*"):
    resource = {"ResourceType": kind, "ResourceName": name, "ResourcePatternType": pattern}
    return resource | {"Principal": principal, "Host": host, "Operation": operation, "PermissionType": permission}


def membership(principal, role="finance", **changes):
    return acl(principal, DESCRIBE, GROUP, f"__weir_role.{role}") | changes


class Login:
    """A user with a password, or the bearer of a token. It reports the topics that each protocol lets it use."""

    def __init__(self, test, user, secret):
        self.test, self.node, self.user, self.secret = test, test.node, user, secret
        self.authorization = "Basic " + base64.b64encode(f"{user}:{secret}".encode()).decode()
        if user == "token":
            self.authorization = f"Bearer {secret}"

    def authenticate(self, connection):
        is_token = self.user == "token"
        connection.call("SaslHandshake", 1, {"Mechanism": "OAUTHBEARER" if is_token else "PLAIN"})
        message = f"n,,\1auth=Bearer {self.secret}\1\1" if is_token else f"\0{self.user}\0{self.secret}"
        response = connection.call("SaslAuthenticate", 2, {"AuthBytes": message.encode()})
        return response["ErrorCode"] == 0 and not response["AuthBytes"]

    def kafka(self):
        connection = self.test.connect(self.test.sasl_port)
        self.test.assertTrue(self.authenticate(connection))
        return connection

    def psql(self):
        address = f"host=127.0.0.1 port={self.node.port + 3} dbname=weir user={self.user} password={self.secret}"
        pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE, "stderr": subprocess.STDOUT}
        return self.test.enterContext(subprocess.Popen([PSQL, "-XAtq", address], text=True, **pipes))

    def http(self, path, body=None):
        headers = {"Authorization": self.authorization, "Content-Type": "application/json"}
        request = urllib.request.Request(self.node.url + path, body and json.dumps(body).encode(), headers)
        try:
            with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request, timeout=WAIT_SECONDS) as response:
                return response.status, json.load(response)
        except urllib.error.HTTPError as error:
            with error:
                return error.code, json.load(error)

    def session(self):
        """The same user with a session token, which contains a ticket."""
        status, body = self.http("/api/login", {"user": self.user, "password": self.secret})
        self.test.assertEqual(status, 200, body)
        return Login(self.test, "token", body["token"])

    def reads_by_http(self):
        return {topic for topic in TOPICS if self.http(f"/api/topics/{topic}/records?limit=1")[0] == 200}

    def writes_by_http(self):
        return {topic for topic in TOPICS if self.http(f"/topics/{topic}", {"n": 1})[0] == 200}


def reads_by_kafka(connection):
    topics = [{"Topic": topic, "Partitions": [{"Partition": 0, "PartitionMaxBytes": 1000}]} for topic in TOPICS]
    responses = connection.call("Fetch", 11, {"Topics": topics})["Responses"]
    return {one["Topic"] for one in responses if one["Partitions"][0]["ErrorCode"] != TOPIC_DENIED}


def writes_by_kafka(connection):
    partitions = [{"Index": 0, "Records": wire.batch([wire.record(value=b"{}")])}]
    topics = [{"Name": topic, "PartitionData": partitions} for topic in TOPICS]
    responses = connection.call("Produce", 8, {"Acks": 1, "TimeoutMs": WAIT_SECONDS * 1000, "TopicData": topics})["Responses"]
    return {one["Name"] for one in responses if one["PartitionResponses"][0]["ErrorCode"] != TOPIC_DENIED}


def reads_by_sql(psql):
    psql.stdin.write("".join(f"""SELECT '{topic}', count(*) FROM topics."{topic}";\n""" for topic in TOPICS) + "\\echo end\n")
    psql.stdin.flush()
    lines = []
    for line in psql.stdout:
        if line == "end\n":
            return {one.split("|")[0] for one in lines} & set(TOPICS)
        lines.append(line)
    raise AssertionError("".join(lines))


class RoleLogins(NodeTest):
    def start(self, *overrides):
        self.keys = self.enterContext(temporary_directory()) + "/keys.json"
        identity.make_keys(self.keys)
        self.node = self.new_node(node_class=AuthenticatingNode)
        self.sasl_port = int(self.node.overrides[1].rpartition(":")[2])
        self.node.overrides += [
            "sasl.enabled.mechanisms=PLAIN,SCRAM-SHA-256,OAUTHBEARER",
            f"sasl.oauthbearer.jwks.endpoint.url=file:{self.keys}",
            *identity.EXPECTED_CLAIMS,
            "delegation.token.secret.key=of the cluster",
            *overrides,
        ]
        self.node.start()
        self.definitions = harness.definitions()
        self.admin = self.connect(self.node.port)
        topics = [{"Name": topic, "NumPartitions": 1, "ReplicationFactor": 1} for topic in TOPICS]
        self.admin.call("CreateTopics", 4, {"Topics": topics, "TimeoutMs": WAIT_SECONDS * 1000})
        for topic in TOPICS:  # HTTP needs only Describe to report that a topic is empty
            self.node.produce_lines(topic, ["{}"])
        self.create_acls(
            membership("Role:finance"),
            membership("User:alice"),
            membership("Group:finance-team"),
            acl("Role:finance", ALL, TOPIC, "billing.", PREFIXED),
            acl("Role:finance", READ, TOPIC, "billing.salaries", permission=DENY),
            acl("User:*", READ, TOPIC, "billing.salaries"),
        )

    def connect(self, port):
        return self.enterContext(wire.Connection(self.definitions, "127.0.0.1", port))

    def create_acls(self, *acls):
        def listed():
            filters = {"ResourceTypeFilter": 1, "PatternTypeFilter": 1, "Operation": 1, "PermissionType": 1}
            names = dict.fromkeys(("ResourceNameFilter", "PrincipalFilter", "HostFilter"))
            return sum(len(one["Acls"]) for one in self.admin.call("DescribeAcls", 1, filters | names)["Resources"])

        expected = listed() + len(acls)
        self.admin.call("CreateAcls", 1, {"Creations": list(acls)})
        self.eventually(listed, expected)

    def with_password(self, user):
        (self.node.work / "password").write_text(PASSWORD)
        self.node.command("user", "add", user, "--password-file", self.node.work / "password")
        login = Login(self, user, PASSWORD)
        self.eventually(lambda: login.http("/api/login")[0], 200)
        return login

    def with_token(self, user, groups):
        return Login(self, "token", identity.make_token(self.keys, user, teams=groups))

    def assert_permissions(self, login, is_member):
        kafka = login.kafka()
        reads = [reads_by_kafka(kafka), reads_by_sql(login.psql()), login.reads_by_http(), login.session().reads_by_http()]
        self.assertEqual(reads, [OF_MEMBERS if is_member else OF_OTHERS] * 4)
        self.assertEqual([writes_by_kafka(kafka), login.writes_by_http()], [set(TOPICS[:2]) if is_member else set()] * 2)

    def test_permission_matrix(self):
        """Fails if a protocol ignores a role, its denial or a group, or if logins of one user share their cached permissions."""
        self.start("weir.oauthbearer.groups.claim=teams")
        self.assert_permissions(self.with_password("alice"), True)
        self.assert_permissions(self.with_password("bob"), False)
        unmapped = [f"group {i:0100}" for i in range(30)]  # too many for a ticket
        for groups, is_member in ((["finance-team", *unmapped], True), (["sales"], False), ("finance-team", True), (None, False)):
            with self.subTest(groups=groups):
                self.assert_permissions(self.with_token("carol", groups), is_member)

        # Without a transactional ID, InitProducerId needs Write on any topic.
        member, other = (self.with_token("carol", ["finance-team"]), self.with_token("carol", []))
        kafka = member.kafka()
        request = {"TransactionalId": None}
        self.eventually(lambda: kafka.call("InitProducerId", 1, request)["ErrorCode"], 0)
        self.assertEqual(other.kafka().call("InitProducerId", 1, request)["ErrorCode"], CLUSTER_DENIED)
        request = {"Topics": [{"Name": TOPICS[0]}], "IncludeTopicAuthorizedOperations": True}
        self.assertTrue(kafka.call("Metadata", 9, request)["Topics"][0]["TopicAuthorizedOperations"] & 1 << WRITE)

        self.assertTrue(other.authenticate(kafka))
        self.assertEqual(reads_by_kafka(kafka), OF_OTHERS)

        user, until, _groups, proof, key = member.session().secret.split(".")
        self.assertEqual(Login(self, "token", f"{user}.{until}.{proof}.{key}").http("/api/login")[0], 401)
        for groups in ([1], {"finance-team": True}, ["a\nfinance-team"], ["x" * 513], list(map(str, range(501)))):
            self.assertEqual(self.with_token("carol", groups).http("/api/login")[0], 401, groups)

    def test_other_acls_confer_nothing(self):
        """Fails if any but the exact ACL makes a member, roles nest, a client becomes a role, or groups are on by default."""
        self.start()
        self.create_acls(
            membership("User:*"),
            membership("Group:*"),
            membership("User:bob", ResourceName="*"),
            membership("User:bob", ResourcePatternType=PREFIXED),
            membership("User:bob", ResourceType=TRANSACTIONAL_ID),
            membership("User:bob", Operation=ALL),
            membership("User:bob", Operation=READ),
            membership("User:bob", Host="127.0.0.1"),
            membership("User:bob", PermissionType=DENY),
            membership("Group:bob"),
            membership("Role:inner", "inner"),
            membership("User:bob", "inner"),
            membership("Role:inner"),
            membership("User:bob", "missing"),
            acl("Role:missing", READ, TOPIC, "orders"),
            acl("User:bob", ALL, USER, "*"),  # may create delegation tokens for others
        )
        bob = self.with_token("bob", ["finance-team"])
        self.assert_permissions(bob, False)
        self.assertEqual(reads_by_kafka(self.with_token("Role:finance", []).kafka()), OF_OTHERS)
        request = {"OwnerPrincipalType": "Role", "OwnerPrincipalName": "finance", "MaxLifetimeMs": -1}
        self.assertEqual(bob.kafka().call("CreateDelegationToken", 3, request)["ErrorCode"], INVALID_PRINCIPAL_TYPE)

        def check(user, topic):
            return self.node.command("acl", "check", user, "read", "topic", topic).split(":")[0]

        self.assertEqual([check("bob", "billing.bills"), check("bob", "orders"), check("alice", "billing.salaries")], ["no"] * 3)
        self.assertEqual([check(user, "billing.bills") for user in ("alice", "Group:finance-team", "Role:finance")], ["yes"] * 3)
        self.assertIn("weir acl list Role:finance", self.node.command("acl", "list", "alice"))
        self.assertEqual(self.node.run("acl", "allow", "Role:finance", "read", "topic", "orders").stderr, "")
        self.assertIn("does not exist", self.node.run("acl", "allow", "Role:finanse", "read", "topic", "orders").stderr)

    def test_removal(self):
        """Fails if an open connection keeps a revoked role, or a delegation token or a recreated user inherits one."""
        self.start("weir.oauthbearer.groups.claim=teams")
        alice, carol = (self.with_password("alice"), self.with_token("carol", ["finance-team"]))
        token = carol.kafka().call("CreateDelegationToken", 2, {"MaxLifetimeMs": -1})
        self.eventually(Login(self, token["TokenId"], base64.b64encode(token["Hmac"]).decode()).reads_by_http, OF_OTHERS)

        for login, member in ((alice, "USER alice"), (carol, 'GROUP "finance-team"')):
            kafka, psql, session = login.kafka(), login.psql(), login.session()

            def reads(kafka=kafka, psql=psql, session=session):
                return [reads_by_kafka(kafka), reads_by_sql(psql), session.reads_by_http()]

            self.assertEqual(reads(), [OF_MEMBERS] * 3)
            self.node.query(f"REVOKE finance FROM {member}")
            self.eventually(reads, [OF_OTHERS] * 3)
            self.node.query(f"GRANT finance TO {member}")
            self.eventually(reads, [OF_MEMBERS] * 3)

        self.node.command("user", "remove", "alice")
        self.assertEqual(self.with_password("alice").reads_by_http(), OF_OTHERS)
        self.assertEqual(carol.reads_by_http(), OF_MEMBERS)

    def acls_of(self, user):
        acls = map(json.loads, self.node.command("acl", "list", "--json").splitlines())
        return {(one["permission"], one["name"], one["prefix"]) for one in acls if one["principal"] == f"User:{user}"}

    def test_a_new_user_inherits_no_permission(self):
        """Fails if permissions pass to the next user of a name, if a denial is lost, or if Kafka's API deletes ACLs."""
        self.start("super.users=User:ANONYMOUS;User:admin")
        admin = self.with_password("admin")
        self.node.command("acl", "deny", "ann", "read", "topic", "billing.salaries")
        denial = {("deny", "billing.salaries", False)}
        granted = denial | {("allow", "orders", False), ("allow", "ann", False), ("allow", "ann.", True)}
        self.assertIn("deny ann", self.node.run("user", "add", "ann", "--read", "orders").stderr)
        self.eventually(lambda: self.acls_of("ann"), granted)

        def delete_credentials():
            for mechanism in (1, 2):
                self.admin.call("AlterUserScramCredentials", 0, {"Deletions": [{"Name": "ann", "Mechanism": mechanism}]})
            self.eventually(lambda: "ann" not in self.node.command("user", "list"))

        delete_credentials()
        self.assertEqual(self.acls_of("ann"), granted)
        self.assertRaisesRegex(Failure, "would inherit", self.node.command, "user", "add", "ann")
        self.assertEqual(admin.http("/api/users", {"name": "ann", "password": PASSWORD})[0], 409)
        copy = self.start_node(node_class=AuthenticatingNode)
        self.node.command("backup", "--to", copy.work / "backup", "--no-sql")
        copy.command("restore", copy.work / "backup", "--merge-users")
        self.assertRaisesRegex(Failure, "would inherit", copy.command, "user", "add", "ann")
        self.node.command("user", "add", "ann", "--keep-acls")
        self.node.command("user", "remove", "ann")
        self.eventually(lambda: self.acls_of("ann"), denial)

        self.create_acls(acl("User:ann", READ, TOPIC, "billing.bills"))
        self.assertEqual(self.with_password("ann").reads_by_http(), {"billing.bills"}, "an ACL may be created in advance")

    def test_removing_a_user_opens_nothing(self):
        """Fails if a topic loses its last ACL with a user, where a topic without ACLs is open to everyone."""
        self.start("allow.everyone.if.no.acl.found=true")
        self.node.command("user", "add", "ann", "--write", "orders", "--write", "billing.bills")
        bob = self.with_password("bob")
        self.node.command("user", "remove", "ann")
        self.eventually(lambda: self.acls_of("ann"), {("deny", "orders", False)})
        self.assertEqual(bob.reads_by_http(), OF_OTHERS)

    def test_sessions_end_with_their_token(self):
        """Fails if a session, a subscription, an upload or a waiting fetch that began with a token continues after its expiry."""
        self.start()
        self.node.query("CREATE TABLE billing_log (n int)", "GRANT ALL ON billing_log TO USER alice")
        self.node.query(
            "CREATE MATERIALIZED VIEW total AS SELECT count(*) FROM billing_log", "GRANT SELECT ON total TO USER alice"
        )
        alice = Login(self, "token", identity.make_token(self.keys, "alice", seconds=TOKEN_SECONDS))
        kafka = alice.kafka()
        topics = [{"Topic": TOPICS[0], "Partitions": [{"Partition": 0, "PartitionMaxBytes": 1000}]}]
        kafka.send("Fetch", 11, {"MaxWaitMs": (TOKEN_SECONDS + 6) * 1000, "MinBytes": 10**6, "Topics": topics})
        session, psql = alice.session(), alice.psql()
        psql.stdin.write("COPY (SUBSCRIBE total) TO STDOUT;\n")
        psql.stdin.flush()

        def begin(path, headers):
            connection = http.client.HTTPConnection(self.node.url.removeprefix("http://"), timeout=WAIT_SECONDS)
            self.addCleanup(connection.close)
            connection.request("POST", path, headers={"Authorization": session.authorization} | headers)
            return connection

        subscription = begin("/api/query", {"Content-Length": "15", "Content-Type": "application/sql"})
        subscription.send(b"SUBSCRIBE total")
        upload = begin(f"/topics/{TOPICS[0]}", {"Content-Length": "6", "Content-Type": "application/x-ndjson"})
        upload.send(b"{}\n")

        lines = subscription.getresponse().read().decode().splitlines()
        self.assertIn("columns", lines[0])
        self.assertIn("the session has expired", lines[-1])
        upload.send(b"{}\n")
        self.assertEqual(upload.getresponse().status, 401)
        self.assertEqual(session.http("/api/login")[0], 401)
        self.assertIn("the token has expired", psql.communicate(timeout=WAIT_SECONDS)[0])
        self.assertTrue(kafka.is_closed())


if __name__ == "__main__":
    unittest.main()
