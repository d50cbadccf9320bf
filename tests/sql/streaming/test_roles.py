"""The SQL statements for roles and privileges, and the objects that a role owns."""

import base64
import concurrent.futures
import contextlib
import json
import subprocess
import unittest
import urllib.error
import urllib.request

from secured import SecuredTest
from support.waiting import WAIT_SECONDS, Failure


class RoleTest(SecuredTest):
    def test_privileges(self):
        """Fails if a privilege gives more or less than its statements need, or applies later than its GRANT or REVOKE."""
        admin = self.node.query
        self.assertEqual(self.query_as("alice", "SELECT amount FROM orders"), ["10"])
        self.assert_rejected("permission denied", "alice", "INSERT INTO orders VALUES (2, 0)")
        self.assert_rejected("does not exist", "bob", "SELECT * FROM orders")
        self.assert_rejected("alter the cluster", "alice", "GRANT finance TO bob")
        self.query_as("alice", "CREATE TABLE billing.rates (id int PRIMARY KEY)", "INSERT INTO billing.rates VALUES (1)")
        admin("GRANT SELECT, UPDATE ON orders TO bob", "GRANT SELECT ON ALL TABLES IN SCHEMA billing TO bob")
        self.assertEqual(self.query_as("bob", "UPDATE orders SET amount = 11", "SELECT * FROM billing.rates"), ["1"])
        self.assert_rejected("permission denied", "bob", "DROP TABLE billing.rates")
        listed = "SELECT grantee, privilege_type FROM information_schema.role_table_grants WHERE grantee <> 'weir' ORDER BY 1, 2"
        self.assertEqual(admin(listed), ["bob|SELECT", "bob|UPDATE", "finance|SELECT"])
        self.assertEqual(self.query_as("alice", listed), ["finance|SELECT"])

        admin("CREATE SOURCE raw (id int) WITH (topic = 'orders-v1', format = 'json')", "GRANT SELECT ON raw TO bob")
        admin("REVOKE ALL ON orders FROM bob", "REVOKE SELECT ON ALL TABLES IN SCHEMA billing FROM bob")
        self.assertEqual(self.query_as("bob", "SELECT DISTINCT id FROM raw"), ["1"])
        granted = ["user|bob|source|raw|f|read|allow|*"]
        self.assertEqual(self.query_as("bob", "SHOW GRANTS", "SHOW ROLES"), granted)
        self.assertEqual(admin("SHOW ROLES"), ["finance|group|finance-team", "finance|user|alice"])
        admin("DROP ROLE finance")
        self.assertEqual(admin("SHOW GRANTS", "SHOW ROLES"), granted)

    def test_mistakes_change_nothing(self):
        before = self.node.query("SHOW GRANTS", "SHOW ROLES")
        for message, statement in {
            "already exists": "CREATE ROLE alice",
            'role "finances" does not exist': "GRANT finance, finances TO bob",
            "only users and groups": "GRANT finance TO PUBLIC",
            "a group cannot have privileges": "GRANT SELECT ON orders TO bob, GROUP g",
            "public cannot have privileges": "GRANT ALL ON SCHEMA public TO bob",
            '"missing" does not exist': "GRANT SELECT ON orders, missing TO bob",
        }.items():
            self.assert_rejected(message, None, statement)
        self.assertEqual(self.node.query("SHOW GRANTS", "SHOW ROLES"), before)

    def test_a_new_password_is_a_new_user(self):
        """Fails if a user with a password runs the objects of the identity provider's user who had that name."""
        self.node.query("GRANT finance TO USER carol")
        self.query_as("carol", "CREATE MATERIALIZED VIEW billing.hers AS SELECT amount FROM orders")
        self.node.command("user", "add", "carol")
        self.eventually(lambda: self.is_paused("billing.hers"))
        request = urllib.request.Request(self.node.url + "/views", headers={"Authorization": "Basic YWxpY2U6c2VjcmV0"})  # alice
        with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request, timeout=WAIT_SECONDS) as response:
            self.assertIn("OWNER TO", response.read().decode())
        self.node.query("REASSIGN OWNED BY carol TO carol")
        self.eventually(lambda: self.is_paused("billing.hers"), False)

    def test_ownership(self):
        """Fails if an object depends on the login of its author, or runs on after its owner has lost the role."""
        create = "CREATE MATERIALIZED VIEW billing.{} AS SELECT sum(amount) FROM orders"
        self.assert_rejected("use SET ROLE", "carol", create.format("shared"))
        self.assert_rejected("permission denied to set role", "bob", "SET ROLE finance")
        self.assert_rejected("permission denied to set role", "bob", "SELECT set_config('role', 'finance', false)")
        self.assertEqual(self.query_as("carol", "SET ROLE finance", create.format("shared"), "SELECT current_user"), ["carol"])
        self.query_as(
            "alice", create.format("own"), create.format("given"), "ALTER MATERIALIZED VIEW billing.given OWNER TO finance"
        )
        self.node.query("CREATE TABLE private (n int)", "GRANT SELECT ON private TO alice")
        self.assert_rejected(
            "could not run as its owner",
            "alice",
            "SET ROLE finance",
            "CREATE MATERIALIZED VIEW billing.m AS SELECT * FROM private",
        )
        self.assert_rejected("owns objects", None, "DROP ROLE finance")
        self.query_as("alice", create.format("shared").replace("CREATE", "CREATE OR REPLACE"))

        self.node.query("REVOKE finance FROM alice")
        self.eventually(lambda: self.is_paused("billing.own"))
        self.node.query("INSERT INTO orders VALUES (2, 5)")
        self.eventually(lambda: self.query_as("carol", "SELECT * FROM billing.shared, billing.given"), ["15|15"])
        self.node.query("GRANT finance TO alice")
        self.eventually(lambda: self.query_as("alice", "SELECT * FROM billing.own"), ["15"])

    def test_a_file_of_a_role(self):
        """Fails if a load without --role takes the objects, or if an error about the team's own objects is hidden."""
        file, login = self.node.work / "billing.sql", self.node.work / "alice.properties"
        login.write_text(
            "security.protocol=SASL_PLAINTEXT\nsasl.mechanism=SCRAM-SHA-256\nsasl.jaas.config="
            'org.apache.kafka.common.security.scram.ScramLoginModule required username="alice" password="secret";\n'
        )

        def load(text, *options):
            file.write_text(text)
            self.node.command("sql", "load", file, "--schema", "billing", "--live", "--command-config", login, *options)

        view = "CREATE MATERIALIZED VIEW totals AS SELECT id{} FROM orders"
        load(view.format(", amount"), "--role", "finance")
        load(view.format(", amount") + "; CREATE MATERIALIZED VIEW added AS SELECT id FROM totals")
        self.query_as("alice", "CREATE VIEW billing.reader AS SELECT amount FROM billing.totals")
        with self.assertRaisesRegex(Failure, 'column "amount" does not exist'):
            load(view.format(""))
        self.node.query("CREATE VIEW secret AS SELECT amount FROM billing.totals")
        with self.assertRaisesRegex(Failure, "not authorized to describe"):
            load(view.format(""))
        self.query_as("alice", "CREATE MATERIALIZED VIEW billing.own AS SELECT id FROM orders")
        self.node.query("REVOKE finance FROM alice")
        self.eventually(lambda: self.is_paused("billing.own"))
        self.assertEqual([self.is_paused(f"billing.{name}") for name in ("totals", "added")], [False, False])
        self.assertIn("keeps its topic", self.node.psql("ALTER TABLE orders SET SCHEMA billing").stderr)

    def test_a_plain_view_sees_the_user_and_its_roles(self):
        self.node.query(
            "CREATE VIEW me AS SELECT current_user AS name, pg_has_role('finance', 'member') AS is_member",
            "GRANT SELECT ON me TO PUBLIC",
        )
        rows = [self.query_as(user, "SELECT * FROM me") for user in ("alice", "bob", "carol")]
        self.assertEqual(rows, [["alice|t"], ["bob|f"], ["carol|t"]])


class ObjectPrivilegeTest(SecuredTest):
    def setUp(self):
        super().setUp()
        self.node.query(
            "CREATE TABLE customers (id int PRIMARY KEY, city text, card text) WITH (partitions = 1)",
            "INSERT INTO customers VALUES (1, 'Lyon', '4111'), (2, 'erased', '4222')",
            "ALTER TABLE customers DROP COLUMN card",
        )

    def produce(self, topic, key, value):
        file = self.node.work / "record"
        file.write_text(f"{key}|{json.dumps(value)}\n")
        self.node.command("produce", topic, file, "-k", "|")

    def load_accepting(self, *words):
        line = [self.node.weir, "sql", "load", *words, "--yes", "--data-dir", self.node.work / "data"]
        subprocess.run(line, check=True, capture_output=True, env=self.node.environment, timeout=WAIT_SECONDS)

    def stored_objects(self):
        (file,) = (self.node.work / "data").rglob("objects")
        return file.read_text(errors="replace")

    def readable_topics(self, user):
        topics = [line.split()[0] for line in self.node.command("topic", "list").splitlines()[1:]]
        readable = []
        for topic in topics:
            with contextlib.suppress(Failure):
                self.query_as(user, f'SELECT count(*) FROM topics."{topic}"')
                readable.append(topic)
        return readable

    def test_a_privilege_follows_its_object_and_ends_with_it(self):
        admin, view = self.node.query, "CREATE OR REPLACE MATERIALIZED VIEW {} AS SELECT {} FROM customers"
        admin(view.format("report", "count(*)"), "GRANT SELECT ON report TO bob", "GRANT SELECT, UPDATE ON customers TO bob")
        admin(
            "ALTER MATERIALIZED VIEW report RENAME TO kept",
            view.format("kept", "max(id)"),
            view.format("report", "city"),
            "ALTER TABLE customers ALTER city TYPE text USING upper(city)",
            "ALTER TABLE customers RENAME TO people",
        )
        self.node.restart()
        self.eventually(lambda: self.query_as("bob", "SELECT * FROM kept"), ["2"])
        self.assertEqual(self.query_as("bob", "UPDATE people SET city = city || '!' WHERE id = 1 RETURNING city"), ["LYON!"])
        self.assert_rejected("does not exist", "bob", "SELECT * FROM report")
        self.assertEqual(self.readable_topics("bob"), [])
        admin("DROP TABLE people CASCADE; CREATE TABLE people (id int); CREATE MATERIALIZED VIEW kept AS SELECT * FROM people")
        self.assert_rejected("does not exist", "bob", "SELECT * FROM kept")
        self.assert_rejected("does not exist", "bob", "SELECT * FROM people")
        self.assertEqual(self.query_as("bob", "SHOW GRANTS"), [])

    def test_a_file_keeps_the_privileges_of_its_objects(self):
        def load(text):
            file = self.node.work / "report.sql"
            file.write_text(text)
            self.load_accepting(file)

        load("CREATE MATERIALIZED VIEW report AS SELECT count(*) FROM customers")
        self.node.query("GRANT SELECT ON report TO bob")
        load("CREATE MATERIALIZED VIEW report AS SELECT max(id) + 1 FROM customers")
        self.eventually(lambda: self.query_as("bob", "SELECT * FROM report"), ["3"])
        load("CREATE VIEW other AS SELECT 1")
        self.node.query("ALTER MATERIALIZED VIEW report REVERT")
        self.eventually(lambda: self.query_as("bob", "SELECT * FROM report"), ["3"])

    def test_a_table_shows_only_its_current_rows(self):
        """Fails if the reader of a table finds a deleted row, by a query of the past or with an object that replays the topic."""
        self.node.query(
            "INSERT INTO customers SELECT i, 'other' FROM generate_series(3, 300000) i",  # several epochs
            "DELETE FROM customers WHERE id = 2",
            "GRANT SELECT ON customers TO finance",
        )
        for statement in (
            "SELECT * FROM customers AS OF '2020-01-01 00:00:00+00'",
            "SELECT c.city FROM orders o JOIN customers FOR SYSTEM_TIME AS OF o._timestamp c ON c.id = o.id",
        ):
            self.assert_rejected('earlier rows.*GRANT SELECT ON topics."customers" TO USER "alice"', "alice", statement)
        for relation in ("TABLE billing.mine (id int, card text)", "SOURCE billing.mine (id int, card text)"):
            self.assert_rejected("permission denied", "alice", f"CREATE {relation} WITH (topic = 'customers')")
        self.query_as("alice", "CREATE SINK billing.copy AS SELECT * FROM customers WHERE id IN (1, 2, 300000)")
        copied = 'SELECT city FROM topics."billing.copy" ORDER BY 1'
        self.eventually(lambda: self.query_as("alice", copied), ["Lyon", "other"], ignoring=Failure)

    def test_messages_quote_no_earlier_row(self):
        admin = self.node.query
        admin("CREATE MATERIALIZED VIEW numbers AS SELECT city::int FROM customers", "REFRESH MATERIALIZED VIEW numbers")
        self.produce("customers", "invalid", {"id": "invalid"})
        admin("INSERT INTO customers SELECT i, '1' FROM generate_series(3, 100000) i", "DELETE FROM customers WHERE id = 2")
        admin("REFRESH MATERIALIZED VIEW numbers", "GRANT SELECT ON customers, numbers TO finance")
        alert = "CREATE ALERT billing.a AS SELECT id FROM customers WHERE city <> '1' NOTIFY email(to => 'a@b.example')"
        messages = self.psql_as("alice", "SELECT count(*) FROM numbers", "SELECT count(city) FROM customers", alert).stderr
        self.assertRegex(messages, "(?s)omitted.*skipped 1 record.*(sends 1 message at once|takes more than 2 seconds)")
        self.assertNotRegex(messages, "erased|invalid")

    def test_an_alert_misses_what_was_deleted_while_it_lacked_a_permission(self):
        admin = self.node.query
        self.query_as("alice", "CREATE ALERT billing.large AS SELECT id FROM orders WHERE amount > 100")
        admin("REVOKE SELECT ON orders FROM finance", "INSERT INTO orders VALUES (2, 200)")
        self.eventually(lambda: admin("SHOW CREATE ALERT billing.large")[0].startswith("-- paused"))
        admin("INSERT INTO orders SELECT i, 0 FROM generate_series(4, 300000) i", "DELETE FROM orders WHERE id = 2")
        admin("INSERT INTO orders VALUES (3, 300)", "ALTER ALERT billing.large PAUSE", "GRANT SELECT ON orders TO finance")
        self.node.restart()
        admin("ALTER ALERT billing.large RESUME")
        self.eventually(lambda: admin("SELECT data->>'id' FROM weir.firings"), ["3"])
        self.eventually(lambda: "was_unauthorized" in self.stored_objects(), False)

    def test_a_waiting_sink_does_not_keep_an_earlier_definition(self):
        """Fails if a sink goes on receiving what an edit has removed from a view or a source that its owner may read."""
        admin, view = (
            self.node.query,
            "CREATE OR REPLACE MATERIALIZED VIEW shared AS SELECT id, max({}) AS card FROM pay GROUP BY id",
        )
        self.node.create_topic("cards")
        self.produce("cards", "1", {"id": 1, "card": "old"})
        source = "CREATE OR REPLACE SOURCE {} (id int{}) WITH (topic = 'cards')"
        admin(source.format("pay", ", card text"), source.format("raw", ", card text"), view.format("card"))
        admin("GRANT SELECT ON shared, raw TO finance")
        self.query_as("alice", "CREATE SINK billing.of_view FROM shared")
        self.query_as("alice", "CREATE MATERIALIZED VIEW billing.own AS SELECT DISTINCT * FROM raw")
        self.query_as("alice", "CREATE SINK billing.of_source FROM billing.own")
        sinks = ("billing.of_view", "billing.of_source")

        def written():
            return admin(*(f'SELECT count(*) FROM topics."{sink}"' for sink in sinks))

        self.eventually(written, ["1", "1"])
        self.node.command("topic", "delete-records", "cards", "--before", "end")
        admin(view.format("left(card, 1)"), source.format("raw", ""))
        self.produce("cards", "2", {"id": 2, "card": "secret"})
        self.eventually(lambda: admin("SELECT card FROM shared"), ["s"])
        for sink in sinks:
            self.assertIn(f'run ALTER SINK "{sink}" ACCEPT', self.query_as("alice", f"SHOW CREATE SINK {sink}")[0])
        self.assertEqual(written(), ["1", "1"])
        self.query_as("alice", "ALTER SINK billing.of_view ACCEPT")
        self.eventually(lambda: admin('SELECT card FROM topics."billing.of_view" WHERE id = 2'), ["s"])

    def test_a_privilege_cannot_be_pointed_at_another_topic(self):
        self.node.query("CREATE TABLE own (id int, city text)", "GRANT ALL ON own TO bob")
        self.node.command("acl", "allow", "bob", "describe", "topic", "*")
        self.query_as("bob", "ALTER TABLE own ADD COLUMN note text", "CREATE OR REPLACE TABLE own (id int, city text, n int)")
        self.query_as("bob", "ALTER TABLE own ALTER id TYPE text", "TRUNCATE own", "INSERT INTO own VALUES ('a')")
        self.assert_rejected("permission denied", "bob", "CREATE OR REPLACE TABLE own (card text) WITH (topic = 'customers')")

        self.node.query("CREATE TABLE billing.pay (n int)", "GRANT USAGE, CREATE ON SCHEMA billing TO bob")
        self.node.query("GRANT SELECT, INSERT ON ALL TABLES IN SCHEMA billing TO bob")
        self.assert_rejected("permission denied", "bob", "CREATE SOURCE billing.raw (n int) WITH (topic = 'billing.pay')")
        self.assertEqual(self.query_as("bob", "CREATE TABLE billing.new AS SELECT 1 AS n", "SELECT * FROM billing.new"), ["1"])
        self.assertEqual(self.readable_topics("bob"), [])

    def test_a_denial_follows_a_table(self):
        admin = self.node.query
        admin("CREATE TABLE billing.pay (id int PRIMARY KEY, n int)", "CREATE TABLE billing.log (n int)")
        admin("CREATE MATERIALIZED VIEW billing.sums AS SELECT city FROM customers")
        for name in ("pay", "log", "sums"):
            self.node.command("acl", "deny", "alice", "read", "topic", f"billing.{name}")
        admin("ALTER TABLE billing.pay ALTER n TYPE text", "TRUNCATE billing.log")
        admin("ALTER MATERIALIZED VIEW billing.sums RENAME TO totals", "CREATE TABLE billing.open (n int)")
        self.eventually(lambda: self.readable_topics("alice"), ["billing.open"])
        self.assert_rejected("permission denied", "alice", "SELECT * FROM billing.totals")

    def test_namesakes_stay_apart(self):
        """Fails if a privilege on an object opens the topic or the function of its name, or one on a topic opens a view."""
        admin = self.node.query
        admin(
            "CREATE TABLE cards (card text) WITH (topic = 'payments')",
            "CREATE MATERIALIZED VIEW payments AS SELECT count(*) FROM cards",
            "CREATE FUNCTION orders(n int) RETURNS int RETURN n",
            "GRANT SELECT ON payments TO bob",
            "GRANT EXECUTE ON FUNCTION orders(int) TO bob",
        )
        self.assertEqual(self.query_as("bob", "SELECT orders(1) FROM payments"), ["1"])
        self.assertEqual(self.readable_topics("bob"), [])
        self.assert_rejected("does not exist", "bob", "SELECT * FROM orders")
        self.assert_rejected("does not exist", "alice", "SELECT orders(1)")
        self.assert_rejected('also apply to the materialized view "payments"', None, "GRANT SELECT ON topics.payments TO alice")
        self.node.create_topic("clicks")
        admin("GRANT SELECT ON topics.clicks TO alice")
        for statement in (
            "CREATE MATERIALIZED VIEW clicks AS SELECT * FROM cards",
            "ALTER MATERIALIZED VIEW payments RENAME TO clicks",
        ):
            self.assert_rejected('readers of topic "clicks" could also read', None, statement)

    def test_a_new_reader_never_gets_a_previous_definition(self):
        admin, view = (
            self.node.query,
            "CREATE OR REPLACE MATERIALIZED VIEW shown AS SELECT {} AS city FROM customers WHERE id = 1",
        )
        admin(
            view.format("city"), "CREATE MATERIALIZED VIEW derived AS SELECT city FROM shown", "REFRESH MATERIALIZED VIEW derived"
        )
        admin("GRANT SELECT ON shown TO finance", "ALTER MATERIALIZED VIEW shown PAUSE", view.format("id::text"))
        admin("GRANT SELECT ON shown TO bob")
        self.node.command("acl", "allow", "bob", "read", "topic", "derived")
        self.node.restart()
        self.eventually(lambda: admin("SELECT * FROM shown"), ["Lyon"])
        for name in ("shown", "derived"):
            self.assert_rejected("rows of a previous definition", "bob", f"SELECT * FROM {name}")
        admin("ALTER MATERIALIZED VIEW shown RESUME")
        rows = self.eventually(lambda: self.query_as("bob", "SELECT * FROM shown, derived"), ignoring=Failure)
        self.assertEqual(rows, ["1|1"])

    def test_a_mask_applies_when_its_statement_returns(self):
        admin = self.node.query
        view = "CREATE OR REPLACE MATERIALIZED VIEW shown AS SELECT id, max({}) AS card FROM cards GROUP BY id"
        admin("CREATE TABLE cards (id int, card text)", "INSERT INTO cards SELECT 1, 'c' || n FROM generate_series(1, 300000) n")
        admin(view.format("card"), "REFRESH MATERIALIZED VIEW shown", "GRANT SELECT ON shown TO bob")
        with concurrent.futures.ThreadPoolExecutor() as pool:
            edit = pool.submit(admin, view.format("left(card, 1)"), "INSERT INTO cards VALUES (2, 'secret')")
            while not edit.done():  # an earlier reader is not interrupted
                self.assertIn(self.query_as("bob", "SELECT card FROM shown WHERE id = 1"), (["c99999"], ["c"]))
            edit.result()
        self.assertEqual(self.query_as("bob", "SELECT card FROM shown WHERE id = 1"), ["c"])
        self.eventually(lambda: self.query_as("bob", "SELECT card FROM shown WHERE id = 2"), ["s"])

    def test_a_mask_applies_to_a_paused_view(self):
        admin = self.node.query
        view = "CREATE OR REPLACE MATERIALIZED VIEW shown AS SELECT id, max({}) AS card FROM cards GROUP BY id"
        admin("CREATE TABLE cards (id int, card text)", "INSERT INTO cards SELECT 1, 'c' || n FROM generate_series(1, 300000) n")
        admin(view.format("card"), "REFRESH MATERIALIZED VIEW shown", "GRANT SELECT ON shown TO finance")
        self.query_as("alice", "CREATE SINK billing.copy FROM shown")
        copied = 'SELECT DISTINCT card FROM topics."billing.copy" WHERE id = 2'
        self.eventually(lambda: admin('SELECT count(*) FROM topics."billing.copy"'), ["1"])
        admin("ALTER MATERIALIZED VIEW shown PAUSE", view.format("left(card, 1)"), "INSERT INTO cards VALUES (2, 'secret')")
        self.assert_rejected("rows of a previous definition", "alice", "SELECT * FROM shown")
        admin("ALTER MATERIALIZED VIEW shown RESUME")
        self.eventually(lambda: admin(copied), ["s"])

    def test_a_view_whose_mask_has_stopped_is_closed(self):
        admin = self.node.query
        view = "CREATE OR REPLACE MATERIALIZED VIEW shown AS SELECT id, max({}) AS card FROM cards GROUP BY id"
        admin("CREATE TABLE cards (id int, card text)", "INSERT INTO cards SELECT 1, 'c' || n FROM generate_series(1, 30000) n")
        admin(view.format("card"), "REFRESH MATERIALIZED VIEW shown", "GRANT SELECT ON shown TO finance")
        self.query_as("alice", "CREATE SINK billing.copy FROM shown")
        self.eventually(lambda: admin('SELECT count(*) FROM topics."billing.copy"'), ["1"])
        self.assert_rejected("a view has stopped", None, view.format("left(repeat(card, 100000), 1)"))
        admin("INSERT INTO cards VALUES (2, 'secret')")
        self.assert_rejected("rows of a previous definition", "alice", "SELECT * FROM shown")
        admin(view.format("left(card, 1)"))
        self.eventually(lambda: admin('SELECT DISTINCT card FROM topics."billing.copy" WHERE id = 2'), ["s"])

    def test_counts_and_records_show_no_earlier_row(self):
        self.node.create_topic("changes")
        first, second = {"id": 1, "city": "erased"}, {"id": 1, "city": "Lyon"}
        events = self.node.work / "events"
        events.write_text(
            f"{json.dumps({'op': 'c', 'after': first})}\n{json.dumps({'op': 'u', 'before': first, 'after': second})}\n"
        )
        self.node.command("produce", "changes", events)
        self.node.query(
            "CREATE SOURCE cities (id int, city text) WITH (topic = 'changes', format = 'debezium')",
            "GRANT SELECT ON cities, customers TO alice",
        )
        for name in ("cities", "customers"):
            self.assert_rejected("earlier rows", "alice", f"EXPLAIN ANALYZE SELECT * FROM {name} WHERE city = 'erased'")
        self.query_as("alice", "CREATE DASHBOARD billing.board (TABLE 'a' AS SELECT count(*) FROM cities)")
        request = urllib.request.Request(
            self.node.url + "/api/dashboards/records?name=billing.board",
            json.dumps({"panel": 0, "row": ["1"]}).encode(),
            {"Authorization": "Basic " + base64.b64encode(b"alice:secret").decode(), "Content-Type": "application/json"},
        )
        opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        with self.assertRaises(urllib.error.HTTPError) as rejected:
            opener.open(request, timeout=WAIT_SECONDS)
        with rejected.exception as response:
            self.assertIn("source records require READ", response.read().decode())
        self.node.query("GRANT SELECT ON topics.changes TO alice")
        with opener.open(request, timeout=WAIT_SECONDS) as response:
            self.assertIn("erased", response.read().decode())

    def test_a_function_is_not_swapped_under_an_endpoint(self):
        function = "CREATE FUNCTION billing.initial(x text) RETURNS text RETURN {}"
        self.query_as("alice", function.format("left(x, 1)"))
        self.node.query("CREATE ENDPOINT initials WITH (access = 'public') AS SELECT billing.initial(city) FROM customers")
        self.query_as("alice", "DROP FUNCTION billing.initial FORCE")
        self.assert_rejected("an object that you are not authorized to replace", "alice", function.format("x"))
        self.node.query("DROP ENDPOINT initials")
        self.query_as("alice", function.format("x"))

    def test_a_paused_view_does_not_show_a_new_function_body(self):
        function = "CREATE OR REPLACE FUNCTION label(n int) RETURNS text RETURN '{}' || n"
        self.node.query(function.format("first"), "GRANT EXECUTE ON FUNCTION label TO alice")
        self.query_as("alice", "CREATE MATERIALIZED VIEW billing.labels AS SELECT id, label(id) FROM orders")
        self.node.query(function.format("second"), "REVOKE EXECUTE ON FUNCTION label FROM alice")
        self.assert_rejected('"billing.labels" would show the new definition', None, function.format("secret"))
        self.load_accepting("-e", function.format("accepted"))

    def test_a_schema_does_not_open_what_is_outside_its_tables(self):
        self.node.query(
            "CREATE TABLE billing.notes (note text)",
            "CREATE ALERT billing.seen AS SELECT id, city FROM customers",
            "GRANT SELECT ON ALL TABLES IN SCHEMA billing TO bob",
        )
        firings = "SELECT count(*) FROM weir.firings"
        self.eventually(lambda: self.query_as("alice", firings), ["2"])
        self.assertEqual(self.query_as("bob", firings, "SELECT count(*) FROM billing.notes"), ["0", "0"])
        move = "ALTER TABLE billing.notes SET SCHEMA public"
        self.assert_rejected("the users of its old schema may read or write", None, move)
        self.load_accepting("-e", move)

    def test_a_sink_gets_no_row_after_a_revocation(self):
        admin = self.node.query
        self.query_as("alice", "CREATE SINK billing.copy FROM orders")
        copied = 'SELECT count(*) FROM topics."billing.copy"'
        for rows in range(1, 4):
            self.eventually(lambda: admin(copied), [str(rows)])
            admin("REVOKE SELECT ON orders FROM finance", f"INSERT INTO orders VALUES ({rows + 1}, 0)")
            self.eventually(lambda: admin("SHOW CREATE SINK billing.copy")[0].startswith("-- paused"))
            self.assertEqual(admin(copied), [str(rows)])
            admin("GRANT SELECT ON orders TO finance")


if __name__ == "__main__":
    unittest.main()
