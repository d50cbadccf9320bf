"""real, time, uuid and bytea at the edges: drivers, records and HTTP.

tests/sql/queries compares their semantics with PostgreSQL's.
"""

import datetime
import json
import uuid

from support.node import NodeTest
from support.pins import require_pinned

ID = "a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11"
COLUMNS = "id uuid, data bytea, at time, score real, parts bytea[]"
INSERT = f"INSERT INTO t VALUES ('{ID}', '\\x00ff', '14:05:06.5', 1.1, ARRAY['a'::bytea, NULL])"
ROW = f'{ID}|\\x00ff|14:05:06.5|1.1|{{"\\\\x61",NULL}}'


class Types(NodeTest):
    def test_driver(self):
        """Property: values and arrays survive both wire formats in both directions. Fails if an OID or an encoding is wrong."""
        require_pinned("psycopg")
        import psycopg

        node = self.start_node()
        values = {
            "uuid": uuid.UUID(ID),
            "bytea": bytes(range(256)),
            "time": datetime.time(23, 59, 59, 999999),
            "float4": psycopg.types.numeric.Float4(-1.5),
            "interval": datetime.timedelta(days=-1, microseconds=5),
        }
        with psycopg.connect(host="127.0.0.1", port=node.port + 3, user="me", dbname="weir", autocommit=True) as connection:
            for name, value in values.items():
                info = psycopg.postgres.types[name]
                for placeholder, is_binary in (("%t", True), ("%b", False), ("%b", True)):
                    with self.subTest(name=name, placeholder=placeholder, is_binary=is_binary):
                        cursor = connection.execute(
                            f"SELECT {placeholder}::{name}, {placeholder}", [value, [value, None]], binary=is_binary
                        )
                        self.assertEqual([column.type_code for column in cursor.description], [info.oid, info.array_oid])
                        self.assertEqual(cursor.fetchall(), [(value, [value, None])])
            row = tuple(values.values())[:4]
            connection.execute("CREATE TABLE t (id uuid PRIMARY KEY, data bytea, at time, score real)")
            connection.execute("INSERT INTO t VALUES (%b, %b, %b, %b)", row)
            self.assertEqual(connection.execute("SELECT * FROM t WHERE id = %b", row[:1], binary=True).fetchall(), [row])
            connection.execute("CREATE TABLE as_text (id text, at text, score float8)")
            mixed = (values["uuid"], values["time"], psycopg.types.numeric.Float4(1.1))
            connection.execute("INSERT INTO as_text VALUES (%t, %t, 1.1)", mixed[:2])
            matching = connection.execute("SELECT count(*) FROM as_text WHERE id = %t AND at = %t AND score = %b", mixed)
            self.assertEqual(matching.fetchall(), [(1,)])
        types = node.query("SELECT data_type FROM information_schema.columns WHERE table_name = 't' ORDER BY ordinal_position")
        self.assertEqual(types, ["uuid", "bytea", "time without time zone", "real"])

    def test_records(self):
        """Property: records have base64 and results have hex, and each key type finds its row. Fails if a key is raw bytes."""
        node = self.start_node()
        node.query(f"CREATE TABLE t ({COLUMNS}, PRIMARY KEY (id)) WITH (topic = 't')", INSERT)
        self.assertEqual(node.query("SELECT * FROM t"), [ROW])
        self.assertEqual(node.sql("SELECT * FROM t")["rows"], [[ID, "\\x00ff", "14:05:06.5", "1.1", ["\\x61", None]]])
        record = {"id": ID, "data": "AP8=", "at": "14:05:06.5", "score": 1.1, "parts": ["YQ==", None]}
        self.assertEqual([(key, json.loads(value)) for key, value in node.sink_records("t")], [(ID, record)])
        for column in ("data", "at"):
            node.query(
                f"CREATE TABLE by_{column} ({COLUMNS}, PRIMARY KEY ({column}))", f"INSERT INTO by_{column} SELECT * FROM t"
            )
            self.assertEqual(node.query(f"SELECT * FROM by_{column}"), [ROW])
            self.assertEqual(node.query(f"DELETE FROM by_{column} WHERE score > 1", f"SELECT * FROM by_{column}"), [])

    def test_json_input(self):
        """Property: a source reads the documented forms and rejects the others. Fails if plain text is taken as bytes."""
        node = self.start_node()
        node.create_topic("s")
        good = [{"data": "AP8="}, {"data": "\\x00FF"}, {"id": ID.upper()}, {"at": 1500}, {"at": "2:05 PM"}, {"score": "NaN"}]
        bad = [{"data": "plain text"}, {"data": "AP8"}, {"data": 5}, {"id": ID[1:]}, {"at": -1}, {"at": "25:00"}, {"score": 1e39}]
        node.produce_lines("s", map(json.dumps, good + bad))
        node.query(f"CREATE SOURCE s ({COLUMNS}) WITH (topic = 's', time_unit = 'milliseconds')")
        rows = node.query("SELECT concat(id, data, at, score) FROM s ORDER BY _offset")
        self.assertEqual(rows, ["\\x00ff", "\\x00ff", ID, "00:00:01.5", "14:05:00", "NaN"])
