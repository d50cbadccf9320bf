"""MATCH_RECOGNIZE on a real node. scripts/match_recognize.test has the cases that need control of the watermark."""

import json
import os
import re
from pathlib import Path

from random_patterns import DELAY_SECONDS, Pattern, events
from support.node import NodeTest
from support.waiting import Failure, eventually
from test_backtest import backtest
from test_late_records import offsets

MEMORY = f"weir.sql.memory.max={6 << 20}"
EVENTS = events(300)
END = {"id": -1, "ts": "2026-01-01 00:10:00"}  # it advances the watermark, and is never matched itself
MAIL = "NOTIFY email(to => 'a@b.example')"
PAIRS = (
    "SELECT * FROM e MATCH_RECOGNIZE (PARTITION BY k ORDER BY ts MEASURES a.id AS first_id, b.id AS last_id "
    "PATTERN (a b) WITHIN INTERVAL '1 minute' DEFINE b AS b.v > a.v)"
)


def source(name, topic, options="", delay_seconds=DELAY_SECONDS):
    return (
        f"CREATE SOURCE {name} (id int, k int, c int, v int, ts timestamp, WATERMARK FOR ts AS ts - INTERVAL "
        f"'{delay_seconds} seconds') WITH (topic = '{topic}', idle_timeout = 'never'{options})"
    )


def send(node, rows, topic="e", partition=0):
    node.produce(topic, [{"value": row, "partition": partition} for row in rows])


def numbers(node, query):
    return [tuple(int(cell) if cell else None for cell in line.split("|")) for line in node.query(query)]


def rows_after_kills_and_spills(node, patterns):
    """The rows of one view of 25 `patterns`, on a node with MEMORY. Long keys make its state spill."""
    topic = f"e{patterns[0].seed}"
    node.create_topic(topic)
    # Equal subqueries would be computed once, and that batch would count against the limit for every reader.
    padded = "(SELECT id, rpad(k::text, {}) AS k, c, v, ts FROM records)"
    queries = [pattern.query(padded.format(1600 + i)) for i, pattern in enumerate(patterns)]
    node.query(
        source("records", topic, delay_seconds=35),
        "CREATE MATERIALIZED VIEW matches AS SELECT seed, k::int, first_id, last_id, m0, m1, m2 "
        f"FROM ({' UNION ALL '.join(queries)}) AS found",
    )
    for at in range(0, len(EVENTS), 50):
        send(node, EVENTS[at : at + 50], topic)
        if at in (100, 200):
            eventually(lambda: node.query("SELECT spilled_bytes > 0 FROM weir.views WHERE name = 'matches'"), ["t"])
            node.restart()
        node.query("REFRESH MATERIALIZED VIEW matches")
    send(node, [END], topic)
    eventually(lambda: node.query("SELECT watermark > '2026-01-01 00:09' FROM weir.views WHERE name = 'matches'"), ["t"])
    node.query("REFRESH MATERIALIZED VIEW matches")
    rows = numbers(node, "SELECT * FROM matches")
    node.query("DROP SOURCE records CASCADE")
    return rows


class PatternsTest(NodeTest):
    def start_source(self, options="", partitions=1):
        node = self.start_node()
        node.create_topic("e", partitions)
        node.query(source("e", "e", options))
        return node

    def test_random_queries_equal_the_model(self):
        """Property: each pattern returns the model's rows. Fails if a quantifier, a skip, a value or a tie differs."""
        node = self.start_source()
        send(node, EVENTS)
        for first in range(0, 200, 20):
            patterns = [Pattern(seed) for seed in range(first, first + 20)]
            rows = numbers(node, " UNION ALL ".join(pattern.query() for pattern in patterns))
            for pattern in patterns:
                own = [row for row in rows if row[0] == pattern.seed]
                self.assertCountEqual(own, list(pattern.expected(EVENTS)), pattern.query())

    def test_random_views_survive_kills_and_spills(self):
        """Property: so does a view. Fails if a waiting row, a partial match or a timer is lost or repeated."""
        patterns = [Pattern(seed) for seed in range(1000, 1025)]
        rows = rows_after_kills_and_spills(self.start_node(MEMORY), patterns)
        self.assertCountEqual(rows, [row for pattern in patterns for row in pattern.expected(EVENTS)])

    def test_all_readers_agree_and_report_late_records(self):
        """Property: ties go by partition and offset for every kind of reader. Fails if arrival decides, or a late row counts."""
        node = self.start_source(", late_topic = 'late'", partitions=2)
        tied = [{"id": 9 - v, "k": 1, "v": v, "ts": "2026-01-01 00:00:00"} for v in range(3)]
        send(node, [tied[2], END], partition=1)
        send(node, [*tied[:2], END])
        node.query(
            f"CREATE MATERIALIZED VIEW pairs AS {PAIRS}",
            f"CREATE SINK written AS {PAIRS} WITH (topic = 'written')",
            f"CREATE ALERT fired AS {PAIRS} {MAIL}",
        )
        expected = [(1, 8, 7), (1, 9, 8)]
        self.eventually(lambda: sorted(numbers(node, "SELECT * FROM pairs")), expected)
        self.eventually(lambda: "written" in node.command("topic", "list").split())
        self.eventually(lambda: [tuple(json.loads(json.loads(row)).values()) for row in node.sink_rows("written")], expected)
        self.eventually(lambda: sorted(tuple(json.loads(one)[2].values()) for one in node.firings("fired")), expected)
        self.assertEqual(len(backtest(node, "fired")[1]), 2)
        send(node, [{"id": 0, "k": 1, "v": 5, "ts": "2026-01-01 00:00:00"}])
        for partition in range(2):  # an alert reads a late row at its next tick
            send(node, [{"ts": "2026-01-01 00:20:00"}], partition=partition)
        self.eventually(lambda: "late" in node.command("topic", "list").split())
        self.eventually(lambda: offsets(node), {"pairs": [3], "written": [3], "fired": [3]})
        self.eventually(lambda: "1 late row" in node.psql("SELECT * FROM pairs").stderr)
        node.query("ALTER SOURCE e RENAME TO renamed")
        node.restart()
        self.eventually(lambda: sorted(numbers(node, "SELECT * FROM pairs")), expected)

    def test_too_many_partial_matches_stop_only_their_object(self):
        """Property: the limit names the key, and a replacement recovers. Fails if it ends the process or stops another view."""
        node = self.start_source()
        query = PAIRS.replace("(a b)", f"(a {' '.join(f'x{i}*?' for i in range(8))} b)")
        send(node, [*({"id": i, "k": 7, "v": 0, "ts": "2026-01-01 00:00:00"} for i in range(20)), END])
        message = "more than 10000 partial matches for k = 7"
        for statement in (query, f"BACKTEST ALERT AS {query} {MAIL}"):
            self.assertRaisesRegex(Failure, message, node.query, statement)
        node.sql(f"CREATE MATERIALIZED VIEW large AS {query}; CREATE MATERIALIZED VIEW other AS SELECT count(*) FROM e")
        self.eventually(lambda: message in (node.objects()["large"].get("reason") or ""))
        send(node, [END])
        self.eventually(lambda: node.psql("SELECT * FROM other").stdout, "22\n")
        node.query(f"CREATE OR REPLACE MATERIALIZED VIEW large AS {query} WHERE k <> 7")
        node.wait_for_views()

    def test_example_of_the_manual(self):
        """Property: the example runs as written, and one match can begin where another ends."""
        page = (Path(__file__).resolve().parents[3] / "docs/sql-patterns.md").read_text()
        node = self.start_node()
        node.create_topic("ticks")
        node.query(*re.findall(r"```sql\n(.*?)```", page, re.DOTALL))
        prices = enumerate([10, 8, 9, 11, 7, 11, 11])
        send(node, [{"symbol": "x", "price": price, "at": f"2026-01-01 00:0{i}:00"} for i, price in prices], "ticks")
        expected = ["x|10|8|2|2026-01-01 00:03:00+00", "x|11|7|1|2026-01-01 00:05:00+00"]
        self.eventually(lambda: node.query("SELECT * FROM dips ORDER BY at"), expected)

    def test_silent_keys_leave_no_state(self):
        """Property: WITHIN ends the partial match of a key that is seen once. Fails if only the key's next row does."""
        keys = 1_000_000 if os.environ.get("WEIR_LONG") == "1" else 20_000
        node = self.start_source()
        node.query(f"CREATE MATERIALIZED VIEW pairs AS {PAIRS}")

        def state_rows():
            result = node.sql("SHOW STATISTICS FOR pairs")
            place = [column["name"] for column in result["columns"]].index("state_rows")
            return sum(step[place] or 0 for step in result["rows"])

        node.produce_lines("e", (f'{{"k": {k}, "ts": "2026-01-01 00:00:00"}}' for k in range(keys)))
        send(node, [{"ts": "2026-01-01 00:00:30"}])
        self.eventually(lambda: state_rows() > 3 * keys)
        send(node, [END])
        self.eventually(state_rows, 2)  # the watermark and END
