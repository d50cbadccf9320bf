"""Windows on columns that do not follow the watermark, and WATERMARK on tables and keyed sources."""

import json
import shutil
import subprocess

from support.node import NodeTest

WATERMARK = "WATERMARK FOR at AS at - INTERVAL '1 minute'"
DAILY = "SELECT window_start, count(*) AS n FROM TUMBLE({}, at, INTERVAL '1 day') GROUP BY 1"
SHOP = f"""
CREATE TABLE orders (id int, at timestamptz, {WATERMARK});
CREATE TABLE payments (id int, at timestamptz, {WATERMARK});
CREATE VIEW paid AS SELECT o.at FROM orders AS o JOIN payments USING (id);
CREATE MATERIALIZED VIEW daily AS {DAILY.format("paid")};
CREATE MATERIALIZED VIEW ordered AS {DAILY.format("orders")};
"""


class ColumnWatermarksTest(NodeTest):
    def test_old_plan_warns_until_it_is_recreated(self):
        """Fails if loading a file again rebuilds a view of planner version 5, or the wrong views warn."""
        node = self.start_node()
        file = node.work / "shop.sql"
        file.write_text(SHOP)
        self.assertIn("never closes its windows", node.run("sql", "load", file).stderr)
        node.stop()
        (path,) = node.work.glob("data/**/sql/objects")
        catalog = json.loads(path.read_text())
        for entry in catalog["objects"]:
            entry["planner"] = 5
        path.write_text(json.dumps(catalog))
        for job in path.parent.glob("job-*"):
            shutil.rmtree(job)
        node.start()
        node.query(f"CREATE MATERIALIZED VIEW fresh AS {DAILY.format('paid')}")
        for day in range(11, 16):
            at = f"'2025-03-{day} 12:00'"
            node.query(f"INSERT INTO orders VALUES ({day}, {at})", f"INSERT INTO payments VALUES ({day - 3}, {at})")
            node.query("REFRESH MATERIALIZED VIEW daily", "REFRESH MATERIALIZED VIEW fresh")
        self.assertEqual(node.query("SELECT sum(n) FROM fresh"), ["2"])
        self.assertIn("daily is unchanged", node.command("sql", "load", file))
        self.assertRegex(node.psql("SELECT * FROM daily").stderr, "earlier release, .* drop and recreate it")
        self.assertNotIn("earlier release", node.psql("SELECT * FROM ordered", "SELECT * FROM fresh").stderr)
        node.query("DROP MATERIALIZED VIEW daily")
        node.command("sql", "load", file)
        self.eventually(lambda: node.query("SELECT sum(n) FROM daily"), ["2"])
        self.assertNotIn("earlier release", node.psql("SELECT * FROM daily").stderr)
        closed = node.sql(f"CREATE SINK closed AS {DAILY.format('paid')} EMIT ON WINDOW CLOSE")
        self.assertIn("may skip rows as late", closed["warning"])

    def test_tables_and_keyed_sources(self):
        """Fails if a change of an old row or a row in the future is lost, or the clause is not shown and exported."""
        node = self.start_node()
        file = node.work / "tasks.sql"
        file.write_text(f"""
            CREATE TABLE tasks (id int PRIMARY KEY, at timestamptz, {WATERMARK});
            CREATE TABLE notes (watermark int, at timestamptz, {WATERMARK});
            CREATE SOURCE copied (id int PRIMARY KEY, at timestamptz, {WATERMARK}) WITH (topic = 'tasks');
            CREATE MATERIALIZED VIEW of_table AS {DAILY.format("tasks")};
            CREATE MATERIALIZED VIEW of_source AS {DAILY.format("copied")};""")
        node.command("sql", "load", file)
        node.query(
            "INSERT INTO tasks VALUES (1, '2025-01-01'), (2, '2025-01-02'), (3, '2025-03-01'), (4, '2999-01-01'), (5, NULL)"
        )
        node.query("INSERT INTO notes VALUES (1, '2999-01-01')", "REFRESH MATERIALIZED VIEW of_table")
        node.restart()
        node.query("UPDATE tasks SET at = '2025-03-01' WHERE id = 1", "DELETE FROM tasks WHERE id = 2")
        for view in ["of_table", "of_source"]:
            query = f"SELECT window_start::date, n FROM {view} ORDER BY 1"
            self.eventually(lambda query=query: node.query(query), ["2025-03-01|2", "2999-01-01|1"])
        self.assertEqual(node.query("SELECT count(*) FROM tasks", "SELECT watermark FROM notes"), ["4", "1"])
        for name in ["TABLE tasks", "SOURCE copied"]:
            self.assertIn(WATERMARK, node.sql(f"SHOW CREATE {name}")["text"])
        script = subprocess.check_output([node.weir, "sql", "export", "--to", "flink", file], text=True)
        self.assertEqual(script.count("WATERMARK FOR `$time`"), 3)
        self.assertIn("must be of type timestamptz", node.psql(f"CREATE TABLE bad (at int, {WATERMARK})").stderr)

    def test_alert_applies_the_last_record_of_a_key(self):
        """Fails if an alert sorts the records of a key by event time, so that a delete precedes its insert."""
        node = self.start_node()
        node.query(f"CREATE TABLE tasks (id int PRIMARY KEY, is_open boolean, at timestamptz, {WATERMARK})")
        node.query(
            "INSERT INTO tasks SELECT n, true, '2025-01-02' FROM generate_series(1, 3) AS n",
            "UPDATE tasks SET is_open = false, at = '2025-01-01' WHERE id = 1",
            "DELETE FROM tasks WHERE id = 2",
            "INSERT INTO tasks VALUES (4, false, '2025-01-05')",
        )
        node.query("CREATE ALERT overdue AS SELECT id FROM tasks WHERE is_open DELAY '1 hour'")
        self.eventually(lambda: len(node.firings("overdue")), 1)
