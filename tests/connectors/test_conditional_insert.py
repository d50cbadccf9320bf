"""INSERT ... ON CONFLICT, the table options on_conflict and partition_by, and the cached plans of writes."""

import json
import subprocess
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing

from kafka_support import Producer, connection, produce
from sql.queries.wire import Connection
from support.node import Node, NodeTest
from support.secure_node import AuthenticatingNode
from support.waiting import Failure

EVENTS = "TABLE events (account text, version int, n int, PRIMARY KEY (account, version))"
OPTIONS = "on_conflict = 'error', partition_by = 'account'"
STRICT = "CREATE TABLE t (id int PRIMARY KEY, n int) WITH (on_conflict = 'error', partitions = 1)"
DUPLICATE = "23505"


class ConditionalTest(NodeTest):
    def start(self, *statements):
        self.node = self.start_node("num.partitions=4")
        self.session = self.connect()
        self.node.query(*statements)
        return self.node

    def connect(self):
        return self.enterContext(closing(Connection(self.node.port + 3, "me", "weir")))

    def result(self, sql):
        """The SQLSTATE of an error, or else the tag."""
        outcome = self.session.run(sql)
        return outcome.state or outcome.tag

    def copy(self, table, lines):
        command = self.node.psql_command("-c", f"COPY {table} FROM STDIN (FORMAT csv)")
        done = subprocess.run(command, input="".join(line + "\n" for line in lines), capture_output=True, text=True, check=False)
        return done.stdout + done.stderr

    def records(self, topic):
        return [json.loads(line) for line in self.node.command("consume", topic, "--read-committed", "--json").splitlines()]

    def places(self, topic):
        """For each account, its partitions and its versions in the order of the log."""
        found = {}
        for record in self.records(topic):
            account, version = json.loads(record["key"]).values()
            partitions, versions = found.setdefault(account, (set(), []))
            partitions.add(record["partition"])
            versions.append(version)
        return found


class ConditionalInsertTest(ConditionalTest):
    def test_existing_keys(self):
        """Property: a statement with an existing or repeated key stores nothing. Fails if a part of it is written."""
        node = self.start(f"CREATE {EVENTS} WITH ({OPTIONS})", "INSERT INTO events VALUES ('ann', 1, 0)")
        spread = "SELECT 'a' || i, 1, 0 FROM generate_series(1, 2000) i"
        for rows in (
            "VALUES ('ann', 2, 1), ('ann', 1, 1)",
            "VALUES ('bob', 1, 1), ('bob', 1, 2)",
            f"{spread} UNION ALL SELECT 'ann', 1, 1",
        ):
            self.assertEqual(self.result(f"INSERT INTO events {rows}"), DUPLICATE)
        self.assertIn("line 3: duplicate key", self.copy("events", ["bob,1,0", "eve,1,0", "bob,1,0"]))
        self.assertIn("Key (account, version)=(ann, 1) already exists", self.copy("events", ["bob,1,0", "ann,1,0"]))
        self.assertEqual(len(self.records("events")), 1)
        self.assertEqual(self.result(f"INSERT INTO events {spread}"), "INSERT 0 2000")
        self.assertEqual(self.copy("events", ["bob,1,0", "ann,2,0"]), "COPY 2\n")
        both = "INSERT INTO events VALUES ('ann', 3, 7), ('ann', 1, 7) ON CONFLICT"
        self.assertEqual(node.query(f"{both} DO NOTHING RETURNING version"), ["3"])
        self.assertEqual(node.query(f"{both} (account, version) DO UPDATE SET n = events.n + 1 RETURNING n"), ["8", "1"])
        for removal in ("DELETE FROM events WHERE account = 'ann' AND version = 1", "TRUNCATE events"):
            node.query(removal, "INSERT INTO events VALUES ('ann', 1, 9)")
        node.restart()
        self.assertRaisesRegex(Failure, "events_pkey", node.query, "INSERT INTO events VALUES ('ann', 1, 0)")
        self.assertEqual(node.query("SELECT * FROM events"), ["ann|1|9"])

    def test_concurrent_commands(self):
        """Property: statements that share a batch succeed or fail separately, and each as a whole. Fails if two writers get a
        version, if half of a command is stored, or if a statement fails because of another one's key."""
        # The statements of a second table on the topic meet those of the first in the same batches.
        twin = f"CREATE {EVENTS.replace('events', 'twin')} WITH (topic = 'events', {OPTIONS})"
        node = self.start(f"CREATE {EVENTS} WITH ({OPTIONS}, partitions = 2)", twin)

        def append(writer):
            session, won = self.connect(), []
            for version in range(writer % 2, 120):
                rows = f"('shared', {version}, {writer}), ('shared', {version + 1}, {writer})"
                state = session.run(f"INSERT INTO {('events', 'twin')[writer // 4]} VALUES {rows}").state
                self.assertIn(state, ("", DUPLICATE))
                won += [] if state else [f"{version}|{writer}", f"{version + 1}|{writer}"]
                self.assertEqual(session.run(f"INSERT INTO events VALUES ('w{writer}', {version}, 0)").message, "")
            return won

        with ThreadPoolExecutor(8) as pool:
            acknowledged = [row for rows in pool.map(append, range(8)) for row in rows]
        self.assertCountEqual(node.query("SELECT version, n FROM events WHERE account = 'shared'"), acknowledged)
        self.assertEqual(len(self.places("events")["shared"][1]), len(acknowledged))

    def test_copy_beside_another_writer(self):
        """Property: COPY does not replace a row that it cannot see yet. Fails if it checks only the committed records."""
        node = self.start(STRICT)
        producer = Producer(connection(node) | {"transactional.id": "open", "transaction.timeout.ms": 600_000})
        producer.init_transactions()
        producer.begin_transaction()
        producer.produce("t", key="1", value='{"n": 10}')
        producer.flush()
        with ThreadPoolExecutor() as pool:
            copied = pool.submit(self.copy, "t", ["1,0", "2,0"])
            self.eventually(lambda: len(node.command("consume", "t", "--json").splitlines()) >= 3)
            producer.commit_transaction()
            self.assertIn("line 1: duplicate key", copied.result())
        self.assertEqual(node.query("SELECT * FROM t"), ["1|10"])

    def test_records_of_producers(self):
        """Property: an INSERT sees the records of producers, and waits for an open one. Fails if it takes that for present or
        absent, or decides from a cache that is behind."""
        node = self.start(STRICT)
        producer = Producer(connection(node) | {"transactional.id": "open", "transaction.timeout.ms": 600_000})
        producer.init_transactions()
        for key, end, expected in ((1, producer.abort_transaction, "INSERT 0 1"), (2, producer.commit_transaction, DUPLICATE)):
            producer.begin_transaction()
            producer.produce("t", key=str(key), value='{"n": 10}')
            producer.flush()
            insert = f"INSERT INTO t VALUES ({key}, 0)"
            self.assertRaisesRegex(Failure, "statement timeout", node.query, "SET statement_timeout = 200", insert)
            end()
            self.assertEqual(self.result(insert), expected)
        plain = Producer(connection(node) | {"linger.ms": 0})
        for key in range(3, 40):
            for value, expected in (('{"n": 10}', DUPLICATE), (None, "INSERT 0 1")):
                plain.produce("t", key=str(key), value=value)
                plain.flush()
                self.assertEqual(self.result(f"INSERT INTO t VALUES ({key}, 0)"), expected)
        produce(node, "t", [{"key": "1", "value": '{"n": 11}'}])
        self.assertEqual(node.query("SELECT * FROM t WHERE n > 0"), ["1|11", "2|10"])

    def test_small_batch_limit(self):
        """Property: rows that exceed the topic's limit only together are stored. Fails if their batch is not split."""
        node = self.start(STRICT)
        node.command("topic", "alter", "t", "--config", "max.message.bytes=500")
        self.assertEqual(self.result("INSERT INTO t SELECT i, i FROM generate_series(1, 200) i"), "INSERT 0 200")
        self.assertEqual([int(record["key"]) for record in self.records("t")], list(range(1, 201)))

    def test_without_a_cache(self):
        """Property: the keys are checked while the cache has stopped. Fails if that counts as an empty table."""
        node = self.node = self.start_node("weir.sql.memory.max=8000000", "weir.sql.spill.max=0")
        self.session = self.connect()
        node.query("CREATE TABLE t (id int PRIMARY KEY, pad text) WITH (partitions = 1)")
        rows = "INSERT INTO t SELECT i, repeat('x', 2000) FROM generate_series({0} + 1, {0} + 500) i"
        node.query(*(rows.format(first) for first in range(0, 6000, 500)))
        insert = "INSERT INTO t VALUES (1), (2) ON CONFLICT DO NOTHING"
        self.eventually(lambda: self.result(insert), "53200")
        # The cache is not tried again at once, and the replay now fits.
        node.command("topic", "delete", "t")
        node.create_topic("t")
        produce(node, "t", [{"key": "1", "value": "{}"}])
        self.assertEqual(node.query(f"{insert} RETURNING id"), ["2"])

    def test_permissions(self):
        """Property: as in PostgreSQL, ON CONFLICT needs read and write, and a plain INSERT or COPY only write."""
        node = self.start_node(node_class=AuthenticatingNode)
        node.query(STRICT, "CREATE TABLE plain (id int PRIMARY KEY, n int)")
        (node.work / "password").write_text("a long password")
        node.command("user", "add", "bob", "--password-file", node.work / "password")
        for name in ("t", "plain"):
            node.command("acl", "allow", "bob", "write", "topic", name)
        command = Node.psql_command(node, "-U", "bob", "-v", "ON_ERROR_STOP=0", "-v", "VERBOSITY=sqlstate")
        options = {
            "env": node.environment | {"PGPASSWORD": "a long password"},
            "stdout": subprocess.PIPE,
            "stderr": subprocess.STDOUT,
        }

        def as_bob(*statements):
            return subprocess.run(command, input=";\n".join(statements), text=True, check=False, **options).stdout.splitlines()

        self.eventually(lambda: as_bob("INSERT INTO plain VALUES (1, 1)"), ["INSERT 0 1"])
        inserts = [f"INSERT INTO t VALUES ({key}, 0)" for key in range(3)]
        self.assertEqual(as_bob(*inserts, *inserts, "COPY t FROM STDIN"), ["INSERT 0 1"] * 3 + ["ERROR:  23505"] * 3 + ["COPY 0"])
        skipping = [f"{insert} ON CONFLICT DO NOTHING" for insert in inserts]
        self.assertEqual(as_bob(*skipping, "INSERT INTO plain VALUES (1, 1) ON CONFLICT DO NOTHING"), ["ERROR:  42501"] * 4)
        node.command("acl", "allow", "bob", "read", "topic", "t")
        self.eventually(lambda: as_bob(*skipping), ["INSERT 0 0"] * 3)


class TableOptionsTest(ConditionalTest):
    def test_partition_by(self):
        """Property: every kind of write keeps an account in one partition and in order. Fails if one hashes the whole key."""
        node = self.start(f"CREATE {EVENTS} WITH (partition_by = 'account')")
        accounts = [f"a{number}" for number in range(8)]
        for account in accounts:
            node.query(
                f"INSERT INTO events VALUES ('{account}', 1, 0), ('{account}', 2, 0)",
                f"INSERT INTO events VALUES ('{account}', 3, 0) ON CONFLICT DO NOTHING",
                f"UPDATE events SET n = 1 WHERE account = '{account}' AND version = 3",
            )
        self.copy("events", [f"{account},{version},0" for version in (9, 4, 8) for account in accounts])
        node.query("DELETE FROM events WHERE version = 2", 'ALTER TABLE events RENAME account TO "Owner"')
        node.command("topic", "alter", "events", "--partitions", "7")
        node.query("""INSERT INTO events SELECT "Owner", 5, 0 FROM events WHERE version = 1""")
        places = self.places("events")
        self.assertEqual([(len(where), versions) for where, versions in places.values()], [(1, [1, 2, 3, 3, 9, 4, 8, 2, 5])] * 8)
        self.assertGreater(len(set.union(*(where for where, _ in places.values()))), 1)
        node.query("ALTER TABLE events ALTER n TYPE text")
        (topic,) = [name for name in node.command("topic", "list").split() if name.startswith("events-")]
        self.assertEqual(self.places(topic), {account: (places[account][0], [1, 3, 9, 4, 8, 5]) for account in accounts})

    def test_added_partitions(self):
        """Property: conditional statements fail once keys have moved. Fails if a new definition accepts that silently."""
        definition = "CREATE OR REPLACE TABLE t (id int PRIMARY KEY, n int) WITH (on_conflict = 'error'{})"
        node = self.start(definition.format(""), "INSERT INTO t VALUES (1, 1)")
        self.assertIn("partitions = '4'", node.query("SHOW CREATE TABLE t")[0])
        node.command("topic", "alter", "t", "--partitions", "5")
        for statement in (
            "INSERT INTO t VALUES (1, 2)",
            "INSERT INTO t VALUES (2, 2) ON CONFLICT DO NOTHING",
            definition.format(""),
        ):
            self.assertEqual(self.result(statement), "55000")
        self.assertIn("5 partitions instead of 4", self.copy("t", ["2,2"]))
        node.query(definition.format(", partitions = 5"), "INSERT INTO t VALUES (2, 2)")
        self.assertEqual(self.result("INSERT INTO t VALUES (1, 2)"), DUPLICATE)

    def test_definitions(self):
        """Property: on_conflict can change, and partition_by cannot. Fails if an edit drops or breaks an option."""
        node = self.start(f"CREATE {EVENTS} WITH ({OPTIONS})", "INSERT INTO events VALUES ('ann', 1, 0)")
        again = "INSERT INTO events VALUES ('ann', 1, 1)"
        other = EVENTS.replace("events", "other")
        for statement, expected in (
            (f"CREATE {other} WITH (partition_by = 'version')", "22023"),
            (f"CREATE {other} WITH (partition_by = 'account,')", "22023"),
            (f"CREATE {other} WITH (on_conflict = 'ignore')", "22023"),
            ("CREATE TABLE other (n int) WITH (on_conflict = 'error', append_only = false)", "42P16"),
            (f"CREATE OR REPLACE {EVENTS}", "55000"),
            (f"CREATE OR REPLACE {EVENTS} WITH (partition_by = 'account, version')", "55000"),
            ("ALTER TABLE events DROP PRIMARY KEY, ADD PRIMARY KEY (version, account)", "42P16"),
            (f"CREATE OR REPLACE {EVENTS} WITH (partition_by = 'account')", "CREATE TABLE"),
            (again, "INSERT 0 1"),
            (f"CREATE OR REPLACE {EVENTS} WITH ({OPTIONS})", "CREATE TABLE"),
            (again, DUPLICATE),
            ("ALTER TABLE events ADD note text", "ALTER TABLE"),
            (again, DUPLICATE),
            ("ALTER TABLE events DROP PRIMARY KEY, ADD PRIMARY KEY (account, version, n)", "ALTER TABLE"),
            (again, DUPLICATE),
            ("ALTER TABLE events DROP PRIMARY KEY", "ALTER TABLE"),
            (again, "INSERT 0 1"),
        ):
            self.assertEqual(self.result(statement), expected, statement)
        self.assertEqual(node.query("SELECT count(*) FROM events"), ["2"])


class CachedWriteTest(ConditionalTest):
    def test_plans_equal_literals(self):
        """Property: a repeated write has the outcome of its first execution in a new session. Fails if a plan keeps a value."""
        columns = "(id int PRIMARY KEY, n int NOT NULL DEFAULT 5, price numeric(6,2), day date, tags text[])"
        node = self.start(f"CREATE TABLE cached {columns}", f"CREATE TABLE fresh {columns}")
        cases = {
            "INSERT INTO {} (id, price, day) VALUES ($1, $2, $3), ($1 + 100, 1, DEFAULT) RETURNING *, $2::text": [
                ["1", "1.005", "2026-03-29"], ["2", None, None], ["3", "2.555", "epoch"], [None, "1", None], ["4", "1e9", None],
            ],
            "INSERT INTO {} AS t (id, tags) VALUES ($1, $2) ON CONFLICT (id) DO UPDATE SET n = t.n / $3,"
            " tags = t.tags || excluded.tags WHERE t.id <> $4 RETURNING *": [
                ["1", "{a}", "1", "0"], ["1", "{b}", "2", "0"], ["1", "{c}", "0", "0"], ["1", "{c}", "0", "1"],
                ["7", "{}", "0", "0"], ["2", None, None, "0"],
            ],
            "UPDATE {} SET day = $1, n = n + $2 WHERE id = $3 AND n < 9 RETURNING *": [
                ["2026-01-01", "1", "2"], [None, "3", "2"], [None, "1", "2"], ["x", "1", "3"], [None, None, "3"],
                [None, "1", "99"], [None, "2147483647", "3"], [None, "1", None],
            ],
            "DELETE FROM {} WHERE id = $1 RETURNING n": [["1"], ["1"], ["101"], ["2"]],
        }  # fmt: skip
        for number, (statement, executions) in enumerate(cases.items()):
            for values in executions:
                cached = self.session.run_with(statement.format("cached"), values)
                fresh = self.connect().run_with(statement.format("fresh"), values)
                self.assertEqual((cached.state, cached.tag, cached.rows), (fresh.state, fresh.tag, fresh.rows), (number, values))
        self.assertEqual(node.query("SELECT * FROM cached"), node.query("SELECT * FROM fresh"))

    def test_plans_follow_the_session(self):
        """Property: plans are used, and yet each execution has its own defaults and the current definition."""
        self.start(
            "CREATE TABLE t (id int PRIMARY KEY, n int, token uuid DEFAULT gen_random_uuid(), at timestamptz DEFAULT now())"
        )
        run = self.session.run
        run("PREPARE add AS INSERT INTO t (id, n) VALUES ($1, 0) ON CONFLICT DO NOTHING")
        run("PREPARE set AS UPDATE t SET n = n + $2 WHERE id = $1")
        for key in range(5):
            run(f"EXECUTE add({key}); EXECUTE set({key}, 2); SELECT pg_sleep(0.002)")
        self.assertEqual(run("SELECT generic_plans FROM pg_prepared_statements").rows, [("4",), ("4",)])
        self.assertEqual(run("SELECT count(DISTINCT token), count(DISTINCT at), sum(n) FROM t").rows, [("5", "5", "10")])
        self.node.query("ALTER TABLE t ADD extra int DEFAULT 3", "UPDATE t SET extra = 4")
        run("EXECUTE add(9); EXECUTE set(1, 1)")
        self.assertEqual(run("SELECT n, extra FROM t WHERE id IN (1, 9)").rows, [("3", "4"), ("0", "3")])
        self.assertEqual(self.result("BEGIN READ ONLY; EXECUTE add(10)"), "25006")
