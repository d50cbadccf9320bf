"""Schemas, the search path, isolated loads, and the plain views that depend on their reader."""

import subprocess
import unittest

from support.postgres import PostgresTest
from support.waiting import WAIT_SECONDS, Failure

SHOP = """
CREATE SOURCE orders (id int, amount int) WITH (topic = 'orders', format = 'json', on_error = 'dead_letter');
CREATE TABLE limits (id int PRIMARY KEY, most int) WITH (topic = 'shop-limits');
CREATE FUNCTION taxed(amount int) RETURNS int RETURN amount * {factor};
CREATE MATERIALIZED VIEW revenue AS SELECT id, sum(taxed(amount)) AS total FROM orders GROUP BY id;
CREATE INDEX by_total ON revenue (total);
CREATE SINK export AS SELECT * FROM revenue WITH (topic = 'exports', format = 'json');
CREATE SOURCE exported (total bigint) WITH (topic = 'exports', format = 'json');
CREATE SINK warehouse AS SELECT * FROM revenue WITH (connector = 'postgres', url = '{url}');
CREATE ALERT large AS SELECT id, total FROM revenue KEY (id)
  NOTIFY email(to => 'boss@shop.example', subject => 'total {{{{total}}}}', body => '');
"""


class SchemaTest(PostgresTest):
    def setUp(self):
        self.node = self.start_node()

    def assert_rejected(self, message, *statements):
        with self.assertRaisesRegex(Failure, message):
            self.node.query(*statements)

    def load(self, text, *options):
        (self.node.work / "shop.sql").write_text(text)
        return self.node.run("sql", "load", self.node.work / "shop.sql", *options)

    def test_a_copy_affects_nothing_outside(self):
        """Fails if the copy of a file reaches a view, a topic, a target or a recipient of production."""
        node, postgres = self.node, self.start_postgres()
        node.create_topic("orders")
        production, changed = (SHOP.format(url=postgres.url(), factor=factor) for factor in (2, 100))
        self.load(production)
        self.load(changed, "--schema", "dev")
        self.assertIn("materialized view dev.revenue is unchanged", self.load(changed, "--schema", "dev").stdout)
        node.command("sql", "load", "--schema", "dev", "-e", "INSERT INTO limits VALUES (1, 5)")
        node.produce_lines("orders", ['{"id": 1, "amount": 3}', "bad"])
        self.eventually(lambda: node.query("SELECT total FROM dev.exported"), ["300"])
        self.eventually(lambda: node.sink_records("dev.warehouse"), [("1", '{"id":1,"total":300}')])
        self.eventually(lambda: len(node.firings("dev.large")), 1)
        node.restart()
        with self.assertRaisesRegex(Failure, "has objects that were loaded without --live"):
            self.load(changed, "--schema", "dev", "--live")
        for statement in (
            "DROP SINK public.export",
            "INSERT INTO public.limits VALUES (1, 1)",
            "CREATE VIEW public.v AS SELECT 1",
        ):
            with self.assertRaisesRegex(Failure, "isolated load"):
                node.command("sql", "load", "--schema", "dev", "-e", statement)
        self.assertEqual(node.query("SELECT count(*) FROM limits", "SELECT count(*) FROM dev.limits"), ["0", "1"])
        self.assertEqual({one["unit"] for one in node.objects().values()}, {"shop.sql", "dev:shop.sql"})

        self.load("", "--schema", "dev")
        node.query("DROP SCHEMA dev")
        node.produce_lines("orders", ['{"id": 2, "amount": 4}'])
        self.eventually(lambda: node.query("SELECT total FROM exported ORDER BY 1"), ["6", "8"])
        self.eventually(lambda: postgres.query("SELECT total FROM warehouse ORDER BY 1"), ["6", "8"])
        self.eventually(lambda: {mail["Subject"] for mail in node.mail.messages}, {"total 6", "total 8"})

    def test_a_copy_does_not_mix_with_other_objects(self):
        """Fails if a prefix, a forgotten --live or SET SCHEMA lets a copy reach production, or its test rows do."""
        node = self.node

        def assert_refused(message, text, *options):
            with self.assertRaisesRegex(Failure, message):
                self.load(text, "--unit", "other", *options)

        table = "CREATE TABLE stock (id int PRIMARY KEY)"
        node.query(f"{table} WITH (topic = 'shop.stock')", "CREATE SCHEMA shop", "CREATE VIEW shop.own AS SELECT 1 AS n")
        node.create_topic("shop.foreign")
        assert_refused('topic "shop.stock", which is in use', table, "--schema", "shop")
        assert_refused(
            'topic "shop.foreign", which is in use', "CREATE SINK s FROM stock WITH (topic = 'foreign')", "--schema", "shop"
        )
        assert_refused("not part of a copy", "CREATE OR REPLACE VIEW own AS SELECT 2 AS n", "--schema", "shop")
        self.load("CREATE SINK s FROM stock WITH (topic = 'feed')", "--schema", "team", "--live")
        assert_refused("loaded with --live", "CREATE OR REPLACE SINK s FROM stock WITH (topic = 'feed')", "--schema", "team")

        self.load("CREATE TABLE t (id int PRIMARY KEY)", "--schema", "team", "--live", "--unit", "tables")
        assert_refused("loaded with --live", "INSERT INTO t VALUES (666)", "--schema", "team")
        node.query("CREATE TABLE shop.by_hand (id int PRIMARY KEY); CREATE SINK shop.out FROM shop.by_hand")
        for statement in ("TRUNCATE by_hand", "ALTER SINK out PAUSE"):
            assert_refused("not part of a copy", statement, "--schema", "shop")
        node.query("DROP TABLE team.t")
        self.load("", "--schema", "team", "--live")
        with self.assertRaisesRegex(Failure, "loaded with --live"):
            node.command("sql", "load", "--schema", "team", "-e", "ALTER SINK s REVERT")

        views = "CREATE VIEW w AS SELECT id * {} AS n FROM stock;"
        self.load(views.format(1) + "CREATE MATERIALIZED VIEW v AS SELECT * FROM w", "--schema", "draft")
        self.assertIn("part of a copy", node.psql("ALTER MATERIALIZED VIEW draft.v SET SCHEMA public").stderr)
        with self.assertRaisesRegex(Failure, "an object of another schema"):
            self.load(views.format(1000), "--schema", "draft")

        for _ in range(2):
            self.load(table, "--schema", "dev")
            node.query("INSERT INTO dev.stock VALUES (666)", "DROP SCHEMA dev CASCADE")
        assert_refused("has the records of a copy", table, "--schema", "dev", "--live")
        self.load(table, "--schema", "dev")
        node.query("INSERT INTO dev.stock VALUES (666)", "ALTER TABLE dev.stock SET SCHEMA shop")
        self.load(table, "--schema", "dev")
        self.assertEqual(node.query("SELECT * FROM shop.stock", "SELECT count(*) FROM dev.stock"), ["666", "0"])
        self.assertIn("no schema of search_path exists", node.psql("SET search_path = dve", "DELETE FROM stock").stderr)

    def test_search_path(self):
        """Fails if a write falls back to public, or if a stored view or a cached plan follows a later path."""
        query = self.node.query
        query(
            "CREATE TABLE t (id int PRIMARY KEY, v text); CREATE SCHEMA a; CREATE SCHEMA b", "INSERT INTO t VALUES (1, 'public')"
        )
        in_a = "SET search_path = missing, a"
        query(in_a, "CREATE VIEW early AS SELECT v FROM t")
        for statement in ("DROP TABLE t", "INSERT INTO t VALUES (2, '')", "DELETE FROM t", "ALTER TABLE t ADD x int"):
            self.assert_rejected('"a.t" does not exist', in_a, statement)
        query(
            in_a,
            "CREATE TABLE t (id int PRIMARY KEY, v text)",
            "INSERT INTO t VALUES (1, 'a')",
            "CREATE TABLE u AS SELECT * FROM t",
        )
        query(in_a, "ALTER TABLE t ALTER id TYPE bigint")
        query("CREATE MATERIALIZED VIEW m AS SELECT id, max(v) AS v FROM t GROUP BY id", "REFRESH MATERIALIZED VIEW m")
        query(in_a, "CREATE MATERIALIZED VIEW m AS SELECT id, max(v) AS v FROM t GROUP BY id", "REFRESH MATERIALIZED VIEW m")
        lookups = ["SELECT v FROM m WHERE id = 1"] * 4
        self.assertEqual(query(*lookups, in_a, *lookups), ["public"] * 4 + ["a"] * 4)
        self.assertEqual(query(in_a, "SELECT * FROM early", "SELECT u.v FROM u", "SELECT current_schema"), ["public", "a", "a"])

        query("CREATE INDEX by_v ON a.m (v)", "ALTER MATERIALIZED VIEW a.m SET SCHEMA b")
        self.assert_rejected("of another schema depends on it", "DROP SCHEMA a CASCADE")
        self.assert_rejected('schema "c" does not exist', "CREATE VIEW c.v AS SELECT 1")
        self.node.restart()
        self.assertEqual(query("SELECT b.m.v FROM b.m", "SELECT schemaname FROM pg_indexes WHERE indexname = 'by_v'"), ["a", "b"])
        listed = (
            "SELECT table_schema || '.' || table_name FROM information_schema.tables WHERE table_schema IN ('a', 'b') ORDER BY 1"
        )
        self.assertEqual(query(listed), ["a.early", "a.t", "a.u", "b.m"])
        query("DROP SCHEMA a, b CASCADE")
        self.assertEqual(sorted(self.node.objects()), ["m", "t"])

    def test_dotted_names_are_adopted(self):
        self.node.query('CREATE TABLE "old.t" (id int)', 'INSERT INTO "old.t" VALUES (7)')
        self.assertIn('such as "old.t"', self.node.psql("CREATE SCHEMA old").stderr)
        self.assertEqual(self.node.query("SET search_path = old", "SELECT * FROM t", 'SELECT * FROM "old.t"'), ["7", "7"])

    def test_another_database_name_warns_once(self):
        command = [*self.node.psql_command()[:-1], "dev", "-c", "SELECT 1", "-c", "CREATE SCHEMA a", "-c", "DROP SCHEMA a"]
        done = subprocess.run(command, capture_output=True, text=True, check=True, timeout=WAIT_SECONDS)
        self.assertEqual(done.stderr.count('changes the database "weir"'), 1)

    def test_default_of_append_only(self):
        setup = ["SET weir.default_append_only = off", "CREATE TABLE a (n int)", "CREATE TABLE b AS SELECT 1 AS n"]
        self.assertEqual(self.node.query(*setup, "DELETE FROM a", "UPDATE b SET n = 2", "SELECT * FROM b"), ["2"])

    def test_a_plain_view_sees_its_reader(self):
        """Fails if a view, or one that reads it, keeps the setting or the time of its creation."""
        query = self.node.query
        query("CREATE TABLE t (tenant text, at timestamptz)", "INSERT INTO t VALUES ('x', '2020-01-01'), ('y', '2999-01-01')")
        query(
            "CREATE VIEW mine AS SELECT * FROM t WHERE tenant = current_setting('app.tenant', true)",
            "CREATE VIEW ages AS SELECT tenant, now() > at AS is_past, now() AS read_at FROM mine",
        )
        self.node.restart()
        read = "SELECT tenant, is_past, read_at = now() FROM ages"
        self.assertEqual(query(read, "SET app.tenant = 'x'", read, "SET app.tenant = 'y'", read), ["x|t|t", "y|f|t"])
        self.assert_rejected("only be read by ad hoc queries", "CREATE MATERIALIZED VIEW stored AS SELECT * FROM ages")
        query("CREATE VIEW named AS SELECT tenant, current_user AS reader FROM t")
        self.assertIn("WARNING", self.node.psql("CREATE MATERIALIZED VIEW stored AS SELECT * FROM named").stderr)


if __name__ == "__main__":
    unittest.main()
