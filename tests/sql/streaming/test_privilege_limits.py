"""A privilege allows its own statement and no other, and no error names what it does not reach."""

import itertools

from secured import SecuredTest
from support.endpoints import Listener
from support.waiting import Failure

# Each statement, and the privileges that it needs.
WRITES = {
    "INSERT INTO {} VALUES (2, 0)": {"INSERT"},
    "INSERT INTO {} SELECT 3, 0": {"INSERT"},
    "INSERT INTO {} VALUES (1, 11)": {"INSERT", "UPDATE"},
    "INSERT INTO {} SELECT 1, 12": {"INSERT", "UPDATE"},
    "INSERT INTO {} VALUES (4, 0) RETURNING id": {"INSERT", "SELECT"},
    "INSERT INTO {} VALUES (1, 0) ON CONFLICT DO NOTHING": {"INSERT", "SELECT"},
    "INSERT INTO {} VALUES (1, 0) ON CONFLICT (id) DO UPDATE SET n = 13": {"INSERT", "UPDATE", "SELECT"},
    "SELECT * FROM {}": {"SELECT"},
    "UPDATE {} SET n = 14 WHERE id = 1": {"UPDATE", "SELECT"},
    "DELETE FROM {} WHERE id = 1": {"DELETE", "SELECT"},
    "TRUNCATE {}": {"TRUNCATE"},
}
PRIVILEGES = ("SELECT", "INSERT", "UPDATE", "DELETE", "TRUNCATE")


class RowPrivilegeTest(SecuredTest):
    def allowed_statements(self, table):
        self.node.query(f"TRUNCATE {table}", f"INSERT INTO {table} VALUES (1, 10)")
        allowed = []
        for statement in WRITES:
            before = self.node.query(f"SELECT * FROM {table} ORDER BY id")
            try:
                self.query_as("bob", statement.format(table))
                allowed.append(statement)
            except Failure as failure:
                self.assertRegex(str(failure), "permission denied|duplicate key")
                self.assertEqual(self.node.query(f"SELECT * FROM {table} ORDER BY id"), before, statement)
        return allowed

    def assert_allows(self, table, held):
        expected = [statement for statement, needed in WRITES.items() if needed <= set(held)]
        self.assertEqual(self.allowed_statements(table), expected, held)

    def test_each_statement_needs_its_privilege(self):
        admin = self.node.query
        admin("CREATE TABLE billing.stock (id int PRIMARY KEY, n int)")
        for target in ("billing.stock", "ALL TABLES IN SCHEMA billing"):
            for privilege in PRIVILEGES:
                admin(f"GRANT {privilege} ON {target} TO bob")
                self.assert_allows("billing.stock", [privilege])
                admin(f"GRANT ALL ON {target} TO bob", f"REVOKE {privilege} ON {target} FROM bob")
                self.assert_allows("billing.stock", [other for other in PRIVILEGES if other != privilege])
                admin(f"REVOKE ALL ON {target} FROM bob")
                self.assertEqual(self.query_as("bob", "SHOW GRANTS"), [])

    def test_the_table_disappears_with_the_last_privilege(self):
        self.node.query("GRANT INSERT, DELETE ON orders TO bob", "REVOKE DELETE ON orders FROM bob")
        self.assertEqual(self.query_as("bob", "SHOW GRANTS"), ["user|bob|table|orders|f|insert|allow|*"])
        self.assert_rejected("GRANT DELETE ON orders", "bob", "DELETE FROM orders")
        self.node.query("REVOKE INSERT ON orders FROM bob")
        self.assert_rejected("does not exist", "bob", "INSERT INTO orders VALUES (2, 0)")

    def test_copy_replaces_no_row(self):
        self.node.query("GRANT INSERT ON orders TO bob")
        file = self.node.work / "rows"
        file.write_text("2\t20\n1\t0\n")
        self.assert_rejected("duplicate key", "bob", f"\\copy orders FROM {file}")
        file.write_text("2\t20\n")
        self.query_as("bob", f"\\copy orders FROM {file}")
        self.assertEqual(self.node.query("SELECT * FROM orders ORDER BY id"), ["1|10", "2|20"])

    def test_an_endpoint_replaces_no_row(self):
        listener = Listener(self.node)
        self.node.restart()
        self.node.query("GRANT INSERT ON orders TO finance")
        self.query_as("alice", "CREATE ENDPOINT billing.add AS INSERT INTO orders VALUES (2, 0)")
        listener.wait_until_ready()
        self.assertEqual([listener.call("/billing/add", {}, 1)[0] for _ in range(2)], [200, 409])

    def test_a_grant_ends_the_open_default(self):
        self.node.overrides.append("allow.everyone.if.no.acl.found=true")
        self.node.restart()
        self.node.query("CREATE TABLE stock (id int PRIMARY KEY, n int)")
        self.assert_allows("stock", PRIVILEGES)
        self.node.query("GRANT INSERT ON stock TO bob")
        self.assert_allows("stock", ["INSERT"])


class SchemaPrivilegeTest(SecuredTest):
    def test_a_grant_ends_with_its_schema(self):
        admin = self.node.query
        self.node.command("acl", "allow", "bob", "read", "topic", "billing.*")
        admin("DROP SCHEMA billing CASCADE", "CREATE SCHEMA billing; CREATE TABLE billing.pay (n int)")
        self.eventually(lambda: self.query_as("alice", "SHOW GRANTS"), ["role|finance|table|orders|f|read|allow|*"])
        self.assert_rejected("does not exist", "alice", "SELECT * FROM billing.pay")
        self.assertEqual(self.query_as("bob", "SELECT count(*) FROM billing.pay"), ["0"])

    def test_a_team_can_recreate_its_schema(self):
        self.query_as("alice", "DROP SCHEMA billing CASCADE", "CREATE SCHEMA billing", "CREATE TABLE billing.pay (n int)")
        self.assertEqual(self.query_as("alice", "SELECT count(*) FROM billing.pay"), ["0"])
        self.node.query("DROP SCHEMA billing CASCADE")
        self.eventually(lambda: self.query_as("alice", "SHOW GRANTS"), ["role|finance|table|orders|f|read|allow|*"])

    def test_a_kept_grant_does_not_open_the_schema_of_another_user(self):
        self.query_as("alice", "DROP SCHEMA billing CASCADE")
        self.node.query("CREATE SCHEMA billing", "CREATE TABLE billing.pay (n int)")
        self.eventually(lambda: self.query_as("alice", "SHOW GRANTS"), ["role|finance|table|orders|f|read|allow|*"])
        self.assert_rejected("does not exist", "alice", "SELECT * FROM billing.pay")

    def test_a_kept_grant_can_be_revoked(self):
        self.query_as("alice", "DROP SCHEMA billing CASCADE")
        self.assert_rejected('schema "biling" does not exist', None, "REVOKE ALL ON SCHEMA biling FROM finance")
        self.node.query("REVOKE ALL ON SCHEMA billing FROM finance")
        self.assertEqual(self.query_as("alice", "SHOW GRANTS"), ["role|finance|table|orders|f|read|allow|*"])

    def test_a_grant_opens_no_dropped_table(self):
        admin = self.node.query
        admin("CREATE TABLE billing.pay (n int)", "INSERT INTO billing.pay VALUES (1)", "DROP TABLE billing.pay")
        self.assert_rejected('truncated or moved objects: "billing.pay"', None, "GRANT ALL ON SCHEMA billing TO bob")
        admin("GRANT ALL ON SCHEMA billing TO finance", "GRANT SELECT ON ALL TABLES IN SCHEMA billing TO bob")
        self.assert_rejected("does not exist", "bob", 'SELECT * FROM topics."billing.pay"')
        admin('GRANT SELECT ON topics."billing.pay" TO bob', "GRANT ALL ON SCHEMA billing TO bob")

    def test_a_revoke_that_changes_nothing_fails(self):
        self.node.query("CREATE TABLE billing.pay (n int)", "GRANT SELECT ON ALL TABLES IN SCHEMA billing TO bob")
        for privilege in ("billing.pay FROM bob", "billing.pay FROM finance", 'topics."billing.pay" FROM finance'):
            self.assert_rejected("would remain", None, f"REVOKE SELECT ON {privilege}")

    def test_a_grant_opens_no_dropped_sink(self):
        self.node.query("CREATE SINK billing.export FROM orders", "DROP SINK billing.export")
        self.assert_rejected('moved objects: "billing.export"', None, "GRANT ALL ON SCHEMA billing TO bob")

    def test_a_grant_opens_no_predecessor(self):
        admin = self.node.query
        admin("CREATE TABLE pay (n int)", "INSERT INTO pay VALUES (1)", "DROP TABLE pay")
        admin("CREATE TABLE pay (n int, m int)", "INSERT INTO pay VALUES (2, 2)", "GRANT ALL ON pay TO bob")
        widen = "CREATE OR REPLACE TABLE pay (n int, m int) WITH (start_offsets = 'earliest')"
        self.assert_rejected("permission denied", "bob", widen)
        self.assertEqual(self.query_as("bob", "SELECT n FROM pay"), ["2"])


class FunctionTest(SecuredTest):
    MASK = "CREATE OR REPLACE FUNCTION billing.mask(x {}) RETURNS text RETURN {}"
    DENIED = "an object that you are not authorized to replace"

    def setUp(self):
        super().setUp()
        self.node.query("CREATE TABLE cards (card varchar)", "INSERT INTO cards VALUES ('4111')")
        self.query_as("alice", self.MASK.format("text", "left(x, 1)"))
        self.node.query("CREATE VIEW masking AS SELECT billing.mask(card) AS card FROM cards")

    def test_a_changed_function_unmasks_nothing(self):
        self.node.query("DROP VIEW masking", "CREATE MATERIALIZED VIEW billing.masked AS SELECT billing.mask(card) FROM cards")
        for kind in ("text", "bigint"):
            self.assert_rejected(self.DENIED, "alice", self.MASK.format(kind, "x::text"))
        self.eventually(lambda: self.query_as("alice", "SELECT * FROM billing.masked"), ["4"])
        self.node.query("GRANT SELECT ON cards TO alice")
        self.query_as("alice", self.MASK.format("text", "x"))

    def test_a_computed_column_stays_masked(self):
        self.node.query("CREATE SOURCE raw (card varchar, short AS billing.mask(card)) WITH (topic = 'cards')")
        self.node.query("CREATE MATERIALIZED VIEW masked AS SELECT short FROM raw")
        self.query_as("alice", "DROP FUNCTION billing.mask FORCE")
        self.assert_rejected(self.DENIED, "alice", self.MASK.format("text", "x"))

    def test_a_recreated_function_unmasks_nothing(self):
        self.node.query("CREATE MATERIALIZED VIEW masked AS SELECT * FROM masking")
        self.query_as("alice", "DROP FUNCTION billing.mask FORCE")
        self.assert_rejected(self.DENIED, "alice", self.MASK.format("text", "x"))
        self.query_as("alice", self.MASK.format("text", "left(x, 1)"))
        self.assert_rejected("permission denied", "alice", self.MASK.format("text", "x"))
        self.node.query("ALTER MATERIALIZED VIEW masked RESUME")
        self.eventually(lambda: self.node.query("SELECT * FROM masked"), ["4"])


class HiddenNameTest(SecuredTest):
    def test_no_alter_names_a_hidden_input(self):
        admin = self.node.query
        view = "CREATE OR REPLACE MATERIALIZED VIEW shown AS SELECT id, max({}) AS card FROM hidden_cards GROUP BY id"
        admin("CREATE TABLE hidden_cards (id int, card text)", "INSERT INTO hidden_cards VALUES (1, '4111')")
        admin(view.format("card"), "REFRESH MATERIALIZED VIEW shown", "GRANT ALL ON shown TO finance")
        self.query_as("alice", "CREATE MATERIALIZED VIEW billing.own AS SELECT * FROM shown")
        self.query_as("alice", "CREATE SINK billing.copy FROM billing.own")
        self.eventually(lambda: admin('SELECT count(*) FROM topics."billing.copy"'), ["1"])
        self.node.command("topic", "delete-records", "hidden_cards", "--before", "end")
        admin(view.format("left(card, 1)"))
        self.assert_rejected("belong to another user", "alice", "ALTER MATERIALIZED VIEW billing.own REVERT")
        self.assert_rejected('denied for "shown"', "alice", "ALTER MATERIALIZED VIEW shown OWNER TO CURRENT_USER")
        objects = ("MATERIALIZED VIEW shown", "MATERIALIZED VIEW billing.own", "SINK billing.copy")
        actions = ("REVERT", "OWNER TO CURRENT_USER", "PAUSE", "RESUME", "REBUILD", "DISCARD", "ACCEPT")
        for action, name in itertools.product(actions, objects):
            try:
                messages = self.psql_as("alice", f"ALTER {name} {action}").stderr
            except Failure as failure:
                messages = str(failure)
            self.assertNotIn("hidden_cards", messages, f"{name} {action}")
