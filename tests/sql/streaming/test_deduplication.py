"""Sinks that keep the first row of each key, with EMIT ON WINDOW CLOSE and a ttl."""

import json

from support.postgres import PostgresTest

FIRST = "SELECT DISTINCT ON (id) id, n FROM e ORDER BY id, at EMIT ON WINDOW CLOSE"


class DeduplicationTest(PostgresTest):
    def test_first_rows_are_written_once(self):
        """Property: a target gets one row for each run of a key, whether the records are read live or in a backfill.

        Fails if a duplicate passes after a restart, expiry deletes a row, or the row of a returning key replaces the first.
        """
        node, postgres = self.start_node(), self.start_postgres()
        node.create_topic("e")
        node.query(
            "CREATE SOURCE e (id int, n int, at timestamptz, WATERMARK FOR at AS at - INTERVAL '1 day') WITH (topic = 'e')",
            f"CREATE SINK live AS {FIRST} WITH (ttl = '5 days')",
            f"CREATE SINK copied AS {FIRST} WITH (ttl = '5 days', connector = 'postgres', url = '{postgres.url()}')",
        )

        def produce(*rows):
            node.produce("e", [{"value": {"id": key, "n": day, "at": f"2020-01-{day:02} 00:00:00"}} for key, day in rows])

        def written(topic):
            return [(int(key), value and json.loads(value)["n"]) for key, value in node.sink_records(topic) if key != "9"]

        produce((1, 2), (1, 1), (1, 1), (9, 4))
        self.eventually(lambda: written("live"), [(1, 1)])
        node.restart()
        produce((1, 6), (2, 7), (1, 10), (1, 16), (1, 17), (3, 25), (9, 28))
        node.query(f"CREATE SINK backfill AS {FIRST} WITH (ttl = '5 days')")
        expected = [(1, 1), (2, 7), (1, 16), (3, 25)]
        self.eventually(lambda: [sorted(written("live")), sorted(written("backfill"))], [sorted(expected)] * 2)
        rows = [f"{key}|{day}" for key, day in expected]
        self.eventually(lambda: postgres.query("SELECT * FROM copied WHERE id < 9 ORDER BY n"), rows, ignoring=AssertionError)
        self.assertNotIn("compact", node.command("topic", "describe", "live"))
