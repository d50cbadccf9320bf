"""The options of `weir sql run --group`, and the shutdown of all members at once."""

import signal
import subprocess

from support.cluster import ClusterTest, Group, retry
from support.waiting import WAIT_SECONDS

SOURCE = "CREATE SOURCE events (n bigint) WITH (topic = 'events', format = 'json');"


def total_view(name):
    return f"CREATE MATERIALIZED VIEW {name} AS SELECT count(*) AS records, sum(n) AS total FROM events;"


def totals(count):
    return [f"{count}|{count * (count + 1) // 2}"]


def numbers(first, last):
    return [f'{{"n":{n}}}' for n in range(first, last + 1)]


class GroupOptionsTest(ClusterTest):
    def test_directory_joins_a_group(self):
        """Fails if the import loses rows, a restart undoes a change, or the directory can leave its group."""
        broker = self.start_node()
        broker.create_topic("events")
        broker.produce_lines("events", numbers(1, 3))
        group = self.manage(Group(broker.bootstrap, SOURCE + total_view("total")))
        first = group.add()
        first.arguments = alone = [group.file, "--bootstrap-server", group.bootstrap]
        first.start()
        self.expect(lambda: first.query("SELECT * FROM total"), totals(3))
        self.assertEqual(first.stop(signal.SIGTERM), 0)
        broker.command("topic", "delete-records", "events", "--before", "end")

        first.arguments = [*alone, "--group", group.name]
        first.start()
        self.expect(lambda: first.query("SELECT * FROM total"), totals(3))
        old_text = group.file.read_text()
        group.file.write_text(old_text + "CREATE MATERIALIZED VIEW added AS SELECT total FROM total")
        second = group.grow(1)[1]
        self.expect(lambda: second.query("SELECT * FROM added"), ["6"])
        self.assertEqual(first.stop(signal.SIGTERM), 0)
        group.file.write_text(old_text)
        first.start()
        retry(lambda: "ignoring objects.sql" in first.log)
        broker.produce_lines("events", numbers(4, 4))
        self.expect(lambda: first.query("SELECT * FROM added"), ["10"])
        self.assertEqual(first.stop(signal.SIGTERM), 0)

        group.file.write_text(SOURCE + total_view("unrelated"))
        for options, status, message in [
            (["--group", group.name], 1, 'the group runs another file named "objects.sql"'),
            ([], 1, 'belongs to group "etl"'),
            (["--group", "other"], 1, 'belongs to group "etl"'),
            (["--group", "a/b"], 2, 'invalid value "a/b" for --group'),
            (["--group", "__weir_sql"], 2, "reserved"),
            (["--override", f"weir.state.dir={group.file.parent}/other"], 1, "weir.state.dir does not apply"),
            (["--member", "a"], 2, "--member requires --group"),
        ]:
            first.arguments = [*alone, *options]
            done = subprocess.run(
                first.command_line(), capture_output=True, text=True, env=first.environment, timeout=WAIT_SECONDS
            )
            self.assertEqual(done.returncode, status, done.stderr)
            self.assertIn(message, done.stderr)


class ShutdownTest(ClusterTest):
    def test_all_nodes_stop_at_once(self):
        """Fails if nodes wait for each other until their SQL processes are killed, or lose state."""
        cluster = self.start_cluster()
        cluster[0].create_topic("events")
        cluster[0].produce_lines("events", numbers(1, 3))
        for text in [SOURCE, *map(total_view, "abc")]:
            cluster[0].sql(text)
        for name in "abc":
            self.expect(lambda name=name: cluster[1].query(f"SELECT * FROM {name}"), totals(3))
        for node in cluster.members:
            node.process.send_signal(signal.SIGTERM)
        for node in cluster.members:
            self.assertEqual(node.process.wait(WAIT_SECONDS), 0, node.log)
            self.assertNotIn("did not respond", node.log)
            node.process = None
        cluster.start()
        self.expect(lambda: cluster[2].query("SELECT * FROM a"), totals(3))
