"""Loads for SQL, change capture, the schema registry and MQTT, each with a check of its results.

A load writes 0, 1, 2, ... and never repeats a write. A failed write may have taken effect; an acknowledged one must.
"""

import http.client
import json
import subprocess
import threading
from collections import Counter

import load
import pages
from cases_views import PARTITIONS, Rows
from support.waiting import WAIT_SECONDS, Failure, eventually

WRITE_PAUSE = 0.1  # seconds
ALERT_EVERY = 25  # rows of a partition
UNAVAILABLE = (OSError, http.client.HTTPException, AssertionError)

STREAMS = f"""
CREATE SOURCE numbers (part int, n int) WITH (topic = 'numbers', format = 'json');
CREATE MATERIALIZED VIEW totals AS SELECT part, count(*) AS records, sum(n) AS total FROM numbers GROUP BY part;
CREATE SINK plain_copy AS SELECT part, n FROM numbers;
CREATE SINK atomic_copy AS SELECT part, n FROM numbers WITH (transactional = true);
CREATE ALERT round_number AS SELECT n FROM numbers WHERE part = 0 AND n % {ALERT_EVERY} = 0
  NOTIFY email(to => 'operations@plant.example', subject => '{{{{n}}}}');
"""


def post(node, path, body):
    status, response = pages.ask(node, None, "POST", path, body)
    assert status == 200, f"{path}: {status} {response}"
    return response


def query(node, text):
    """Returns the rows of the last statement, which must have no warning."""
    result = post(node, "/sql", text)["results"][-1]
    assert not result.get("warning"), f"{text}: {result}"
    return result.get("rows")


def expect(read, expected, what):
    eventually(read, expected, what=what, ignoring=UNAVAILABLE, poll_seconds=(0.2, 1))


def values(cluster, topic):
    return [json.loads(line) for line in cluster.weir("consume", topic, "--read-committed").splitlines()]


class Streams:
    """A view, two sinks and an alert over one topic."""

    def __init__(self, cluster, **input_options):
        self.cluster = cluster
        load.make_topic(cluster.bootstrap(), "numbers", PARTITIONS, **input_options)
        post(cluster.nodes[0], "/sql", STREAMS)
        self.rows = Rows(cluster.bootstrap(), "numbers")
        self.rows.start()

    def mails(self):
        return {(int(mail["Subject"]), mail["Message-ID"]) for mail in list(self.cluster.mail.messages)}

    def await_progress(self):
        written = self.rows.written
        eventually(lambda: any(number > written for number, _ in self.mails()), what="the alert fires for a new row")

    def miscounted(self, topic, rows):
        """Returns the surplus copies of each row, or -1 for one that is missing."""
        surplus = Counter((row["part"], row["n"]) for row in values(self.cluster, topic))
        surplus.subtract(rows)
        return {row: count for row, count in sorted(surplus.items()) if count}

    def finish(self):
        count = self.rows.stop()
        rows = [(part, number) for part in range(PARTITIONS) for number in range(count)]
        for topic in "numbers", "plain_copy", "atomic_copy":
            expect(lambda topic=topic: self.miscounted(topic, rows), {}, f"each of {len(rows)} rows is in {topic} once")
        totals = [[part, count, sum(range(count))] for part in range(PARTITIONS)]
        for node in self.cluster.nodes:
            expect(lambda node=node: query(node, "SELECT * FROM totals ORDER BY part"), totals, f"the view at node {node.number}")
        firings = list(range(0, count, ALERT_EVERY))
        expect(lambda: sorted(number for number, _ in self.mails()), firings, "one Message-ID for each firing")
        repeated = len(self.cluster.mail.messages) - len(firings)
        print(f"    {len(rows)} rows in the view and in both sinks; {len(firings)} mails, {repeated} repeated with the same ID")


class Writer(threading.Thread):
    """Calls write(node, number) with the nodes in turn."""

    def __init__(self, cluster):
        super().__init__(daemon=True)
        self.cluster = cluster
        self.attempts = 0
        self.acknowledged = {}  # the result of write() by number
        self.error = None
        self.stopping = threading.Event()

    def run(self):
        while not self.stopping.wait(WRITE_PAUSE):
            number, self.attempts = self.attempts, self.attempts + 1
            try:
                self.acknowledged[number] = self.write(self.cluster.nodes[number % len(self.cluster.nodes)], number)
            except (*UNAVAILABLE, ValueError) as error:
                self.error = error

    def await_progress(self):
        attempts = self.attempts
        eventually(
            lambda: max(list(self.acknowledged), default=-1) >= attempts,
            what=lambda: f"{type(self).__name__} writes again; its last error: {self.error!r}",
        )

    def finish(self):
        self.stopping.set()
        self.join()
        self.verify()
        print(f"    {type(self).__name__}: {len(self.acknowledged)} acknowledged writes, none lost or duplicated")

    def compare(self, stored):
        assert len(stored) == len(set(stored)), f"{type(self).__name__}: a write was stored twice"
        lost = sorted(self.acknowledged.keys() - set(stored))
        assert not lost, f"{type(self).__name__}: {len(lost)} acknowledged writes are lost: {lost[:5]}"


class Table(Writer):
    def __init__(self, cluster):
        super().__init__(cluster)
        post(cluster.nodes[0], "/sql", "CREATE TABLE inserted (n int)")
        self.start()

    def write(self, node, number):
        post(node, "/sql", f"INSERT INTO inserted VALUES ({number})")

    def verify(self):
        self.compare([number for (number,) in query(self.cluster.nodes[0], "SELECT n FROM inserted")])


class ChangeCapture(Writer):
    """Copies the ID of each change event of a PostgreSQL table to another table, which has no key."""

    def __init__(self, cluster, server):
        super().__init__(cluster)
        self.server = server
        server.query("CREATE TABLE orders (id int PRIMARY KEY)")
        connector = f"connector = 'postgres', url = '{server.url()}'"
        for statement in (
            f"CREATE SOURCE shop WITH ({connector}, tables = 'orders')",
            "CREATE SOURCE changes (after jsonb) WITH (topic = 'shop.public.orders')",
            f"CREATE SINK copied AS SELECT (after ->> 'id')::int AS id FROM changes "
            f"WITH ({connector}, commit_interval = '200 ms')",
        ):
            post(cluster.nodes[0], "/sql", statement)
        self.start()

    def write(self, _node, number):
        self.server.query(f"INSERT INTO orders VALUES ({number})")

    def copied(self):
        return [int(line) for line in self.server.query("SELECT id FROM copied ORDER BY id")]

    def await_progress(self):
        attempts = self.attempts
        expect(lambda: max(self.copied(), default=-1) >= attempts, True, "a new row of PostgreSQL is copied")

    def verify(self):
        expect(self.copied, list(range(self.attempts)), "each change is copied once")


class Registry(Writer):
    def __init__(self, cluster):
        super().__init__(cluster)
        self.start()

    def write(self, node, number):
        schema = json.dumps({"type": "fixed", "name": f"Schema{number}", "size": 1})
        return post(node, f"/registry/subjects/subject-{number}/versions", json.dumps({"schema": schema}))["id"]

    def verify(self):
        ids = list(self.acknowledged.values())
        assert len(ids) == len(set(ids)), "a schema ID was assigned twice"
        for number, schema_id in self.acknowledged.items():
            _, found = pages.ask(self.cluster.nodes[0], None, "GET", f"/registry/schemas/ids/{schema_id}")
            assert f'"Schema{number}"' in found.get("schema", ""), f"ID {schema_id} was that of Schema{number}: {found}"


class Mqtt(Writer):
    def __init__(self, cluster, **input_options):
        super().__init__(cluster)
        load.make_topic(cluster.bootstrap(), "sensors", 1, **input_options)
        self.start()

    def write(self, node, number):
        line = ["mosquitto_pub", "-h", node.host, "-p", str(node.mqtt_port), "-q", "1", "-t", "sensors", "-m", str(number)]
        done = subprocess.run(line, capture_output=True, text=True, timeout=WAIT_SECONDS, check=False)
        if done.returncode != 0 or done.stderr:
            raise Failure(done.stderr)

    def verify(self):
        self.compare(values(self.cluster, "sensors"))
