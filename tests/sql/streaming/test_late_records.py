"""The source option late_topic."""

import json
import signal

from support.node import NodeTest

ON_TIME, BEHIND, LATE = "2024-01-10 12:00", "2024-01-10 06:00", "2024-01-01 00:00"
CLOSED = "WITH (allowed_lateness = '0 seconds')"


def source(options=", late_topic = 'late'", name="events"):
    return (
        f"CREATE OR REPLACE SOURCE {name} (k int, at timestamptz, WATERMARK FOR at AS at - INTERVAL '1 minute')"
        f" WITH (topic = 'events', idle_timeout = '1 second'{options})"
    )


def hourly(relation):
    return f"SELECT window_end, count(*) AS n FROM TUMBLE({relation}, at, INTERVAL '1 hour') GROUP BY window_end"


def above(place, name):
    """A window over an aggregate stays open for as long as the aggregate does, but a ttl does not."""
    if name == "rows_of":
        return view(f"{place}_{name}", hourly(name))
    return view(f"{place}_{name}", f"SELECT * FROM {name}", "WITH (ttl = '1 hour')")


def grouped(window):
    return f"SELECT k, window_start AS begins, window_end AS at, count(*) AS n FROM {window} GROUP BY k, window_start, window_end"


def view(name, query, options=CLOSED):
    return f"CREATE MATERIALIZED VIEW {name} {options} AS {query}"


def send(node, *times, k=1):
    node.produce_lines("events", [json.dumps({"k": k, "at": at}) for at in times])


def headers(node, topic="late"):
    node.query(f"CREATE SOURCE IF NOT EXISTS letters_{topic} (line text) WITH (topic = '{topic}', format = 'text')")
    rows = map(json.loads, node.query(f"SELECT _headers FROM letters_{topic}"))
    return [{name.removeprefix("__connect.errors."): value for name, value in row.items()} for row in rows]


def offsets(node, topic="late"):
    """The offsets of the late records of each reader; -1 for a letter without one."""
    found = {}
    for letter in headers(node, topic):
        found.setdefault(letter["connector.name"], []).append(int(letter.get("offset", -1)))
    return {reader: sorted(numbers) for reader, numbers in found.items()}


HOPS = grouped("HOP(events, at, INTERVAL '10 minutes', INTERVAL '1 hour')")
SESSIONS = grouped("SESSION(events, at, INTERVAL '5 minutes')")
# These accept the row at BEHIND.
UPSTREAM = {
    "rows_of": "SELECT k, at FROM events WHERE k > 0",
    "minutes": grouped("TUMBLE(events, at, INTERVAL '1 minute')"),
    "slides": HOPS,
    "visits": SESSIONS,
}
READERS = {
    "tumbling": hourly("events"),
    "hopping": HOPS,
    "sessions": SESSIONS,
    "bounded": "SELECT a.k FROM events a JOIN events b ON a.k = b.k AND b.at BETWEEN a.at AND a.at + INTERVAL '1 minute'",
    "nearest": "SELECT a.k FROM events a ASOF JOIN events b ON a.k = b.k AND a.at > b.at",
    "previous": "SELECT k, lag(at) OVER (PARTITION BY k ORDER BY at) FROM events",
    "firsts": "SELECT DISTINCT ON (k, window_end) k, window_end FROM TUMBLE(events, at, INTERVAL '1 hour')"
    " ORDER BY k, window_end, at",
}
STEPS = {
    "joined": "SELECT at FROM events JOIN names USING (k)",
    "unmatched": "SELECT at FROM events e LEFT JOIN names n ON n.k = e.k + 1",
    "looked_up": "SELECT at FROM events e JOIN names FOR SYSTEM_TIME AS OF now() n ON n.k = e.k",
    "unnested": "SELECT at FROM events, unnest(ARRAY[k, k]) AS u",
    "unique_times": "SELECT DISTINCT ON (k, at) k, at FROM events ORDER BY k, at",
}


class LateRecordsTest(NodeTest):
    maxDiff = None

    def start(self, *statements):
        node = self.start_node()
        node.create_topic("events")
        send(node, ON_TIME)
        node.query(*statements)
        self.eventually(lambda: node.query("SELECT DISTINCT state, watermark IS NULL FROM weir.views"), ["running|f"])
        return node

    def test_every_kind_of_reader_names_the_record(self):
        """Property: a record that is late for a reader is in the late topic once for it, and no other record is.

        Fails if an operator, a view or a job boundary loses the record, repeats it, or blames its punctual neighbor.
        """
        first = [view(name, query, CLOSED if name == "rows_of" else "") for name, query in UPSTREAM.items()]
        first += [view(name, query) for name, query in READERS.items()]
        first += [f"CREATE VIEW {name}_rows AS {query};" + view(name, hourly(f"{name}_rows")) for name, query in STEPS.items()]
        first += [above("near", name) for name in UPSTREAM]
        expiring = {
            "recent": "SELECT k, at FROM events",
            "active": "SELECT k, count(*) FROM events GROUP BY k",
            "latest": "SELECT DISTINCT ON (k) k, at FROM events ORDER BY k, at DESC",
        }
        first += [view(name, query, "WITH (ttl = '1 hour')") for name, query in expiring.items()]
        first += [f"CREATE SINK written AS {hourly('events')} {CLOSED}"]
        node = self.start(
            source(),
            "CREATE TABLE names (k int PRIMARY KEY) WITH (partitions = 1, idle_timeout = '1 second')",
            "INSERT INTO names VALUES (1)",
            ";".join(first),
            ";".join(above("far", name) for name in UPSTREAM),
        )
        send(node, ON_TIME, BEHIND, BEHIND, ON_TIME)
        chained = [f"{place}_{name}" for place in ("near", "far") for name in UPSTREAM]
        self.eventually(lambda: offsets(node), {name: [2, 3] for name in [*READERS, *STEPS, *chained, *expiring, "written"]})

    def test_alerts_and_the_format(self):
        """Property: a letter is the original record with its position, also after it has waited for an alert's clock.

        Fails if it has only the columns that the reader uses.
        """
        node = self.start(source(), view("copied", "SELECT * FROM events", ""))
        node.query(f"CREATE ALERT direct AS {hourly('events')}", f"CREATE ALERT indirect AS {hourly('copied')}")
        send(node, "2024-01-10 12:05")
        self.eventually(lambda: all(node.firings(name) for name in ("direct", "indirect")), True)
        node.produce("events", [{"key": "a", "value": {"at": LATE, "unread": 1}, "headers": {"trace": "x"}}])
        self.eventually(lambda: offsets(node), {"direct": [2], "indirect": [2]})
        self.assertEqual(node.sink_records("late"), node.sink_records("events")[2:] * 2)
        letter = headers(node)[0]
        self.assertIn("the end of its window", letter["exception.message"])
        self.assertEqual([letter[name] for name in ("trace", "topic", "partition", "stage")], ["x", "events", "0", "LATE"])
        query = "SELECT (extract(epoch FROM _timestamp) * 1000)::bigint FROM events WHERE _offset = 2"
        self.assertEqual([letter["timestamp"]], node.query(query))

    def test_changes_keep_state_and_letters(self):
        """Property: the option can be set, changed and removed without a rebuild, and no letter is lost or repeated.

        Fails if a paused reader, a crash, a rename, a deleted late topic or a restore loses a record or its position.
        """
        node = self.start(source(""), view("copied", "SELECT * FROM events", "") + ";" + view("hours", hourly("copied")))
        node.query(source())
        node.command("topic", "delete-records", "events", "--partition", "0", "--before", "1")
        node.query("ALTER MATERIALIZED VIEW hours PAUSE")
        send(node, LATE, LATE)
        self.eventually(lambda: node.query("SELECT count(*) FROM copied"), ["3"])
        node.restart(signal.SIGTERM)
        node.query("ALTER SOURCE events RENAME TO renamed", "ALTER MATERIALIZED VIEW hours RESUME")
        send(node, *[LATE] * 500)
        node.restart()
        self.eventually(lambda: offsets(node), {"hours": list(range(1, 503))})

        node.command("backup", "--to", node.work / "backup")
        restored = self.start_node()
        restored.command("restore", node.work / "backup")
        send(restored, LATE)
        self.eventually(lambda: len(offsets(restored)["hours"]), 503)

        node.command("topic", "delete", "late")
        send(node, LATE)
        self.eventually(lambda: 'cannot write late records to topic "late"' in node.psql("SELECT * FROM hours").stderr, True)
        node.query(source(", late_topic = 'other'", "renamed"))
        self.eventually(lambda: offsets(node, "other"), {"hours": [503]})
        node.query(source("", "renamed"))
        send(node, LATE, ON_TIME)
        self.eventually(lambda: node.query("SELECT n FROM hours"), ["2"])
        node.query(source(", late_topic = 'other'", "renamed"))
        send(node, LATE)
        self.eventually(lambda: offsets(node, "other"), {"hours": [503, 506]})

    def test_a_continued_view_keeps_its_late_records(self):
        """Property: an edited view keeps its unsent late records and their count, and applies a longer delay at once.

        Fails if a running or a paused view loses its outbox, or if the new job keeps the watermark of the old delay.
        """
        node = self.start(source(), view("hours", hourly("events")))

        def rename_count(name):
            node.query(view("hours", hourly("events").replace("AS n", f"AS {name}")).replace("CREATE", "CREATE OR REPLACE"))

        send(node, LATE)
        self.eventually(lambda: offsets(node), {"hours": [1]})
        node.command("topic", "delete", "late")
        send(node, LATE)
        self.eventually(lambda: "cannot write late records" in node.psql("SELECT * FROM hours").stderr, True)
        node.command("topic", "delete-records", "events", "--before", "end")
        rename_count("a")
        node.query("ALTER MATERIALIZED VIEW hours PAUSE")
        rename_count("b")
        node.query(source(", late_topic = 'other'"), "ALTER MATERIALIZED VIEW hours RESUME")
        self.eventually(lambda: offsets(node, "other"), {"hours": [2]})

        node.query(source(", late_topic = 'other'").replace("1 minute", "1 day"))
        self.eventually(lambda: node.query("SELECT watermark::date, late_rows FROM weir.views"), ["2024-01-09|2"])
        node.command("backup", "--to", node.work / "backup")
        restored = self.start_node()
        restored.command("restore", node.work / "backup")
        self.eventually(lambda: restored.query("SELECT b FROM hours"), ["1"])

    def test_tables_and_invalid_topics(self):
        """Property: a table reports the record that changes a closed window, and a late topic is validated.

        Fails if an update is blamed on the record that it replaces, or if a source may write to its own topic.
        """
        node = self.start(
            "CREATE TABLE t (k int PRIMARY KEY, at timestamptz, WATERMARK FOR at AS at)"
            " WITH (partitions = 1, late_topic = 'late')",
            f"INSERT INTO t VALUES (1, '{LATE}'), (2, '{ON_TIME}')",
            view("hours", hourly("t")),
        )
        node.query(f"UPDATE t SET at = '{ON_TIME}' WHERE k = 1")
        self.eventually(lambda: offsets(node), {"hours": [int(node.query("SELECT _offset FROM t WHERE k = 1")[0])]})
        for topic in ("events", "a b", ""):
            self.assertIn(f'invalid late topic "{topic}"', node.psql(source(f", late_topic = '{topic}'")).stderr)

    def test_cycles_are_rejected(self):
        """Property: no chain of late and dead-letter topics returns a late record to its topic.

        Fails if a longer cycle is missed, if a replaced definition counts, or if dead letters alone are rejected.
        """

        def create(name, option, topic):
            return f"CREATE OR REPLACE SOURCE {name} (k int) WITH (topic = '{name}', {option} = '{topic}')"

        late, dead = "late_topic", "on_error = 'dead_letter', dead_letter_topic"
        node = self.start_node()
        node.query(create("a", late, "b"), create("b", dead, "c"))
        for statement in (create("b", late, "a"), create("c", dead, "a"), "CREATE TABLE c (k int) WITH (late_topic = 'b')"):
            self.assertIn("late records would form a cycle", node.psql(statement).stderr)
        node.query(create("c", dead, "b"), create("d", late, "a"))
        node.query("CREATE OR REPLACE SOURCE a (k int) WITH (topic = 'b', late_topic = 'a')")

    def test_a_rejected_letter_is_kept(self):
        """Property: a reader whose late topic rejects a letter names the topic and a remedy that works.

        Fails if the letter is lost, or if the reader stays stopped.
        """
        node = self.start(source(), view("hours", hourly("events")))
        node.command("topic", "alter", "late", "--config", "max.message.bytes=100")
        send(node, LATE)
        self.eventually(lambda: node.query("SELECT state FROM weir.views"), ["stopped"])
        self.assertRegex(node.psql("SELECT * FROM hours").stderr, 'late records to topic "late".* set late_topic to another')
        node.query(source(", late_topic = 'other'"))
        self.eventually(lambda: offsets(node, "other"), {"hours": [1]})
        self.eventually(lambda: node.query("SELECT state FROM weir.views"), ["running"])
