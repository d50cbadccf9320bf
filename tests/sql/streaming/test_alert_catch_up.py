"""New and edited alerts over records that are older than they are."""

import time

from support.http_target import HttpTarget
from support.node import NodeTest


def seconds_ago(seconds):
    return int(time.time() - seconds) * 1000


class AlertCatchUpTest(NodeTest):
    def setUp(self):
        self.target = self.enterContext(HttpTarget())
        self.node = self.start_node()
        self.node.query("CREATE TABLE customers (id int PRIMARY KEY, name text)", "CREATE TABLE clicks (customer int)")

    def alert(self, query, name="seen", options=""):
        return f"CREATE OR REPLACE ALERT {name} {options} AS {query} NOTIFY WEBHOOK (url => '{self.target.url}')"

    def write(self, table, *rows):
        """Each row is a record's value and its age in seconds."""
        keys = [{"key": str(value["id"])} if "id" in value else {} for value, _ in rows]
        self.node.produce(
            table, [key | {"value": value, "timestamp": seconds_ago(age)} for key, (value, age) in zip(keys, rows, strict=True)]
        )

    def expect(self, *ids, name="seen"):
        query = f"SELECT data->>'id', state FROM weir.firings WHERE alert = '{name}' ORDER BY 1"
        self.eventually(lambda: self.node.query(query), [f"{n}|sent" for n in ids])

    def test_no_earlier_state_of_a_table_fires(self):
        """Fails for a deleted order, and for an order that seems to lack its customer until that was last updated."""
        self.node.query("CREATE TABLE orders (id int PRIMARY KEY, customer int)")
        self.write("customers", ({"id": 1}, 60), ({"id": 1}, 10))
        self.write("orders", ({"id": 1, "customer": 1}, 50), ({"id": 2, "customer": 7}, 40), ({"id": 3, "customer": 8}, 30))
        self.node.query("DELETE FROM orders WHERE id = 2")
        query = "SELECT o.id FROM orders o LEFT JOIN customers c ON c.id = o.customer WHERE c.id IS NULL"
        self.assertIn("sends 1 message", self.node.psql(self.alert(query)).stderr)
        self.expect(3)
        self.node.query(self.alert(query + " AND o.id > 0"), "INSERT INTO orders VALUES (4, 9)")
        self.expect(3, 4)

    def test_a_row_that_has_disappeared_does_not_fire(self):
        """Fails if the last record, which event time has yet to pass, or a view's rows let a customer seem to have no click."""
        self.write("customers", ({"id": 1}, 60), ({"id": 2}, 60), ({"id": 3}, 60))
        self.write("clicks", ({"customer": 1}, 40), ({"customer": 2}, 20))
        self.node.query("CREATE MATERIALIZED VIEW known AS SELECT id FROM customers", "REFRESH MATERIALIZED VIEW known")
        query = "SELECT id FROM {} WHERE NOT EXISTS (SELECT FROM clicks WHERE customer = id)"
        for relation in ("customers", "known"):
            self.node.query(self.alert(query.format(relation), f"of_{relation}"))
            self.expect(3, name=f"of_{relation}")

    def test_history_fires_on_request(self):
        self.write("clicks", ({"customer": 1}, 40), ({"customer": 2}, 30), ({"customer": 1}, 20))
        query = "SELECT customer AS id FROM clicks GROUP BY 1 HAVING count(*) = 1"
        self.node.query(self.alert(query), self.alert(query, "all_rows", "WITH (history = 'fire')"))
        self.expect(2)
        self.expect(1, 2, name="all_rows")

    def test_a_lookup_finds_a_row_that_was_updated_later(self):
        self.write("customers", ({"id": 1}, 60), ({"id": 1, "name": "Ann"}, 10))
        self.write("clicks", ({"customer": 1}, 40), ({"customer": 2}, 30))
        query = """SELECT customer AS id FROM clicks LEFT JOIN customers FOR SYSTEM_TIME AS OF now() c ON c.id = customer
            WHERE c.id IS NULL"""
        self.node.query(self.alert(query))
        self.expect(2)
        self.node.query(self.alert(query + " AND customer > 0"), "INSERT INTO clicks VALUES (3)")
        self.expect(2, 3)

    def test_an_old_event_looks_up_the_current_row(self):
        """Fails for a deleted customer or an earlier name, also if the table takes several epochs to read."""
        self.write("customers", ({"id": 1, "name": "old"}, 60), ({"id": 2, "name": "deleted"}, 60))
        self.write("clicks", ({"customer": 1}, 40), ({"customer": 2}, 40))
        self.node.query("INSERT INTO customers SELECT g, repeat('x', 200) FROM generate_series(3, 100000) g")
        self.node.query("UPDATE customers SET name = 'new' WHERE id = 1", "DELETE FROM customers WHERE id = 2")
        query = "SELECT name AS id FROM clicks JOIN customers FOR SYSTEM_TIME AS OF now() ON id = customer"
        self.node.query(self.alert(query), self.alert(query + " GROUP BY name HAVING count(*) < 3", "grouped"))
        self.expect("new")
        self.expect("new", name="grouped")
