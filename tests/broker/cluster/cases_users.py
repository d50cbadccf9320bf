"""Users, ACLs and the audit log in a multi-node cluster."""

import json
import os
import re
import subprocess
import threading
from functools import partial

import load
from cases import case
from confluent_kafka.admin import AdminClient, NewTopic
from secure import SecureCluster
from support.server import weir_program
from support.waiting import WAIT_SECONDS, eventually

from tools import tool

PARTITIONS = 6
PASSWORD = "of the user"
SECRET = ("--override", "delegation.token.secret.key=of the cluster")
SCRAM = "org.apache.kafka.common.security.scram.ScramLoginModule required"


class UserCluster(SecureCluster):
    """Users with passwords, and their client configuration files."""

    def write(self, name, text):
        path = os.path.join(self.folder, name)
        with open(path, "w", encoding="utf-8") as file:
            file.write(text)
        return path

    def add_user(self, name, *rights):
        """Returns the user's client.properties."""
        password = self.write(f"{name}.password", PASSWORD + "\n")
        return self.write(f"{name}.properties", self.weir("user", "add", name, *rights, "--password-file", password))

    def ask(self, node, who, *words):
        """Runs a command against one node as the user in that file, and returns its output or error."""
        line = [weir_program(), *words, "--bootstrap-server", node.address, "--command-config", who]
        done = subprocess.run(line, stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=WAIT_SECONDS, check=False)
        return done.stdout if done.returncode == 0 else done.stderr

    def query(self, node, user, sql):
        """Runs psql against the node's SQL listener, and returns its output or error."""
        options = {"host": node.host, "port": node.port + 3, "user": user, "dbname": "weir"}
        options |= {"sslmode": "verify-full", "sslrootcert": self.access(self.nodes[0], "ca.pem")}
        line = ["psql", "-XAt", "-d", " ".join(f"{name}={value}" for name, value in options.items()), "-c", sql]
        environment = {**os.environ, "PGPASSWORD": PASSWORD}
        done = subprocess.run(line, env=environment, capture_output=True, text=True, timeout=WAIT_SECONDS, check=False)
        return done.stdout.strip() if done.returncode == 0 else done.stderr.strip()


class TokenCluster(UserCluster):
    options = SECRET


@case(made=TokenCluster, smoke=False)
def tokens_everywhere(cluster, _):
    """A delegation token created on one node authenticates on the others, and expires on all, including in open sessions."""
    cluster.begin()
    load.make_topic(cluster.bootstrap(), "numbers", PARTITIONS)
    first, second, third = cluster.nodes
    alice = cluster.add_user("alice", "--read", "numbers")

    def tokens(node, *words):
        command = "org.apache.kafka.tools.DelegationTokenCommand"
        return tool(command, "--bootstrap-server", node.address, "--command-config", alice, *words)

    lines = [line.split() for line in tokens(first, "--create", "--max-life-time-period", -1).splitlines()]
    head = next(at for at, line in enumerate(lines) if line[:1] == ["TOKENID"])
    token_id, hmac = next(line for line in lines[head + 1 :] if len(line) > 4)[:2]
    with open(alice, encoding="utf-8") as file:
        kept = [line for line in file if not line.startswith("sasl.jaas.config")]
    module = f'sasl.jaas.config={SCRAM} username="{token_id}" password="{hmac}" tokenauth="true";\n'
    with_token = cluster.write("token.properties", "".join(kept) + module)

    def sees_topic(node):
        return "numbers" in cluster.ask(node, with_token, "topic", "list")

    for node in cluster.nodes:
        eventually(partial(sees_topic, node), what=f"node {node.number} accepts the token")
    load.write(cluster.bootstrap(), "numbers", 1)
    line = [weir_program(), "consume", "numbers", "--from", "beginning", "--follow"]
    line += ["--bootstrap-server", second.address, "--command-config", with_token]
    with subprocess.Popen(line, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True) as reading:
        try:
            assert reading.stdout.readline().strip() == "0"
            tokens(third, "--expire", "--expiry-time-period", -1, "--hmac", hmac)
            for node in cluster.nodes:
                eventually(lambda at=node: not sees_topic(at), what=f"node {node.number} rejects the token")
            eventually(lambda: reading.poll() is not None, what="the consumer that uses it exits")
        finally:
            reading.kill()
    assert "numbers" in cluster.ask(second, alice, "topic", "list"), "its owner can still authenticate"


@case(made=UserCluster, smoke=False)
def sql_rights_anywhere(cluster, _):
    """Every node enforces the user's ACLs for SQL, whichever node leads the topic. A revocation applies everywhere."""
    cluster.begin()
    load.make_topic(cluster.bootstrap(), "numbers", PARTITIONS)
    load.make_topic(cluster.bootstrap(), "secrets", PARTITIONS)
    for topic in ("numbers", "secrets"):
        load.write(cluster.bootstrap(), topic, 10, PARTITIONS)
    cluster.add_user("alice", "--read", "numbers")
    total = str(10 * PARTITIONS)

    def count(node, topic):
        return cluster.query(node, "alice", f'SELECT count(*) FROM topics."{topic}"')

    for node in cluster.nodes:
        eventually(lambda at=node: count(at, "numbers") == total, what=f"node {node.number} counts")
        hidden, absent = count(node, "secrets"), count(node, "absence")
        assert "ERROR" in hidden and hidden.replace("secrets", "absence") == absent, (hidden, absent)
    cluster.weir("acl", "remove", "alice", "read", "topic", "numbers")
    for node in cluster.nodes:
        eventually(lambda at=node: "ERROR" in count(at, "numbers"), what=f"node {node.number} refuses")


@case(made=UserCluster, smoke=False)
def sql_state_is_reserved(cluster, _):
    """The nodes share a view over TLS, and a user with all permissions on * cannot use the topics and the group behind it."""
    cluster.begin()
    first = cluster.nodes[0]
    alice = cluster.add_user("alice")
    for rule in (("all", "topic", "*"), ("all", "group", "*"), ("create", "cluster")):
        cluster.weir("acl", "allow", "alice", *rule)
    eventually(
        lambda: "ERROR" not in cluster.query(first, "alice", "CREATE TABLE IF NOT EXISTS t (n bigint)"), what="the table exists"
    )
    cluster.query(first, "alice", "CREATE MATERIALIZED VIEW v AS SELECT sum(n) FROM t")
    cluster.query(first, "alice", "INSERT INTO t VALUES (7)")
    for node in cluster.nodes:
        eventually(
            lambda at=node: cluster.query(at, "alice", "SELECT * FROM v") == "7", what=f"node {node.number} reads the view"
        )
    catalog = "__weir_sql_catalog"
    for words in (
        ("consume", catalog, "--max", "1"),
        ("topic", "delete", catalog),
        ("topic", "delete-records", catalog, "--before", "end"),
        ("topic", "create", "__weir_sql_job_99"),
        ("config", "set", "topic", catalog, "retention.ms=1"),
        ("group", "describe", "__weir_sql"),
    ):
        said = cluster.ask(first, alice, *words)
        assert re.search("authoriz|permission|denied", said, re.IGNORECASE), (words, said)
    for sql in (f'SELECT count(*) FROM topics."{catalog}"', f"CREATE SINK s FROM v WITH (topic = '{catalog}')"):
        said = cluster.query(first, "alice", sql)
        assert "permission denied" in said, (sql, said)
    cluster.weir("consume", catalog, "--max", 1, "--json")
    assert "only nodes" in cluster.weir("acl", "check", "alice", "read", "topic", catalog)


class Changes(threading.Thread):
    """Keeps creating topics through random nodes, and records the names of the acknowledged ones."""

    def __init__(self, cluster):
        super().__init__(daemon=True)
        self.admin = AdminClient({"bootstrap.servers": cluster.bootstrap(), **load.RECONNECT})
        self.made, self.refused = [], []
        self.stopping = threading.Event()

    def run(self):
        number = 0
        while not self.stopping.is_set():
            name, number = f"made-{number}", number + 1
            try:
                self.admin.create_topics([NewTopic(name, 1, 1)], request_timeout=20)[name].result(30)
                self.made.append(name)
            except Exception as error:  # pylint: disable=broad-except  # KafkaException, or a timeout
                self.refused.append(str(error))

    def await_progress(self):
        before = len(self.made)
        eventually(lambda: len(self.made) > before + 3, what="changes continue")

    def stop(self):
        self.stopping.set()
        self.join()


class AuditedCluster(UserCluster):
    options = ("--override", "weir.audit.required=true")


@case(made=AuditedCluster, smoke=False)
def audit_of_three(cluster, is_short):
    """Nodes are killed while users make changes. The audit log verifies and has every acknowledged change."""
    cluster.begin()
    load.make_topic(cluster.bootstrap(), "numbers", PARTITIONS)
    eventually(lambda: not cluster.picture()["topics_with_fewer"], what="the audit log has three replicas")
    cluster.weir("cluster", "wait")
    changing = Changes(cluster)
    changing.start()
    for node in cluster.nodes[:1] if is_short else cluster.nodes * 2:
        changing.await_progress()
        load.await_copies(cluster.bootstrap(), "numbers")
        load.await_copies(cluster.bootstrap(), "__weir_audit")
        cluster.kill(node)
        cluster.start(node)  # immediately: its last writes may still be replicating
    changing.await_progress()
    changing.stop()
    told = cluster.weir("audit", "verify")
    assert "records verified" in told, told
    done = set()
    for line in cluster.weir("audit", "--since", "beginning", "--json").splitlines():
        entry = json.loads(line)
        if entry["did"] == "CreateTopics" and entry["outcome"] == "done":
            done.add(entry["to"].removeprefix("topic "))
    missing = [name for name in changing.made if name not in done]
    assert not missing, f"{len(missing)} of {len(changing.made)} acknowledged changes are not in the audit log: {missing[:5]}"
    print(f"    {len(changing.made)} changes, {len(changing.refused)} rejected or timed out; {told.splitlines()[-1]}")
