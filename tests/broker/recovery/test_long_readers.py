"""Readers that the drill lacks: a group of `weir sql run`, a file source, and sinks that are created or edited afterwards."""

import signal
from pathlib import Path

import drill
from pipeline import recoveries, run
from support.cluster import retry
from support.node import temporary_directory
from support.postgres import running_postgres

ORDERS = "CREATE SOURCE orders (n int) WITH (topic = 'orders');"


def produce(weir, first, end):
    weir.live().produce("orders", [{"value": {"n": n}} for n in range(first, end)])


class ReadersTest(drill.Drill):
    def start_pair(self):
        primary, standby = (self.start_cluster(1, *drill.SMALL) for _ in range(2))
        run(primary, "topic", "create", "orders", "--partitions", 1)
        produce(primary, 0, 10)
        return primary, standby

    def test_group_whose_state_is_ahead_of_the_records(self):
        primary, standby = self.start_pair()
        run(standby, "mirror", "create", "primary", "--from", primary.live().bootstrap)
        retry(lambda: self.ends(standby), ["orders|0|10"])
        saved = self.save_partitions(standby, ["orders-*"])
        produce(primary, 10, 20)
        sql = ORDERS + "CREATE MATERIALIZED VIEW total AS SELECT count(*), sum(n) FROM orders"
        group = self.start_group(primary, sql, 1)
        retry(lambda: group[0].rows("total"), ["[20, 190]"])
        drill.stop_all(group, signal.SIGTERM)
        run(primary, "topic", "create", "last", "--partitions", 1)  # the ends are sampled
        retry(lambda: "last|0|0" in (ends := self.ends(primary)) and ends == self.ends(standby), what="the copy")
        for weir in (standby, primary):
            drill.stop_all(weir, signal.SIGTERM)
        drill.put_back(saved)
        standby.start()
        run(standby, "mirror", "promote", "primary", "--force")
        produce(standby, 100, 115)
        group = self.start_group(standby, sql, 1)
        retry(lambda: group[0].rows("total"), [f"[35, {190 + sum(range(100, 115))}]"])
        (effect,) = recoveries(standby)[-1]["effects"]
        self.assertEqual([effect[key] for key in ("effect", "first_offset", "end_offset")], ["includes_lost", 10, 20])

    def test_file_source_is_listed(self):
        directory = Path(self.enterContext(temporary_directory())).resolve()
        (directory / "log").write_text('{"n": 1}\n')
        primary, standby = self.start_pair()
        primary.live().query(f"CREATE SOURCE lines (n int) WITH (connector = 'file', path = '{directory}/log')")
        run(standby, "mirror", "create", "primary", "--from", primary.live().bootstrap, "--sql")
        retry(lambda: standby.live().query("SELECT n FROM lines"), ["1"])
        drill.stop_all(primary, signal.SIGKILL)
        run(standby, "mirror", "promote", "primary", "--force")
        retry(lambda: [(one["object"], one["effect"]) for one in recoveries(standby)[-1]["effects"]], [("lines", "may_skip")])

    def test_new_sink_would_repeat_its_rows(self):
        primary, standby = self.start_pair()
        sink = "CREATE SINK invoices AS SELECT n FROM orders"
        primary.live().query(ORDERS, sink)
        retry(lambda: len(primary.live().sink_records("invoices")), 10)
        run(standby, "mirror", "create", "primary", "--from", primary.live().bootstrap)
        run(standby, "mirror", "promote", "primary")
        standby.live().query(ORDERS)
        self.assertIn("ERROR:  sink", standby.live().psql(sink).stderr)
        self.assertNotIn("invoices", standby.live().objects())
        run(standby, "sql", "load", "--yes", "-e", sink)
        retry(lambda: len(standby.live().sink_records("invoices")), 20)

    def test_sinks_of_one_job_are_resumed_and_edited(self):
        """Fails if a RESUME is lost while the job restarts for another, or if an edit deletes rows whose records are lost."""
        postgres = self.enterContext(running_postgres())
        primary, standby = self.start_pair()
        names = [f"counts_{number}" for number in range(6)]

        def sink(name, columns="count(*)"):
            target = f"connector = 'postgres', url = '{postgres.url()}'"
            return f"CREATE OR REPLACE SINK {name} AS SELECT n, {columns} FROM orders GROUP BY n WITH ({target});"

        def counts():
            return [int(postgres.query(f"SELECT count(*) FROM {name}")[0]) for name in names]

        primary.live().query(ORDERS + "".join(map(sink, names)))
        retry(counts, [10] * 6)
        run(standby, "mirror", "create", "primary", "--from", primary.live().bootstrap, "--sql")
        retry(lambda: set(names) <= set(standby.live().objects()) and self.ends(primary) == self.ends(standby), what="the copy")
        run(standby, "mirror", "pause", "primary")
        produce(primary, 10, 20)
        retry(counts, [20] * 6)
        drill.stop_all(primary, signal.SIGKILL)
        run(standby, "mirror", "promote", "primary", "--force")
        retry(lambda: [one["object"] for one in recoveries(standby)[-1]["effects"] if one["effect"] == "stopped"], names)
        standby.live().query(*(f"ALTER SINK {name} RESUME KEEP ROWS" for name in names))
        produce(standby, 100, 105)
        retry(counts, [25] * 6)

        self.assertIn("rows from before a recovery", standby.live().psql(sink(names[0], "count(*), max(n)")).stderr)
        produce(standby, 105, 106)
        retry(counts, [26] * 6)
        standby.live().query(f"ALTER SINK {names[0]} ACCEPT")
        retry(counts, [16] + [26] * 5)
