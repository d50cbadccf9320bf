"""JSON as programs write it, read by sources, tables and topics.NAME."""

import json

from support.node import NodeTest

PREFIX = "\0\0\0\0\x07"


def envelope(payload):
    return json.dumps({"schema": {"type": "struct", "fields": [], "optional": False}, "payload": payload})


class Json(NodeTest):
    def setUp(self):
        self.node = self.start_node()

    def test_values(self):
        """Property: inferred and declared columns read quoted numbers, envelopes and prefixes. Fails if a row is lost or NULL."""
        self.node.create_topic("sales")
        values = [
            '{"id":1,"amount":"19.90","quantity":3.0}',
            envelope({"id": "2", "amount": 5, "quantity": 1}),
            PREFIX + '{"id":3,"amount":0.5,"quantity":2}',
        ]
        self.node.produce("sales", [{"value": value} for value in values])
        self.assertEqual(self.node.query("SELECT sum(id), sum(amount), sum(quantity) FROM topics.sales"), ["6|25.40|6.0"])
        self.node.query(
            "CREATE SOURCE sales (id bigint, amount numeric(10,2), quantity int) WITH (topic = 'sales', format = 'json')",
            "CREATE SOURCE raw (payload jsonb) WITH (topic = 'sales', format = 'json')",
            "CREATE MATERIALIZED VIEW copy AS SELECT * FROM sales",
        )
        self.eventually(lambda: self.node.query("SELECT * FROM copy ORDER BY id"), ["1|19.90|3", "2|5.00|1", "3|0.50|2"])
        self.assertEqual(self.node.query("SELECT payload->>'id' FROM raw WHERE payload IS NOT NULL"), ["2"])

    def test_debezium_keys(self):
        """Property: all forms of a key name the same row. Fails if a text key is the JSON around it, or a tombstone is missed."""
        self.node.query("CREATE TABLE stock (sku text PRIMARY KEY, pieces int) WITH (partitions = 1)")
        records = [
            {"key": "hat", "value": {"pieces": 1}},
            {"key": '{"sku":"hat"}', "value": {"pieces": 2}},
            {"key": envelope({"sku": "cap"}), "value": envelope({"sku": "cap", "pieces": 3})},
            {"key": envelope("shoe"), "value": {"pieces": 4}},
            {"key": PREFIX + '{"sku":"shoe"}', "value": None},
        ]
        self.node.produce("stock", records)
        self.node.query("""INSERT INTO stock VALUES ('{"sku":"cap"}', 5)""")
        self.assertEqual(self.node.query("SELECT * FROM stock ORDER BY pieces"), ["hat|2", "cap|3", '{"sku":"cap"}|5'])

    def test_ambiguous_date(self):
        """Property: a source reports an ambiguous date, and a cast reads it as PostgreSQL does. Fails if the source guesses."""
        self.node.create_topic("bills")
        self.node.produce("bills", [{"value": {"due": due}} for due in ("2026-03-04", "04.03.2026")])
        done = self.node.psql("CREATE SOURCE bills (due date) WITH (topic = 'bills', format = 'json')", "SELECT due FROM bills")
        self.assertEqual(done.stdout.split(), ["2026-03-04"])
        self.assertIn("the order of day and month is ambiguous", done.stderr)
        self.assertEqual(self.node.query("SELECT '04.03.2026'::date"), ["2026-04-03"])
