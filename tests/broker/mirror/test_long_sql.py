"""A mirror with --sql through clean and forced promotions, failbacks, and a source that trims the logs of its jobs."""

import re
import signal

from mirrored import CATALOG, Mirror, MirrorTest, recoveries, sql_topics, wait
from support.secure_node import AuthenticatingNode

TOTAL = "CREATE SOURCE s (n int) WITH (topic = 'events'); CREATE MATERIALIZED VIEW total AS SELECT sum(n) AS n FROM s"
UNUSED_JOB = "__weir_sql_job_99"


def set_hold(client, value):
    client.server.command("config", "set", "broker", "", f"weir.sql.hold={value}")


class LongSqlTest(MirrorTest):
    def start_primary(self, **options):
        primary = self.start_weir("weir.sql.state=topics", **options)
        primary.create_topic("events")
        primary.server.query(*TOTAL.split(";"))
        primary.append("events", ['{"n": 1}'])
        wait(lambda: primary.server.query("SELECT * FROM total"), ["1"])
        return primary

    def test_clean_promotion_waits_for_the_release(self):
        """Also fails if the topic of a dropped job stays, or if one that was never initialized blocks the promotion."""
        a, b = self.start_primary(), self.start_weir(nodes=3)
        kept = sql_topics(a)
        a.server.sql("CREATE MATERIALIZED VIEW dropped AS SELECT count(*) FROM s")
        wait(lambda: len(sql_topics(a)), len(kept) + 1)
        mirror = self.create_mirror(a, b, "--sql")
        wait(lambda: sql_topics(b), sql_topics(a))
        a.server.sql("DROP MATERIALIZED VIEW dropped")
        wait(lambda: sql_topics(b), kept)
        wait(lambda: b.config(CATALOG)["min.insync.replicas"], "2")

        # One link that takes the log over and completes a cycle, as the writer of docs/formats/chain.md encodes it.
        a.create_topic(UNUSED_JOB)
        takeover = bytes([1, 1 | 2 | 8 | 16, 2]) + b"\1" * 16 + bytes(16) + b"\xff" * 8 + bytes(16)
        a.append(UNUSED_JOB, [(takeover, b"")])
        set_hold(a, "true")
        wait(lambda: re.search(f"not yet released.*: {UNUSED_JOB};", mirror.run("promote", "--timeout", "1s").stderr))
        a.delete_topic(UNUSED_JOB)
        a.create_topic(UNUSED_JOB)
        mirror.promote()
        [record] = recoveries(b)
        self.assertEqual((record.kind, record.has_sql, record.forks["events"]), ("clean", True, [(1, 1)]))
        b.append("events", ['{"n": 2}'])
        wait(lambda: b.server[0].rows("total"), ["[3]"])

    def test_failback(self):
        """Both clusters have given the next job numbers to other views."""
        a, b = self.start_primary(), self.start_weir()
        forth = self.create_mirror(a, b, "--sql")
        wait(lambda: b.server.rows("total"), ["[1]"])
        self.assertIn("promote it first", Mirror(b, a, "wrong").run("create", "--from", b.server.bootstrap, "--sql").stderr)
        forth.promote("--force")
        a.append("events", ['{"n": 100}'])
        for name in ("lost", "also_lost"):
            a.server.sql(f"CREATE MATERIALIZED VIEW {name} AS SELECT min(n) FROM s")
        wait(lambda: a.server.rows("total"), ["[101]"])
        set_hold(a, "true")
        b.append("events", ['{"n": 2}', '{"n": 4}'])
        wait(lambda: b.server.rows("total"), ["[7]"])
        b.server.sql("CREATE MATERIALIZED VIEW highest AS SELECT max(n) FROM s")
        wait(lambda: b.server.rows("highest"), ["[4]"])

        saved = a.server.work / "saved"
        back = self.create_mirror(b, a, "--sql", "--truncate", "--backup-dir", saved, name="back")
        self.assertIn("also_lost", (saved / "objects.sql").read_text())
        wait(lambda: sql_topics(a), sql_topics(b))
        wait(lambda: [a.server.rows(view) for view in ("total", "highest")], [["[7]"], ["[4]"]])
        set_hold(a, "false")
        set_hold(b, "true")
        back.promote()
        self.assertEqual([one.kind for one in recoveries(a)], ["forced", "clean"])
        a.append("events", ['{"n": 8}'])
        wait(lambda: [a.server.rows(view) for view in ("total", "highest")], [["[15]"], ["[8]"]])

        back.command("delete")
        forth.command("delete")
        forth.create("--sql")
        wait(lambda: b.server.rows("total"), ["[15]"])
        wait(lambda: recoveries(b), recoveries(a))

    def test_a_revoked_permission_does_not_return(self):
        a, b = self.start_primary(node_class=AuthenticatingNode), self.start_weir(node_class=AuthenticatingNode)
        for user in ("kept", "revoked"):
            a.server.command("acl", "allow", user, "read", "topic", "events")
        forth = self.create_mirror(a, b, "--sql", "--acls")
        wait(lambda: b.server.command("acl", "list"), a.server.command("acl", "list"))
        self.assertEqual(forth.status()["warnings"], [])  # the source has no groups, and hides none
        wait(lambda: b.server.query("SELECT * FROM total"), ["1"])
        forth.promote("--force")
        set_hold(a, "true")
        b.server.command("acl", "remove", "revoked", "read", "topic", "events")
        self.create_mirror(b, a, "--sql", "--truncate", "--backup-dir", a.server.work / "saved", name="back")
        wait(lambda: [user in a.server.command("acl", "list") for user in ("kept", "revoked")], [True, False])

    def test_a_lagging_copy_keeps_its_cycle(self):
        """Fails if the log of a job is trimmed or emptied before the records that replace it are copied."""
        a, b = self.start_primary(), self.start_weir()
        a.create_topic(UNUSED_JOB)

        def write_and_trim(start):
            for _ in range(20):
                a.append(UNUSED_JOB, ["x" * 5000])
            a.delete_records(UNUSED_JOB, start)

        write_and_trim(0)
        mirror = self.create_mirror(a, b, "--sql")
        mirror.wait_until_equal(UNUSED_JOB)
        mirror.pause()
        write_and_trim(15)
        mirror.create("--sql", "--replace", "--throttle", "2k").command("resume")
        wait(lambda: b.end(UNUSED_JOB) > 21)
        self.assertEqual(b.start(UNUSED_JOB), 0)
        mirror.create("--sql", "--replace").wait_until_equal(UNUSED_JOB)

        mirror.pause()
        write_and_trim(45)
        mirror.create("--sql", "--replace", "--throttle", "1k").command("resume")
        mirror.wait_for_text(f"{UNUSED_JOB}-0: it is being copied again")
        a.server.stop(signal.SIGKILL)
        mirror.promote("--force")
        self.assertEqual((b.start(UNUSED_JOB), b.end(UNUSED_JOB)), (15, 40))

    def test_the_source_user_must_be_a_superuser(self):
        a, b = self.start_primary(node_class=AuthenticatingNode), self.start_weir()
        config = b.server.work / "source.properties"
        config.write_text(
            a.server.command("user", "add", "mirror") + "security.protocol=SASL_PLAINTEXT\nsasl.mechanism=SCRAM-SHA-256\n"
        )
        address = re.search(r"SASL_PLAINTEXT://([\d.:]+)", str(a.server.overrides))[1]
        mirror = Mirror(a, b)
        for rule in ("all topic *", "describe-configs cluster"):
            a.server.command("acl", "allow", "mirror", *rule.split())
            mirror.fails("needs a superuser on the source", "create", "--from", address, "--source-config", config, "--sql")
        a.server.overrides.append("super.users=User:ANONYMOUS;User:mirror")
        a.server.restart()
        mirror.create("--source-config", config, "--sql", address=address)
        wait(lambda: b.server.rows("total"), ["[1]"])
