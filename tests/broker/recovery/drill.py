"""The recovery drill: each way of recovery, with choices that a seed makes."""

import json
import os
import random
import shutil
import signal
import subprocess
from pathlib import Path

from pipeline import CONNECTOR_SINKS, OUTPUTS, SOURCES, Pipeline, Verdict, first_open_job, recoveries, run
from support.cluster import Cluster, ClusterTest, retry
from support.node import temporary_directory

SMALL = (
    "offsets.topic.num.partitions=1",
    "transaction.state.log.num.partitions=1",
    "share.coordinator.state.topic.num.partitions=1",
    "weir.sql.state=topics",
)
# The partition directories that can be behind the others on a standby.
LAGGING = {"records": ["orders-*"], "outputs": ["invoices-*", "receipts-*"], "state": ["__weir_sql_job*"]}
RESUMES = [
    *(f"ALTER SINK {name} RESUME KEEP ROWS" for name in CONNECTOR_SINKS),
    *(f"ALTER SOURCE {name} RESUME" for name in SOURCES),
]


def stop_all(weir, how):
    """A second SIGTERM would end a node without a clean shutdown, and its journal would then undo an injected lag."""
    nodes = weir.running()
    for node in nodes:
        node.process.send_signal(how)
    for node in nodes:
        if how == signal.SIGKILL:
            node.kill()
        else:
            retry(lambda node=node: node.process.poll() is not None, what="the node to exit")
            node.stop(how)


def put_back(saved):
    for path, copy in saved.items():
        shutil.rmtree(path)
        shutil.move(copy, path)


class Drill(ClusterTest):
    has_clients = False  # schemas and a share group, whose members need seconds to join

    def prepare(self, seed, nodes, *overrides, topic_options=()):
        self.random, self.nodes = random.Random(seed), nodes
        self.pipeline = Pipeline(self)
        self.overrides = (*SMALL, *overrides)
        self.primary = self.start_cluster(nodes, *self.overrides)
        self.pipeline.deploy(self.primary, *topic_options)
        if self.has_clients:
            self.pipeline.use_as_client(self.primary, *topic_options)
        self.order(self.primary)
        for _ in range(self.random.choice((0, 0, 1, 2))):  # each raises the leader epochs
            self.primary[0].restart(signal.SIGTERM)
            self.order(self.primary)

    def order(self, weir):
        """Returns the new orders when all targets have them."""
        new = self.pipeline.order(weir, self.random.randint(6, 20))
        self.pipeline.wait_until_current(weir, new)
        return new

    def judge(self, weir, verdict, in_doubt, outputs=OUTPUTS):
        new = self.pipeline.order(weir, 30)
        for name in outputs:
            verdict.check_output(name, new, in_doubt)
        verdict.check_views(new)
        self.pipeline.wait_for_sources(weir)
        if self.has_clients:
            verdict.check_clients()
        return new

    def wait_for_copy(self, source, target):
        """The jobs of the source release their logs, so that these have an end."""
        self.hold(source)
        retry(lambda: self.ends(target) == self.ends(source), what="the copy")
        run(source, "config", "set", "broker", "", "weir.sql.hold=false")

    def hold(self, weir):
        run(weir, "config", "set", "broker", "", "weir.sql.hold=true")
        for node in weir.running():
            retry(lambda node=node: "on hold" in node.psql("SELECT * FROM total").stderr, what="the hold")

    def start_on_hold(self, weir):
        for node in weir.members:
            node.overrides.append("weir.sql.hold=true")
        weir.start()

    def ends(self, weir):
        copied = "NOT starts_with(topic, '__') OR starts_with(topic, '__weir_sql_job')"
        return weir.live().query(f"SELECT topic, partition, end_offset FROM weir.partitions WHERE {copied} ORDER BY 1, 2")

    def promote_cleanly(self, source, target, name):
        self.hold(source)
        run(target, "mirror", "promote", name)
        self.judge(target, Verdict(self.pipeline, target), set())
        self.assertEqual(recoveries(target)[-1]["effects"], [])
        self.assertEqual(self.pipeline.postgres.query("SELECT count(*) FROM pg_replication_slots"), ["1"])
        captured = [json.loads(value) for _, value in target.live().sink_records("store.store.stock")]
        self.assertEqual([event["after"]["n"] for event in captured], list(range(len(self.pipeline.places))))
        self.assertEqual(target.live().query("SELECT count(*) FROM customers"), ["5"])

    def clean_promotion(self, seed, nodes, fails_back):
        self.prepare(seed, nodes)
        run(self.primary, "topic", "delete-records", "orders", "--before", "end")  # only the views have this history now
        standby = self.start_cluster(nodes, *self.overrides)
        run(standby, "mirror", "create", "primary", "--from", self.primary.live().bootstrap, "--sql")
        self.order(self.primary)
        retry(
            lambda: standby.live().query("SELECT orders FROM total"), [str(len(self.pipeline.places))], what="the standby's view"
        )
        self.assertIn("on hold", standby.live().psql("DROP SINK invoices").stderr)
        if self.random.random() < 0.5:  # no job releases its log before the hold
            self.primary.live().query("ALTER ALERT paid PAUSE", "ALTER ALERT paid RESUME")  # stores what it has sent
            stop_all(self.primary, signal.SIGKILL)
            self.start_on_hold(self.primary)
        self.pipeline.order(self.primary, 10)  # the hold may come at any point of their way
        self.promote_cleanly(self.primary, standby, "primary")
        if fails_back:
            self.fail_back(standby)

    def fail_back(self, standby):
        saved = Path(self.enterContext(temporary_directory()), "truncated")
        run(
            self.primary,
            "mirror",
            "create",
            "back",
            "--from",
            standby.live().bootstrap,
            "--sql",
            "--truncate",
            "--backup-dir",
            saved,
        )
        run(self.primary, "config", "set", "broker", "", "--reset", "weir.sql.hold")
        for node in self.primary.members:
            if "weir.sql.hold=true" in node.overrides:
                node.overrides.remove("weir.sql.hold=true")
                node.restart(signal.SIGTERM)
        before = {name: self.pipeline.output(standby, name) for name in OUTPUTS}
        total = int(standby.live().query("SELECT orders FROM total")[0])
        self.hold(standby)
        run(self.primary, "mirror", "promote", "back")
        new = self.pipeline.order(self.primary, 10)
        for name, counts in before.items():
            counts.update(new)
            retry(lambda name=name: self.pipeline.output(self.primary, name), counts, what=f"{name} after the failback")
        retry(lambda: self.primary.live().query("SELECT orders FROM total"), [str(total + len(new))])
        self.pipeline.wait_for_sources(self.primary)
        self.assertEqual([one["effects"] for one in recoveries(self.primary)], [recoveries(standby)[0]["effects"], []])

    def forced_promotion(self, seed, nodes, lagging, fails_back, disk_fault=None):
        """`disk_fault` is called with the first node of the standby when its objects begin to continue."""
        self.prepare(seed, nodes)
        standby = self.manage(Cluster(self.overrides))
        standby.add()
        if disk_fault:
            (standby[0].work / "data").symlink_to(self.disk.place)
        standby.start(nodes - 1)
        run(standby, "mirror", "create", "primary", "--from", self.primary.live().bootstrap, "--sql")
        self.wait_for_copy(self.primary, standby)
        if self.has_clients:
            retry(lambda: first_open_job(standby), ["2"])
        saved = self.save_partitions(standby, [pattern for name in lagging for pattern in LAGGING[name]])
        in_doubt = self.order(self.primary)
        self.primary.live().query("REFRESH MATERIALIZED VIEW seen", "ALTER MATERIALIZED VIEW seen PAUSE")
        self.wait_for_copy(self.primary, standby)
        stop_all(standby, signal.SIGTERM)
        if self.random.random() < 0.6:  # otherwise the targets are not ahead of the standby's state
            in_doubt |= self.order(self.primary)
        stop_all(self.primary, signal.SIGKILL)
        put_back(saved)
        if disk_fault:
            os.sync()
        standby.start()
        run(standby, "mirror", "promote", "primary", "--force")
        if disk_fault:
            disk_fault(standby[0])
        verdict = Verdict(self.pipeline, standby)
        if "records" in lagging:
            self.assertEqual(verdict.lost, in_doubt)
        verdict.resume_stopped_sinks()
        new = self.judge(standby, verdict, in_doubt)
        # This view gets another job before it has followed the promotion.
        retry(lambda: standby.live().query("ALTER MATERIALIZED VIEW IF EXISTS seen RENAME TO edited"), [])
        standby.live().query("ALTER MATERIALIZED VIEW edited RESUME")
        retry(lambda: new - set(map(int, standby.live().query("SELECT n FROM edited"))), set(), what="the edited view")
        if fails_back:
            self.start_on_hold(self.primary)
            self.fail_back(standby)

    def save_partitions(self, weir, patterns):
        """Putting these copies back makes their partitions lag."""
        stop_all(weir, signal.SIGTERM)
        paths = [path for node in weir.members for pattern in patterns for path in (node.work / "data/log").glob(pattern)]
        self.assertEqual(bool(paths), bool(patterns))
        saved = {path: Path(shutil.copytree(path, path.parents[2] / "saved" / path.name)) for path in paths}
        weir.start()
        return saved

    def offline(self, node, *words):
        done = subprocess.run(
            [node.weir, *words, "--data-dir", node.work / "data"], capture_output=True, text=True, env=node.environment
        )
        self.assertEqual(done.returncode, 0, done.stderr)

    def check_original_undisturbed(self):
        """The original continues, and its targets have each order once."""
        self.order(self.primary)
        for name in OUTPUTS:
            self.assertEqual(set(self.pipeline.output(self.primary, name).values()), {1}, name)

    def backup(self, seed, nodes):
        self.prepare(seed, nodes)
        directory = Path(self.enterContext(temporary_directory()), "backup")
        run(self.primary, "backup", "--to", directory)
        in_doubt = self.order(self.primary)
        restored = self.start_cluster(nodes, *self.overrides)
        run(restored, "restore", directory)
        restored.live().query("ALTER SINK warehouse RESUME")
        retry(lambda: restored.live().objects()["warehouse"]["connector"]["state"], "failed", what="the sink to refuse")
        self.check_original_undisturbed()
        stop_all(self.primary, signal.SIGKILL)
        run(restored, "recovery", "finish")
        verdict = Verdict(self.pipeline, restored)
        restored.live().query(*RESUMES, "ALTER ALERT paid RESUME")
        self.judge(restored, verdict, in_doubt | verdict.lost)

    def snapshot(self, seed):
        """The copy runs beside the original, which needs other addresses and so a single node."""
        self.prepare(seed, 1)
        copy = self.manage(Cluster(self.overrides))
        self.primary[0].pause()
        shutil.copytree(self.primary[0].work / "data", copy.add().work / "data", ignore=shutil.ignore_patterns(".s.*", "*.sock"))
        self.primary[0].resume()
        in_doubt = set(range(len(self.pipeline.places))) | self.order(self.primary)
        self.offline(copy[0], "recovery", "begin")
        before = self.pipeline.outside()
        copy.start()
        retry(lambda: recoveries(copy))
        self.assertIn("on hold", retry(lambda: copy.live().psql("SELECT * FROM total").stderr))
        self.assertEqual(self.pipeline.outside(), before)
        self.check_original_undisturbed()
        stop_all(self.primary, signal.SIGKILL)
        run(copy, "recovery", "finish")
        verdict = Verdict(self.pipeline, copy)
        verdict.resume_stopped_sinks()
        self.judge(copy, verdict, in_doubt | verdict.lost)

    def bucket(self, seed, nodes):
        bucket = Path(self.enterContext(temporary_directory()))
        tier = (f"weir.tier.url=file://{bucket}", "remote.log.manager.task.interval.ms=100", "weir.tier.roll.ms=100")
        self.prepare(seed, nodes, *tier, topic_options=("--config", "remote.storage.enable=true"))
        restored = self.manage(Cluster(self.overrides))
        check = [restored.add().weir, "tier", "check", f"file://{bucket}", "--json"]

        def saved_at():
            return json.loads(subprocess.run(check, capture_output=True, text=True).stdout or "{}").get("sql_saved_ms", 0)

        for _ in range(2):
            before = saved_at()
            retry(lambda before=before: saved_at() > before, what="the cluster object")
        self.order(self.primary)
        stop_all(self.primary, signal.SIGKILL)
        balances = self.pipeline.balances()
        self.offline(restored[0], "tier", "restore", f"file://{bucket}")
        restored.start()
        verdict = Verdict(self.pipeline, restored)
        retry(lambda: restored.live().query(*RESUMES, "ALTER SINK invoices RESUME") == [])
        retry(lambda: [one["effect"] for one in verdict.effects("balances")], ["keeps_rows"])
        self.assertEqual(len(self.pipeline.balances()), len(balances))
        new = self.judge(restored, verdict, verdict.old, outputs=("invoices", "warehouse", "lake"))
        self.recreate_http_sink(restored, verdict.old - verdict.lost, new)

    def recreate_http_sink(self, weir, old, new):
        """Without its state, the sink must send nothing until it is created again. It then sends each order with a new key."""
        remedy = "drop the sink and create it again"
        retry(lambda: remedy in (weir.live().objects()["service"]["connector"]["last_error"] or ""), what="the HTTP sink to stop")
        counts = self.pipeline.output(weir, "service")
        self.assertEqual((set(counts.values()), counts.keys() & new), ({1}, set()))
        weir.live().query("DROP SINK service FORCE", self.pipeline.create_service)
        counts.update(old | new)
        retry(lambda: self.pipeline.output(weir, "service"), counts, what="the new HTTP sink")
