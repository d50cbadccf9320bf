"""The cache of a keyed table gives the rows and warnings of a replay."""

import json
from concurrent.futures import ThreadPoolExecutor

from kafka_support import Producer, connection, produce
from support.node import NodeTest
from support.waiting import Failure
from test_input_order import FAST_COMPACTION
from test_postgres_cuts import TRANSFERS, CutTest

TABLE = "CREATE TABLE t (id int PRIMARY KEY, n int) WITH (partitions = 1)"
OWN_WRITES = "SET weir.read_your_writes = on"


def row(key, n, **options):
    return {"key": str(key), "value": json.dumps({"n": n}), **options}


def is_cached(node, table="t"):
    return "key lookup" in str(node.query(f"EXPLAIN ANALYZE SELECT * FROM {table} WHERE id = 1"))


class TableCaches(NodeTest):
    def start(self, *overrides):
        self.node = self.start_node(*overrides)
        self.node.query(TABLE, "INSERT INTO t VALUES (1, 1), (2, 2)")
        self.expect("1|1", "2|2")
        return self.node

    def expect(self, *rows):
        self.assertEqual(self.node.query("SELECT * FROM t"), list(rows))
        self.eventually(lambda: is_cached(self.node))

    def test_changes_of_the_topic(self):
        # Property: the next read reflects each change. Fails if the cache only follows new records, or does so with a delay.
        node = self.start()
        produce(node, "t", [row(3, 3)])
        self.expect("1|1", "2|2", "3|3")
        node.command("topic", "alter", "t", "--config", "cleanup.policy=compact,delete")
        node.command("topic", "delete-records", "t", "--before", "1")
        self.expect("2|2", "3|3")
        node.command("topic", "alter", "t", "--partitions", "2")
        produce(node, "t", [row(2, 20, partition=1), row(3, 30, partition=1, timestamp=1000)])
        self.expect("2|20", "3|3")
        node.command("topic", "delete", "t")
        self.assertRaisesRegex(Failure, "does not exist", node.query, "SELECT * FROM t")
        for n in (7, 8):  # the second topic has the offsets of the first
            node.create_topic("t")
            produce(node, "t", [row(n, n)])
            self.expect(f"{n}|{n}")
            self.assertEqual(node.query("UPDATE t SET n = 0 WHERE id = 8 RETURNING id"), ["8"] * (n == 8))
            node.command("topic", "delete", "t")

    def test_bad_records(self):
        # Property: a record is skipped, with a warning, only by queries that cannot read it. Fails if the cache decides for all.
        node = self.start()
        produce(node, "t", [{"key": "1", "value": "{"}, row(3, "x")])
        self.expect("1|1", "2|2")
        self.assertEqual(node.psql(*["SELECT n FROM t WHERE id = 1"] * 3).stderr.count("skipped 2 records"), 3)
        keys = node.psql("SELECT id FROM t")
        self.assertEqual(keys.stdout, "1\n2\n3\n")
        self.assertIn("skipped 1 record", keys.stderr)

    def test_a_tombstone_expires_before_it_is_read(self):
        # Property: its row is gone. Fails if a cache that was behind continues across the gap.
        node = self.start("log.cleaner.backoff.ms=100")
        for option in FAST_COMPACTION:
            node.command("topic", "alter", "t", "--config", option)
        node.pause(node.children())

        def keys():
            produce(node, "t", [row(1, 5)])
            return {key for key, _ in node.sink_records("t")}

        keys()  # ends the fetch that was waiting
        produce(node, "t", [{"key": "2", "value": None}])
        self.eventually(keys, {"1"})
        node.resume()
        self.assertEqual(self.eventually(lambda: node.query("SELECT * FROM t"), ignoring=Failure), ["1|5"])

    def test_transactions(self):
        # Property: reads wait neither for an open transaction nor for a marker, unless they need their own write; an UPDATE
        # waits for a row of that transaction. Fails if a read hangs, or if the UPDATE overwrites what it has not seen.
        node = self.start()
        producer = Producer(connection(node) | {"transactional.id": "open", "transaction.timeout.ms": 600_000})
        producer.init_transactions()
        for end, n in ((producer.abort_transaction, 1), (producer.commit_transaction, 10)):
            producer.begin_transaction()
            producer.produce("t", **row(1, 10))
            producer.flush()
            self.expect("1|1", "2|2")
            for waiting in (["UPDATE t SET n = n + 1 WHERE id = 1"], [OWN_WRITES, "SELECT * FROM t"]):
                own = "INSERT INTO t VALUES (2, 2)"
                self.assertRaisesRegex(Failure, "statement timeout", node.query, own, "SET statement_timeout = 200", *waiting)
            end()
            self.assertEqual(node.query("UPDATE t SET n = n WHERE id = 1 RETURNING n"), [str(n)])
        producer.begin_transaction()
        producer.produce("t", **row(1, 99))
        producer.flush()
        producer.abort_transaction()
        self.expect("1|10", "2|2")

    def test_insert_during_a_waiting_update(self):
        # Property: an UPDATE that waits for a transaction lets others write. Fails if it keeps the lock until it gives up.
        node = self.start()
        producer = Producer(connection(node) | {"transactional.id": "open", "transaction.timeout.ms": 600_000})
        producer.init_transactions()
        producer.begin_transaction()
        producer.produce("t", **row(1, 10))
        producer.flush()
        with ThreadPoolExecutor() as pool:
            update = pool.submit(node.query, "UPDATE t SET n = n + 1 WHERE id = 1 RETURNING n")
            self.eventually(lambda: node.query("SELECT 1 FROM pg_stat_activity WHERE query LIKE 'UPDATE%'"), ["1"])
            node.query("INSERT INTO t VALUES (3, 3)")
            producer.commit_transaction()
            self.assertEqual(update.result(), ["11"])
        self.expect("1|11", "2|2", "3|3")

    def test_truncate_events(self):
        # Property: a TRUNCATE also removes the rows that only the cache's view has. Fails if just the recent ones go.
        node = self.start_node()
        node.query("CREATE TABLE t (id int PRIMARY KEY, n int) WITH (format = 'debezium', partitions = 1)")
        node.query("INSERT INTO t SELECT i, i FROM generate_series(1, 3000) i", "DELETE FROM t WHERE id % 2 = 0")
        self.assertEqual(node.query("SELECT count(*) FROM t"), ["1500"])
        produce(node, "t", [{"key": "truncate", "value": '{"op": "t"}'}])
        self.assertEqual(node.query("INSERT INTO t VALUES (1, 7)", "SELECT * FROM t"), ["1|7"])

    def test_memory(self):
        # Property: a table that exceeds the limit is spilled, or else replayed. Fails if its queries fail.
        for spills in (True, False):
            node = self.start_node("weir.sql.memory.max=8000000", *["weir.sql.spill.max=0"] * (not spills))
            node.query("CREATE TABLE t (id int PRIMARY KEY, n int, pad text); CREATE INDEX ON t (n)")
            rows = "INSERT INTO t SELECT i, i, repeat('x', 2000) FROM generate_series({0} + 1, {0} + 500) i"
            node.query(*(rows.format(first) for first in range(0, 6000, 500)))
            self.assertEqual(node.query("SELECT count(*), sum(n) FROM t WHERE n <= 100"), ["100|5050"])
            if spills:
                changes = ("UPDATE t SET n = -1 WHERE id = 7", "DELETE FROM t WHERE n = 8")
                self.assertEqual(node.query(*changes, "SELECT id FROM t WHERE n IN (-1, 7, 8)"), ["7"])
            else:
                self.eventually(lambda node=node: 'cache of "t" has stopped' in node.psql("SELECT pad FROM t WHERE n = 7").stderr)
            self.assertEqual("queries replay" in node.log_path.read_text(), not spills)


class CapturedTables(CutTest):
    def test_transfers(self):
        # Property: the caches of two tables are read at one commit. Fails if each is read at its own.
        self.create_books()
        self.expect_complete_columns(2, 2)
        self.node.query("CREATE INDEX ON db.debit (n)")
        self.eventually(lambda: is_cached(self.node, "db.debit"))
        gap = "SELECT (SELECT sum(n) FROM db.debit) + (SELECT sum(n) FROM db.credit)"
        with ThreadPoolExecutor() as pool:
            transfers = pool.submit(self.pg, TRANSFERS)
            while not transfers.done():
                self.assertEqual(self.node.query(*[gap] * 10), ["0"] * 10)
            transfers.result()
        self.expect("SELECT sum(n) FROM db.debit", self.pg("SELECT sum(n) FROM debit"))
