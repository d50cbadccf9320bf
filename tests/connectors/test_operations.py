"""Findings and their acknowledgements, lag without aborted records, the history, and the topics of MQTT clients."""

import base64
import itertools
import json
import re
import signal
import time
import urllib.error
import urllib.request

from kafka_support import Consumer, Producer, TopicPartition, connection, produce
from mqtt_support import MqttTest
from support.cluster import ClusterTest
from support.http_target import HttpTarget
from support.node import NodeTest
from support.ports import free_ports
from support.secure_node import AuthenticatingNode
from support.waiting import WAIT_SECONDS

PASSWORD = "a long password"
HOUR_MS = 3_600_000
BAD = '{"n": "secret"}'
OBJECTS = """
CREATE SOURCE s (n int) WITH (topic = 't');
CREATE MATERIALIZED VIEW high AS SELECT max(n) AS n FROM s;
CREATE MATERIALIZED VIEW low AS SELECT min(n) FROM s;
CREATE ALERT large AS SELECT * FROM high WHERE n > 5"""


def call(node, path, method="GET", user=None):
    """The response, or the status of an error."""
    headers = {"Authorization": "Basic " + base64.b64encode(f"{user}:{PASSWORD}".encode()).decode()} if user else {}
    request = urllib.request.Request(node.url + path, method=method, headers=headers)
    try:
        with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request, timeout=WAIT_SECONDS) as response:
            return json.load(response)
    except urllib.error.HTTPError as error:
        return error.code


def sizes(node, user=None):
    """The number of objects in each open finding, and in each acknowledged one."""
    report = call(node, "/api/findings", user=user)
    return [[len(one.get("objects", ())) for one in report[part]] for part in ("findings", "acknowledged")]


def acknowledgement(node, user=None):
    finding = next(one for one in call(node, "/api/findings", user=user)["findings"] if one.get("id"))
    return f"/api/findings/{finding['id']}/acknowledgement"


def doctor(node, word):
    return [one["what"] for one in node.doctor() if one["severity"] != "ok" and word in one["what"]]


def read_one(node, topic, group):
    node.command("consume", topic, "--group", group, "--from", "beginning", "--max", "1")


def hours_ago(hours):
    return int(time.time() * 1000) - hours * HOUR_MS


class Findings(MqttTest, ClusterTest):
    def test_acknowledgement(self):
        """Property: a record is one finding, in the doctor too, and stays acknowledged until there is another one."""
        node = self.start_node()
        node.create_topic("t")
        produce(node, "t", [BAD])
        node.sql(OBJECTS)
        self.eventually(lambda: sizes(node), [[3], []])
        self.assertEqual(doctor(node, "skipped"), [one["what"] for one in call(node, "/api/health")["findings"] if one.get("id")])
        path = acknowledgement(node)
        self.assertEqual(call(node, path, "PUT"), {})
        self.assertEqual(doctor(node, "skipped"), [])
        node.restart()
        node.sql("CREATE MATERIALIZED VIEW later AS SELECT sum(n) FROM s")
        self.eventually(lambda: sizes(node), [[], [4]])
        self.assertIn("skipped 1 record", node.sql("SELECT * FROM high")["warning"])
        produce(node, "t", [BAD])
        self.eventually(lambda: sizes(node), [[4], []])
        self.assertEqual(call(node, path, "PUT"), 404)

        node.sql("DROP SOURCE s CASCADE")
        call(node, "/api/topics/t", "DELETE")
        node.create_topic("t")
        produce(node, "t", [BAD])
        node.sql(OBJECTS.replace("'t'", "'t', on_error = 'dead_letter'"))
        self.eventually(lambda: sizes(node), [[4], []])

    def test_sql_runner(self):
        """Property: weir sql run keeps its acknowledgements and records a history."""
        broker = self.start_node()
        broker.create_topic("t")
        produce(broker, "t", [BAD])
        (broker.work / "objects.sql").write_text(OBJECTS)
        runner = self.start_sql_runner(broker.work / "objects.sql", broker.bootstrap)
        self.eventually(lambda: sizes(runner), [[3], []])
        self.assertEqual(call(runner, acknowledgement(runner), "PUT"), {})
        runner.restart()
        self.eventually(lambda: sizes(runner), [[], [3]])
        self.eventually(lambda: 0 in call(runner, "/api/history?topic=t")["produced_rate"])

    def test_cluster(self):
        """Property: every node knows the acknowledgements and the MQTT topics of the others."""
        cluster = self.start_cluster(1)
        cluster.overrides = [f"weir.mqtt.listener=localhost:{self.port}"]
        first, second = cluster.grow(1)
        first.create_topic("t")
        first.create_topic("other")
        self.connect().publish("t/1", BAD)
        self.eventually(lambda: call(first, "/api/mqtt"), {"topics": ["t"]})
        self.expect(lambda: first.sql(OBJECTS))
        self.eventually(lambda: sizes(second), [[3], []])
        self.assertEqual(call(second, acknowledgement(second), "PUT"), {})
        self.eventually(lambda: sizes(first), [[], [3]])


def metrics(node):
    with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(node.url + "/metrics", timeout=WAIT_SECONDS) as page:
        return page.read().decode()


class Errors(ClusterTest):
    def test_every_error_can_be_cleared(self):
        """Property: on every node, the doctor fails for exactly the objects that have the error metric, until the user has acted.
        Fails if a node does not learn an error from the owner, or if a chosen pause or an accepted loss is an error."""
        nodes = self.start_cluster(2).members
        first = nodes[0]
        target = self.enterContext(HttpTarget())
        target.respond = lambda _: (410, {})
        first.create_topic("t")
        produce(first, "t", ['{"n": 1}', BAD])
        for action in ("skip", "stop"):
            first.sql(
                f"CREATE SOURCE {action}s (n int) WITH (topic = 't', on_error = '{action}');"
                f"CREATE MATERIALIZED VIEW {action}ping AS SELECT sum(n) FROM {action}s"
            )
        first.sql("CREATE SOURCE s (n int) WITH (topic = 't'); CREATE MATERIALIZED VIEW lossy AS SELECT sum(n) FROM s")
        for sink, url in (("gone", target.url), ("down", f"http://127.0.0.1:{free_ports(1)}")):
            first.sql(f"CREATE SINK {sink} FROM skips WITH (connector = 'http', url = '{url}', commit_interval = '1 ms')")
        first.sql(f"CREATE ALERT hook AS SELECT n FROM skips WHERE n > 1 NOTIFY webhook(url => '{target.url}')")
        produce(first, "t", ['{"n": 2}'])

        def expect(**errors):
            pattern = r'weir_sql_object_error\{name="(\w+)".*error="(\w+)"'
            self.expect(lambda: dict(re.findall(pattern, "".join(map(metrics, nodes)))), errors)
            for node in nodes:
                self.expect(
                    lambda node=node: sorted(e.split('"')[1] for e in node.doctor_errors("--url", node.url)), sorted(errors)
                )

        expect(stopping="stopped", gone="stopped", lossy="lost_records", hook="failed_notifications")
        self.assertEqual(first.doctor_errors("--no-sql"), [])
        for node in nodes:
            self.expect(lambda node=node: node.objects()["down"]["connector"]["failing_since_ms"])
        self.assertRegex("".join(map(metrics, nodes)), r'weir_sql_object_failing_since_seconds\{name="down".*} 1\d{9}\n')

        target.respond = lambda _: None
        first.sql("ALTER SINK gone RESUME; ALTER MATERIALIZED VIEW stopping PAUSE")
        advice = " ".join(one["advice"] for one in first.doctor() if one["severity"] == "error")
        for statement in re.findall("ALTER WARNING .*? ACKNOWLEDGE", advice):
            first.sql(statement)
        expect()

    def test_unchecked_objects(self):
        """Property: the doctor fails if it cannot see the objects of a node. Fails if it then reports success."""
        node = self.start_node(node_class=AuthenticatingNode)
        self.assertRegex(" ".join(node.doctor_errors("--url", f"127.0.0.1:{free_ports(1)}")), "cannot check the node at --url")
        self.assertEqual(node.doctor_errors(), [])
        node.create_topic("t")
        produce(node, "t", [BAD])
        node.query(OBJECTS)
        self.eventually(lambda: "cannot check its views" in " ".join(node.doctor_errors()))
        self.assertEqual(node.doctor_errors("--no-sql"), [])

        (node.work / "password").write_text(PASSWORD)
        node.command("user", "add", "eve", "--password-file", node.work / "password")
        node.command("acl", "allow", "eve", "describe", "cluster")
        login = node.work / "eve.properties"
        login.write_text(
            "security.protocol=SASL_PLAINTEXT\nsasl.mechanism=SCRAM-SHA-256\n"
            f'sasl.jaas.config=ScramLoginModule required username="eve" password="{PASSWORD}";\n'
        )
        secure = re.search(r"SASL_PLAINTEXT://([^,]+)", " ".join(node.overrides))[1]
        self.eventually(
            lambda: node.doctor_errors("--url", node.url, "--command-config", login, bootstrap=secure),
            [f'object "{name}" has an error: lost_records' for name in ("high", "low", "large")],
        )


class Lag(NodeTest):
    def test_aborted_records(self):
        """Property: open and committed records have an age, and aborted ones have none, also if they were seen while open."""
        node = self.start_node()
        node.create_topic("t")
        produce(node, "t", ["first"])
        read_one(node, "t", "g")
        producer = Producer(connection(node) | {"transactional.id": "p", "batch.size": 20_000})
        producer.init_transactions(WAIT_SECONDS)

        def begin(count, hours):
            producer.begin_transaction()
            for _ in range(count):
                producer.produce("t", "x" * 1000, timestamp=hours_ago(hours))
            producer.flush(WAIT_SECONDS)

        def lag():
            partition = call(node, "/api/groups/g")["partitions"][0]
            return partition["lag"], partition["lag_ms"] and round(partition["lag_ms"] / HOUR_MS), partition["caught_up"]

        begin(200, hours=3)
        self.eventually(lag, (200, 3, False))
        producer.abort_transaction(WAIT_SECONDS)
        self.eventually(lag, (201, 0, True))
        self.assertEqual(doctor(node, "stalled"), [])
        self.eventually(lambda: node.query("SELECT lag_time FROM weir.consumer_lag"), ["00:00:00"])
        begin(1, hours=2)
        producer.commit_transaction(WAIT_SECONDS)
        self.eventually(lag, (203, 2, False))
        self.assertRegex(doctor(node, "stalled")[0], "from 2")

    def test_partial_lag(self):
        """Property: a partition without a committed offset, or at a future timestamp, is neither caught up nor stalled."""
        node = self.start_node()
        for topic, hours in (("old", 2), ("future", -1)):
            produce(node, topic, [{"value": "x", "timestamp": hours_ago(hours), "partition": 0}] * 3)
            read_one(node, topic, topic)
        node.create_topic("empty")
        consumer = Consumer(connection(node) | {"group.id": "g", "group.protocol": "consumer", "enable.auto.commit": False})
        self.addCleanup(consumer.close)
        consumer.subscribe(["old", "future", "empty"])

        def lag(group):
            found = call(node, "/api/groups/" + group)
            return found["lag"], found["lag_ms"], found["uncommitted_partitions"]

        self.eventually(lambda: consumer.poll(0) or consumer.assignment())
        self.eventually(lambda: lag("g"), (None, None, 2))
        consumer.commit(offsets=[TopicPartition("future", 0, 3)], asynchronous=False)
        self.assertEqual([lag("g"), lag("future")], [(0, 0, 1), (2, None, 0)])
        self.assertIn("lag 0\nthe lag omits 1 partition ", node.command("group", "describe", "g"))
        self.assertEqual(json.loads(node.command("group", "describe", "g", "--json"))["unknown_lag_partitions"], 1)
        findings = call(node, "/api/health")["findings"]
        self.assertEqual([one["about"] for one in findings if one["check"] == "stalled_group"], ["group old"])
        unknown = {one["what"].split()[-1]: one["advice"] for one in findings if one["check"] == "group_lag"}
        self.assertIn("no committed offset", unknown["g"])
        self.assertIn("in the future", unknown["future"])
        self.eventually(lambda: call(node, "/api/history")["partial"]["lag"][-1:], [True], poll_seconds=(1, 1))
        history = call(node, "/api/history")
        self.assertEqual((history["lag"][-1], round(history["lag_ms"][-1] / HOUR_MS)), (4, 2))
        self.assertTrue(history["partial"]["lag_ms"][-1])
        self.assertIsNone(call(node, "/api/history?group=g")["lag"][-1])


class Permissions(NodeTest):
    def test_history_and_findings(self):
        """Property: the history continues after a gap, expires, and like a finding shows only what the user may see."""
        node = self.start_node(node_class=AuthenticatingNode)
        for topic, group in (("t", "mine"), ("hidden", "mine"), ("t", "theirs")):
            produce(node, topic, [{"value": BAD, "timestamp": hours_ago(1), "partition": 0}] * 3)
            read_one(node, topic, group)
        node.query(OBJECTS)
        (node.work / "password").write_text(PASSWORD)
        rules = ["ann all topic *", "ann all group *", "ann all cluster", "bob describe topic t", "bob describe group mine"]
        for rule in [*rules, "bob read topic high"]:
            node.command("acl", "allow", *rule.split())
        for user in ("ann", "bob"):
            node.command("user", "add", user, "--password-file", node.work / "password")

        self.eventually(lambda: sizes(node, "ann"), [[3], []])
        path = acknowledgement(node, "ann")
        self.assertEqual([call(node, path, "PUT", user) for user in ("bob", "ann")], [403, {}])
        (seen,) = call(node, "/api/findings", user="bob")["acknowledged"]
        self.assertEqual((seen["objects"], seen["id"], seen["acknowledged_by"]), (["high"], None, "ann"))
        self.assertNotRegex(json.dumps(seen), "secret|offset")

        def history(user, query=""):
            return call(node, "/api/history" + query, user=user)

        self.eventually(lambda: history("ann")["times"])
        node.stop(signal.SIGKILL)
        killed = hours_ago(0)
        expired = node.work / f"data/state/history/{hours_ago(70)}.history"
        kept = [expired.with_stem(str(hours_ago(hours))) for hours in (-50, *range(26, 60))]
        for file in (expired, *kept):
            file.touch()
        node.start()

        def has_throughput():
            produce(node, "busy", ["x"])
            return history("ann", "?topic=busy")["produced_rate"][-1]

        self.eventually(has_throughput, poll_seconds=(1, 1))
        self.assertFalse(expired.exists())
        self.assertTrue(all(file.exists() for file in kept[:25]), "a wrong clock must not delete a day of files")
        full, limited = history("ann"), history("bob")
        self.assertLess(full["times"][0], killed)
        self.assertEqual((full["lag"][-1], round(full["lag_ms"][-1] / HOUR_MS)), (12, 1))
        self.assertIn((None, 12), itertools.pairwise(full["lag"]))
        self.assertEqual([limited[name][-1] for name in ("lag", "lag_ms", "produced_rate", "consumed_rate")], [5, None, 0, 0])
        for query, lag in (("?group=theirs", 5), ("?topic=hidden", 2)):
            self.assertEqual([history(user, query)["lag"][-1] for user in ("ann", "bob")], [lag, None])
        self.assertEqual(history("ann", "?grup=a"), 400)
