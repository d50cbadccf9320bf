"""What weir cluster, weir doctor and weir sql say and do about the jobs of a cluster."""

import json
import subprocess

from support.cluster import ClusterTest, retry


def run(node, *words):
    """Unlike Node.run(), it accepts any exit status."""
    address = ["--server", f"127.0.0.1:{node.port + 3}"] if words[0] == "sql" else ["-b", node.bootstrap]
    return subprocess.run(
        [node.weir, *words, *address], stdin=subprocess.DEVNULL, capture_output=True, text=True, env=node.environment
    )


def sql_findings(node):
    findings = map(json.loads, run(node, "doctor", "--json").stdout.splitlines())
    return [f"{one['severity']}: {one['what']}" for one in findings if one["about"] == "SQL" and one["severity"] != "ok"]


class Tools(ClusterTest):
    def test_jobs_are_shown_moved_and_removed(self):
        """Property: the tools name each job with its objects, and the removal of a running node waits for its jobs.
        Fails if a job that cannot move is not announced, or if doctor is silent once it has no owner."""
        cluster = self.start_cluster(4)
        first, last = cluster[0], cluster[3]
        first.create_topic("events")
        first.sql(
            "CREATE SOURCE events (n bigint) WITH (topic = 'events'); CREATE MATERIALIZED VIEW total AS SELECT sum(n) FROM events"
        )
        lines = last.work / "lines"
        lines.write_text("{}\n")
        last.sql(f"CREATE SOURCE lines (n bigint) WITH (connector = 'file', path = '{lines}')")

        retry(lambda: run(first, "sql", "move", "total", "4").returncode == 0)
        self.assertIn("does not exist or is unavailable", run(first, "sql", "move", "total", "9").stderr)
        self.expect(lambda: json.loads(run(first, "sql", "jobs", "--json").stdout.splitlines()[0])["owner"], "4")
        self.expect(lambda: sql_findings(first), [])
        job = json.loads(first.command("cluster", "--json"))["sql_jobs"][0]
        self.assertEqual((job["objects"], job["owner"], len(job["standbys"])), (["total"], "4", 1))
        self.assertRegex(first.command("cluster"), r"\n1 +total +\w+ +4 +[123] ")
        self.assertEqual([one for one in first.request("/api/health")["findings"] if "other nodes" in one["what"]], [])

        asked = run(first, "cluster", "remove", "4")
        self.assertIn("nothing was changed", asked.stderr)
        self.assertIn("move SQL job 1 (total) to another node", asked.stdout)
        self.assertIn("SQL source lines will be lost", asked.stdout)
        first.command("cluster", "remove", "4", "--yes")
        last.kill()
        self.expect(lambda: cluster.job("total")["state"], "running")
        self.assertNotEqual(cluster.job("total")["owner"], "4")
        self.assertEqual([node.name for node in cluster.running() if "did not release it" in node.log], [])
        retry(lambda: any(one.startswith("error: source lines is not running") for one in sql_findings(first)))
        retry(lambda: any("source lines is not running" in one["what"] for one in first.request("/api/health")["findings"]))

    def test_a_stalled_sink_is_listed(self):
        """Fails if SHOW JOBS calls a job running while one of its sinks cannot write."""
        node = self.start_node()
        node.sql("CREATE TABLE events (n bigint); CREATE SINK copied AS SELECT n FROM events")
        node.sql("INSERT INTO events VALUES (1)")
        self.expect(lambda: len(node.sink_records("copied")), 1)
        node.command("topic", "delete", "copied")
        node.sql("INSERT INTO events VALUES (2)")
        self.expect(lambda: [job["state"] for job in node.request("/api/jobs")["jobs"]], ["stopped"])
