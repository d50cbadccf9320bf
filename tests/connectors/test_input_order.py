"""Lookups wait for their tables, views of one database for each other, and missed deletes are repaired."""

import json
import time

from kafka_support import Producer, connection, produce
from support.node import NodeTest
from test_postgres_cuts import CutTest

TABLES = """
CREATE TABLE customers (id int PRIMARY KEY, name text) WITH (partitions = 3);
CREATE TABLE orders (customer int) WITH (partitions = 3);
"""
LOOKUP = "SELECT o.customer, c.name FROM {} AS o LEFT JOIN {} FOR SYSTEM_TIME AS OF now() AS c ON c.id = o.customer"
FAST_COMPACTION = ("segment.ms=200", "delete.retention.ms=200", "min.cleanable.dirty.ratio=0", "min.compaction.lag.ms=0")


def expect_warning(test, node, view, text):
    test.eventually(lambda: text in (said := node.psql(f"SELECT * FROM {view}").stderr) or said, True)


class Lookups(NodeTest):
    def test_a_lookup_sees_what_was_acknowledged(self):
        # Property: each order finds the customer that was written before it, also if either side is a view of another job.
        # Fails if the order of the fetches decides.
        node = self.start_node()
        node.query(TABLES)
        node.query(
            "CREATE MATERIALIZED VIEW names AS SELECT * FROM customers; CREATE MATERIALIZED VIEW placed AS SELECT * FROM orders"
        )
        node.query("CREATE MATERIALIZED VIEW copied AS SELECT * FROM names")
        views = {"a": ("orders", "customers"), "b": ("orders", "copied"), "c": ("placed", "customers"), "d": ("placed", "names")}
        for name, sides in views.items():
            node.query(f"CREATE MATERIALIZED VIEW {name} AS {LOOKUP.format(*sides)}", f"REFRESH MATERIALIZED VIEW {name}")
        node.query(
            *[
                f"INSERT INTO {table} VALUES ({i}{rest})"
                for i in range(200)
                for table, rest in (("customers", ", 'x'"), ("orders", ""))
            ]
        )
        for name in views:
            self.assertEqual(
                node.query(f"REFRESH MATERIALIZED VIEW {name}", f"SELECT count(*), count(name) FROM {name}"), ["200|200"], name
            )

    def test_cycles_in_one_file(self):
        # Property: lookups in a view of their own topic, and of two topics in each other, see all earlier records. Fails if they
        # share a job, in which an input would wait for itself.
        node = self.start_node()
        lookup = "SELECT t.id FROM {} AS l LEFT JOIN {} FOR SYSTEM_TIME AS OF now() AS t ON t.id = l.id - {}"
        views = {"own": ("a", "ids", 2), "ab": ("a", "b", 1), "ba": ("b", "a", 1)}
        node.query(
            "CREATE TABLE a (id int) WITH (partitions = 3); CREATE TABLE b (id int) WITH (partitions = 3);"
            "CREATE MATERIALIZED VIEW ids AS SELECT DISTINCT id FROM a;"
            + "".join(f"CREATE MATERIALIZED VIEW {name} AS {lookup.format(*sides)};" for name, sides in views.items())
            + "CREATE MATERIALIZED VIEW reader AS SELECT * FROM own"
        )
        self.assertEqual(node.query("SELECT objects FROM weir.jobs ORDER BY job"), ["{ids,ab}", "{own,ba,reader}"])
        node.query(*[f"INSERT INTO {'ab'[i % 2]} VALUES ({i})" for i in range(100)])
        for name, count in (("reader", 49), ("ab", 49), ("ba", 50)):
            done = node.psql(f"REFRESH MATERIALIZED VIEW {name}", f"SELECT count(id) FROM {name}")
            self.assertEqual((done.stdout, done.stderr), (f"{count}\n", ""), name)

    def test_a_cycle_in_one_query(self):
        # Property: a lookup in its own topic warns, as do its readers, unless the topic has one partition. Fails if the barrier
        # is dropped in silence, or other objects warn too.
        node = self.start_node()
        lookup = "SELECT t.id FROM {0} AS l JOIN {0} FOR SYSTEM_TIME AS OF now() AS t ON t.id = l.id - 1"
        node.query(
            "CREATE TABLE a (id int) WITH (partitions = 3); CREATE TABLE b (id int) WITH (partitions = 1);"
            f"CREATE MATERIALIZED VIEW own AS {lookup.format('a')}; CREATE MATERIALIZED VIEW single AS {lookup.format('b')};"
            "CREATE MATERIALIZED VIEW near AS SELECT * FROM own; CREATE MATERIALIZED VIEW plain AS SELECT * FROM a",
            "CREATE MATERIALIZED VIEW far AS SELECT * FROM near",
        )
        for name in ("own", "near", "far"):
            expect_warning(self, node, name, "a separate materialized view for each side")
        self.assertIn("may miss recent records", str(node.objects()["own"]))
        self.eventually(lambda: node.psql("SELECT * FROM single, plain").stderr, "")

    def test_an_alert_over_a_view(self):
        # Property: an alert fires only for the order without a customer. Fails if the table's rows wait for their event time
        # while the view's rows do not.
        node = self.start_node()
        node.query(TABLES, "CREATE MATERIALIZED VIEW placed AS SELECT * FROM orders")
        node.query(f"CREATE ALERT unknown AS {LOOKUP.format('placed', 'customers')} WHERE c.name IS NULL")
        for count in range(1, 4):
            node.query(f"INSERT INTO customers VALUES ({count}, 'x')", f"INSERT INTO orders VALUES ({count}), (-{count})")
            self.eventually(lambda: len(node.firings("unknown")), count)

    def test_an_open_transaction(self):
        # Property: a row behind an open transaction is awaited, with a warning and across a restart of the job. Fails if the
        # barrier is the last stable offset, or an abort marker does not end the wait.
        node = self.start_node()
        node.query(TABLES, f"CREATE MATERIALIZED VIEW named AS {LOOKUP.format('orders', 'customers')}")
        producer = Producer(connection(node) | {"transactional.id": "open", "transaction.timeout.ms": 600_000})
        producer.init_transactions()
        producer.begin_transaction()
        for partition in range(3):
            producer.produce("customers", key="9", value='{"id":9}', partition=partition)
        producer.flush()
        node.query("INSERT INTO customers VALUES (1, 'Ann')", "INSERT INTO orders VALUES (1)")
        expect_warning(self, node, "named", "waits for the table of a lookup")
        node.query("ALTER MATERIALIZED VIEW named PAUSE", "ALTER MATERIALIZED VIEW named RESUME")
        producer.abort_transaction()
        self.eventually(lambda: node.query("SELECT * FROM named"), ["1|Ann"])


class SlowClock(NodeTest):
    def test_the_last_record_of_a_key_wins(self):
        # Property: an alert applies the records of a table in order. Fails if it sorts them by their timestamps.
        node = self.start_node()
        node.query("CREATE TABLE t (id int PRIMARY KEY, n int) WITH (partitions = 1)")
        now = int(time.time())
        rows = [(1, 1, now - 20), (1, 0, now - 30), (2, 1, now - 10)]
        produce(node, "t", [{"key": str(key), "value": json.dumps({"n": n}), "timestamp": at * 1000} for key, n, at in rows])
        node.query("CREATE ALERT positive AS SELECT id FROM t WHERE n > 0")
        self.eventually(lambda: len(node.firings("positive")), 1)
        self.assertRegex(node.firings("positive")[0], r'"id\W+2')


class MissedDeletes(NodeTest):
    def miss_deletes(self, policy):
        node = self.start_node("log.cleaner.backoff.ms=100")
        node.query(
            "CREATE TABLE t (id int PRIMARY KEY, n int) WITH (partitions = 1)",
            "INSERT INTO t SELECT i, 0 FROM generate_series(1, 600) i",
            "CREATE MATERIALIZED VIEW total AS SELECT count(*) AS n FROM t",
            "CREATE SINK mirror FROM t WITH (topic = 'mirror')",
        )
        for option in (*FAST_COMPACTION, f"cleanup.policy={policy}"):
            node.command("topic", "alter", "t", "--config", option)
        self.eventually(lambda: (node.query("SELECT * FROM total"), len(node.sink_rows("mirror"))), (["600"], 600))
        node.query("ALTER MATERIALIZED VIEW total PAUSE", "ALTER SINK mirror PAUSE", "DELETE FROM t WHERE id > 5")

        def keys():
            produce(node, "t", [{"key": "1", "value": json.dumps({"id": 1, "n": 1})}])
            return len({key for key, _ in node.sink_records("t")})

        self.eventually(keys, 5)
        node.query("ALTER MATERIALIZED VIEW total RESUME", "ALTER SINK mirror RESUME")
        return node

    def test_repair(self):
        # Property: a view and a sink lose the rows whose tombstones expired during a pause. Fails if they keep them.
        node = self.miss_deletes("compact")
        done = node.psql("REFRESH MATERIALIZED VIEW total", "SELECT * FROM total")
        self.assertEqual((done.stdout, done.stderr), ("5\n", ""))
        self.eventually(lambda: len(node.sink_rows("mirror")), 5)

    def test_retention_is_not_taken_for_a_delete(self):
        # Property: where retention may also remove keys, the rows stay and the view warns. Fails if it guesses.
        node = self.miss_deletes("compact,delete")
        expect_warning(self, node, "total", "deleted rows may remain")
        self.assertEqual(node.query("SELECT * FROM total"), ["600"])


class ViewsOfOneDatabase(CutTest):
    def test_a_view_is_paused_during_the_snapshot(self):
        # Property: a sink over that view replaces no row of its target. Fails if it takes the view for empty.
        self.pg("CREATE TABLE t (id int PRIMARY KEY); CREATE TABLE u (id int PRIMARY KEY); INSERT INTO u VALUES (1), (2)")
        self.pg("CREATE TABLE target (id int PRIMARY KEY, note text); INSERT INTO target VALUES (1, 'kept'), (3, 'stale')")
        self.create_source("t")
        self.expect_complete_columns(1)
        with self.blocked_snapshots():
            self.create_source("t, u", verb="CREATE OR REPLACE")
            self.node.query("CREATE MATERIALIZED VIEW v AS SELECT id FROM db.u", "ALTER MATERIALIZED VIEW v PAUSE")
            self.node.query("CREATE SINK s FROM v " + self.to_postgres(", table = 'target', existing_rows = 'delete'"))
            self.eventually(lambda: "has stopped" in str(self.node.objects()["s"]), True)
        self.node.query("ALTER MATERIALIZED VIEW v RESUME")
        self.expect_in_postgres("SELECT * FROM target ORDER BY id", ["1|kept", "2|"])

    def test_lookups(self):
        # Property: a lookup within one database warns only if a view adds a topic that the cuts do not cover. Fails if all such
        # lookups warn, or none.
        self.create_books()
        view = (
            "CREATE MATERIALIZED VIEW {} AS SELECT l.id FROM {} AS l JOIN db.credit FOR SYSTEM_TIME AS OF {} AS t ON t.id = l.id"
        )
        self.node.query(
            "CREATE TABLE notes (id int); CREATE MATERIALIZED VIEW debits AS SELECT id, to_timestamp(n) AS at FROM db.debit",
            view.format("pure", "debits", "l.at"),
            view.format("direct", "notes", "now()"),
            view.format("mixed", "direct", "now()"),
        )
        expect_warning(self, self.node, "mixed", "instead of a view that joins them")
        self.eventually(lambda: self.node.psql("SELECT * FROM pure, direct").stderr, "")

    def test_a_paused_alert(self):
        # Property: a paused alert fires for a condition that has ended, and a later one does not. Fails if it skips cuts.
        self.create_books()
        query = "SELECT id FROM db.debit WHERE n < 0"
        self.node.query(f"CREATE ALERT live AS {query}", f"CREATE ALERT paused AS {query}")
        self.pg("UPDATE debit SET n = -1 WHERE id = 1")
        self.eventually(lambda: len(self.node.firings("paused")), 1)
        self.node.query("ALTER ALERT paused PAUSE")
        for count in (2, 3):
            self.pg(f"UPDATE debit SET n = CASE id WHEN {count} THEN -1 ELSE 0 END")
            self.eventually(lambda: len(self.node.firings("live")), count)
        self.node.query("ALTER ALERT paused RESUME", f"CREATE ALERT later AS {query}")
        self.eventually(lambda: [len(self.node.firings(name)) for name in ("paused", "later")], [3, 1])

    def test_a_paused_view(self):
        # Property: readers of two views, or of a view and a table, stay at a common transaction while one view is paused, also
        # after a restart. Fails if they follow the other input.
        self.create_books()
        self.node.query(
            "CREATE MATERIALIZED VIEW debits AS SELECT sum(n) AS n FROM db.debit",
            "CREATE MATERIALIZED VIEW credits AS SELECT sum(n) AS n FROM db.credit",
            "CREATE MATERIALIZED VIEW of_views AS SELECT d.n AS d, c.n AS c FROM debits d, credits c",
            "CREATE MATERIALIZED VIEW mixed AS SELECT (SELECT sum(n) FROM db.debit) AS d, n AS c FROM credits",
            "CREATE MATERIALIZED VIEW top AS SELECT * FROM of_views",
        )
        both = "SELECT * FROM of_views UNION ALL SELECT * FROM mixed"
        self.expect(both, ["780|-780"] * 2)
        self.node.query(
            *[f"ALTER MATERIALIZED VIEW {name} {step}" for name in ("of_views", "mixed") for step in ("PAUSE", "RESUME")]
        )
        self.node.query("ALTER MATERIALIZED VIEW credits PAUSE")
        self.pg("UPDATE debit SET n = n + 1; UPDATE credit SET n = n - 1")
        for restarts in (False, True):
            if restarts:
                self.node.restart()
            self.expect("SELECT * FROM debits", ["820"])
            expect_warning(self, self.node, "of_views", "the same transaction")
            expect_warning(self, self.node, "top", 'depends on a paused view: "credits"')
            self.expect("SELECT count(*) FROM weir.jobs WHERE reason LIKE '%depends on a paused view%'", ["3"])
            self.assertEqual(self.node.query(both), ["780|-780"] * 2)
        self.node.query("ALTER MATERIALIZED VIEW credits RESUME")
        self.expect(both, ["820|-820"] * 2)
