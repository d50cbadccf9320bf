"""SQL in a cluster: every node knows every object, and jobs read topics led by other nodes."""

import json
import subprocess
import threading
import time
import urllib.request

import load
from cases import case
from confluent_kafka import Producer
from nodes import WeirCluster
from support.waiting import WAIT_SECONDS, eventually

PARTITIONS = 6
PAUSE = 0.02  # seconds between two rows of a partition
OUTAGE_ROWS = 50 * PARTITIONS  # processed while a node is down


class Rows(threading.Thread):
    """Writes {"part": partition, "n": 0, 1, 2, ...} to every partition."""

    def __init__(self, bootstrap, topic):
        super().__init__(daemon=True)
        self.topic = topic
        self.producer = Producer({"bootstrap.servers": bootstrap, "enable.idempotence": True, "linger.ms": 5, **load.RECONNECT})
        self.written = 0  # per partition
        self.lost = []
        self.stopping = threading.Event()

    def run(self):
        while not self.stopping.is_set():
            for part in range(PARTITIONS):
                row = json.dumps({"part": part, "n": self.written}).encode()
                self.producer.produce(self.topic, row, partition=part, on_delivery=self.heard)
            self.written += 1
            self.producer.poll(0)
            time.sleep(PAUSE)

    def heard(self, error, _message):
        if error is not None:
            self.lost.append(str(error))

    def stop(self):
        """Returns the number of rows in each partition."""
        self.stopping.set()
        self.join()
        left = self.producer.flush(WAIT_SECONDS)
        assert not left and not self.lost, f"{left} rows were not acknowledged, {len(self.lost)} failed: {self.lost[:1]}"
        return self.written


def ask(cluster, node, sql):
    """The machine-readable output of `weir sql`, or its error."""
    line = [cluster.command(node)[0], "sql", "--server", f"localhost:{node.port + 3}", "-c", sql]
    done = subprocess.run(line, stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=WAIT_SECONDS, check=False)
    return done.stdout.strip() if done.returncode == 0 else done.stderr.strip()


def await_answer(cluster, node, sql, is_right):
    answer = None

    def has_answer():
        nonlocal answer
        answer = ask(cluster, node, sql)
        return is_right(answer)

    eventually(has_answer, what=lambda: f"another result of {sql} on node {node.number} than: {answer}")
    return answer


def make_objects(cluster, home):
    """Creates every kind of stateful object on one node."""
    made = ask(
        cluster,
        home,
        """CREATE SOURCE numbers (part int, n bigint) WITH (topic = 'numbers', format = 'json');
           CREATE MATERIALIZED VIEW sums AS SELECT part, count(*) AS rows, sum(n) AS total FROM numbers GROUP BY part;
           CREATE SINK copies AS SELECT part, n FROM numbers WITH (partitions = 3);
           CREATE ALERT tenth AS SELECT part, n FROM numbers WHERE n = 10""",
    )
    assert not made, made


def await_progress(cluster, home, count=PARTITIONS):
    """Waits until the view has counted more than `count` further rows."""
    counted = "SELECT sum(rows) FROM sums"
    before = int(await_answer(cluster, home, counted, str.isdigit))
    await_answer(cluster, home, counted, lambda answer: answer.isdigit() and int(answer) > before + count)


def await_standby(cluster, node):
    sql = "SELECT cardinality(standbys), in_sync_replicas FROM weir.jobs"
    await_answer(cluster, node, sql, lambda answer: answer == "1\t3")


def check_others(cluster, others):
    """Other nodes know the objects, in SQL and in the web console."""
    for node in others:
        for sql, expected in (("DESCRIBE sums", "total"), ("SHOW CREATE tenth", "CREATE ALERT"), ("SHOW JOBS", "sums")):
            answer = ask(cluster, node, sql)
            assert expected in answer and "does not exist" not in answer, f"{sql}: {answer}"
        answer = ask(cluster, node, "CREATE TABLE sums (n int)")
        assert "already exists" in answer, answer
        with urllib.request.urlopen(f"http://localhost:{node.port + 2}/views/sums", timeout=WAIT_SECONDS) as page:
            assert json.load(page)["view"] == "sums"


def check_tables(cluster, nodes):
    """A table that was created on one node can be written and read on all."""
    made = ask(cluster, nodes[0], "CREATE TABLE notes (id int PRIMARY KEY, word text) WITH (partitions = 6)")
    assert not made, made
    for node in nodes:
        wrote = ask(cluster, node, f"INSERT INTO notes VALUES ({node.number}, 'new'), ({node.number + 10}, 'new')")
        assert not wrote, wrote
    wrote = ask(cluster, nodes[0], "UPDATE notes SET word = 'old' WHERE id > 10; DELETE FROM notes WHERE id = 1")
    assert not wrote, wrote
    for node in nodes:
        answer = ask(cluster, node, "SELECT id, word FROM notes ORDER BY id").replace("\t", " ").splitlines()
        assert answer == ["2 new", "3 new", "11 old", "12 old", "13 old"], f"node {node.number}: {answer}"


@case(made=WeirCluster, seconds=25)
def views_outlive_nodes(cluster, is_short):
    """A view, a sink and an alert process each row once, whichever node fails. Every node answers for them."""
    cluster.start()
    bootstrap = cluster.bootstrap()
    load.make_topic(bootstrap, "numbers", PARTITIONS, **{"min.insync.replicas": "2"})
    home, others = cluster.nodes[1], [cluster.nodes[0], cluster.nodes[2]]
    make_objects(cluster, home)
    await_standby(cluster, home)
    for node in others:  # they may not have seen all three brokers yet
        await_answer(cluster, node, "SELECT * FROM sums", lambda answer: not answer)
    check_others(cluster, others)
    check_tables(cluster, cluster.nodes)

    rows = Rows(bootstrap, "numbers")
    rows.start()
    for node in [others[0], home, others[1]][: 2 if is_short else 3] * (1 if is_short else 3):
        load.await_copies(bootstrap, "numbers")
        await_standby(cluster, home)
        await_progress(cluster, home)
        cluster.kill(node)
        await_progress(cluster, others[1] if node is home else home, OUTAGE_ROWS)
        cluster.start(node)
        await_progress(cluster, home)
        print(f"    node {node.number} killed: the view continues", flush=True)
    count = rows.stop()

    expected = [f"{part}\t{count}\t{count * (count - 1) // 2}" for part in range(PARTITIONS)]
    sums = "SELECT part, rows, total FROM sums ORDER BY part"
    await_answer(cluster, home, sums, lambda answer: answer.splitlines() == expected)
    once = f"{count * PARTITIONS}\t{count * PARTITIONS}"
    copies = "SELECT count(*), count(DISTINCT part * 10000000 + n) FROM topics.copies"
    await_answer(cluster, others[1], copies, lambda answer: answer == once)

    def firings():
        with urllib.request.urlopen(f"http://localhost:{home.port + 2}/api/firings?alert=tenth", timeout=WAIT_SECONDS) as page:
            return page.read().decode().count('"alert":"tenth"')

    eventually(firings, PARTITIONS, what="one firing for each partition")
    print(f"    {count * PARTITIONS} rows: each counted and copied once", flush=True)

    check_others(cluster, others)
    dropped = ask(cluster, home, "DROP MATERIALIZED VIEW sums")
    assert not dropped, dropped
    made = ask(cluster, others[0], "CREATE TABLE sums (n int)")
    assert not made, made
