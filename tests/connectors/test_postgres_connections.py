"""How the PostgreSQL connectors log in, choose among several hosts, and follow the promotion of a standby."""

import json
import signal
import subprocess

from postgres_source_support import PostgresSourceTest
from support.ports import free_ports
from support.postgres import PostgresTest, running_postgres
from support.waiting import Failure

# The ligature \ufb01 shows whether a password was normalized.
PASSWORDS = [
    "I\u00adX\u00a0\u200b\u2168",  # mapped and normalized
    "a\u0308\u1100\u1161\u11a8",  # composed
    "\u00ad",  # nothing remains
    "\ufb01\x07",  # prohibited
    "\ufb01\u0340",  # prohibited only before normalization
    "\ufb01\U0001f600",  # not in Unicode 3.2
    "\u0627\u00a0\u0628",  # right to left
    "\u0627\u00a01",  # the last character is not
    "\u0627\ufb01\u0628",  # both directions
]


class Logins(PostgresSourceTest):
    def log_in(self, user, password, parameters=""):
        """Succeeds if a source gets as far as looking for its table."""
        secret = self.node.work / "password"
        secret.write_text(password, encoding="utf-8")
        url = f"{self.server.url(self.database, user)}?{parameters}"
        try:
            self.node.query(
                f"CREATE SOURCE s WITH (connector = 'postgres', url = '{url}', password = '${{file:{secret}}}', tables = 'none')"
            )
        except Failure as failure:
            if "public.none" not in str(failure):
                raise

    def test_saslprep(self):
        # Property: a password works as it was given to PostgreSQL. Fails if the two prepare it differently.
        self.server.set_authentication("host all all 127.0.0.1/32 scram-sha-256")
        for i, password in enumerate(PASSWORDS):
            with self.subTest(ascii(password)):
                self.pg(f"CREATE ROLE u{i} SUPERUSER LOGIN PASSWORD '{password}'")
                self.log_in(f"u{i}", password)
        self.assertRaisesRegex(Failure, "28P01", self.log_in, "u3", "fi\x07")

    def test_channel_binding(self):
        # Property: channel_binding has libpq's meaning. Fails if `require` accepts a login that is not bound to the certificate.
        key, certificate = self.node.work / "server.key", self.node.work / "server.crt"
        request = ["openssl", "req", "-x509", "-sha384", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:prime256v1", "-nodes"]
        subprocess.run([*request, "-subj", "/CN=db", "-keyout", key, "-out", certificate], check=True, capture_output=True)
        for path in (key, certificate):
            self.server.write_file(path.name, path.read_text())
        self.server.settings.append("ssl=on")
        self.pg("CREATE ROLE scram SUPERUSER LOGIN PASSWORD 'p'; CREATE ROLE clear SUPERUSER LOGIN PASSWORD 'p'")
        self.server.set_authentication("host all scram 127.0.0.1/32 scram-sha-256", "host all clear 127.0.0.1/32 password")
        for mode in ("disable", "prefer", "require"):
            self.log_in("scram", "p", f"channel_binding={mode}")
        for user, mode, reason in (
            ("scram", "disable", "without TLS"),
            ("clear", "require", "another authentication method"),
            ("postgres", "require", "did not authenticate"),
        ):
            self.assertRaisesRegex(Failure, reason, self.log_in, user, "p", f"channel_binding=require&sslmode={mode}")


class Standby(PostgresTest):
    def setUp(self):
        self.primary = self.start_postgres(major=18)
        self.primary.query("CREATE TABLE t (id int PRIMARY KEY)", "INSERT INTO t VALUES (0)")
        self.standby = self.show_log_on_failure(
            self.enterContext(running_postgres("hot_standby_feedback=on", major=18, primary=self.primary))
        )
        self.node = self.start_node()

    def url(self, *ports, parameters=""):
        return f"postgres://postgres@{','.join(f'127.0.0.1:{port}' for port in ports)}/postgres?{parameters}"

    def create_source(self, url, options=""):
        self.node.query(f"CREATE OR REPLACE SOURCE db WITH (connector = 'postgres', url = '{url}', tables = 't'{options})")

    def status(self):
        return self.node.objects()["db"]["connector"]

    def wait_for_rows(self, count):
        self.eventually(lambda: self.node.query("SELECT count(*) FROM db.t"), [str(count)])

    def synchronize_slot(self):
        """Does at once what sync_replication_slots does periodically."""

        def attempt():
            self.primary.query("SELECT pg_log_standby_snapshot()")
            ready = "SELECT count(*) FROM pg_replication_slots WHERE synced AND NOT temporary"
            return self.standby.query("SELECT pg_sync_replication_slots()", ready)[-1]

        self.eventually(attempt, "1", ignoring=(Failure,))

    def test_promotion(self):
        # Property: a source and a sink continue on a promoted standby, whose copy of the slot is behind the source. Fails if a
        # row is lost or repeated, or the table is read again.
        self.primary.query("ALTER SYSTEM SET synchronized_standby_slots = standby", "SELECT pg_reload_conf()")
        url = self.url(free_ports(1), self.standby.port, self.primary.port)
        self.create_source(url, ", failover = false")
        self.wait_for_rows(1)
        self.assertEqual(self.primary.query("SELECT bool_or(failover) FROM pg_replication_slots"), ["f"])
        self.create_source(url)
        self.node.query(
            f"CREATE SINK copied FROM db.t WITH (connector = 'postgres', url = '{url}target_session_attrs=read-write')"
        )
        self.synchronize_slot()
        self.primary.query("INSERT INTO t SELECT generate_series(1, 99)")
        self.eventually(lambda: self.standby.query("SELECT count(*) FROM copied"), ["100"], ignoring=(Failure,))
        # The standby gets rows that the source does not.
        self.primary.pause([int(self.primary.query("SELECT active_pid FROM pg_replication_slots WHERE failover")[0])])
        self.primary.query("INSERT INTO t SELECT generate_series(100, 199)")
        self.eventually(lambda: self.standby.query("SELECT count(*) FROM t"), ["200"])
        self.primary.kill()
        self.standby.query("SELECT pg_promote()", "INSERT INTO t SELECT generate_series(200, 299)")
        self.eventually(lambda: self.standby.query("SELECT count(*) FROM copied"), ["300"])
        self.node.restart()
        self.standby.query("INSERT INTO t VALUES (300)")
        self.wait_for_rows(301)
        events = [json.loads(value) for _, value in self.node.sink_records("db.public.t")]
        self.assertEqual(
            sorted((event["after"]["id"], event["op"]) for event in events), [(0, "r"), *((i, "c") for i in range(1, 301))]
        )

    def test_promotion_of_a_lagging_standby(self):
        # Property: a source that has read what the new primary never had stops. Fails if it keeps such a row in silence.
        url = self.url(self.primary.port, self.standby.port)
        self.create_source(url)
        self.wait_for_rows(1)
        self.synchronize_slot()
        self.eventually(lambda: "synchronized_standby_slots is not set" in "".join(self.status()["warnings"]))
        self.standby.stop()
        self.primary.query("INSERT INTO t VALUES (1)")
        self.wait_for_rows(2)
        self.primary.stop(signal.SIGQUIT)
        self.standby.start()
        self.standby.query("SELECT pg_promote()")
        self.eventually(lambda: self.status()["state"], "failed")
        self.assertIn("has read timeline 1 beyond LSN", self.status()["last_error"])
        self.create_source(url, ", on_database_change = 'snapshot'")
        self.wait_for_rows(1)

    def test_large_value_of_a_lost_transaction(self):
        # Property: a large value that the source read ahead of the stream is corrected if the new primary never had it.
        self.primary.query("ALTER SYSTEM SET synchronized_standby_slots = standby", "SELECT pg_reload_conf()")
        self.primary.query("ALTER TABLE t ADD n int, ADD large text STORAGE EXTERNAL", "UPDATE t SET large = repeat('a', 9000)")
        self.create_source(self.url(self.primary.port, self.standby.port))
        self.wait_for_rows(1)
        self.synchronize_slot()
        self.node.pause()
        lsn = self.primary.query("UPDATE t SET n = 1", "SELECT pg_current_wal_lsn()")[0]
        sent = f"SELECT sent_lsn >= '{lsn}' FROM pg_stat_replication WHERE application_name = 'weir'"
        self.eventually(lambda: self.primary.query(sent), ["t"])
        self.standby.stop()
        self.primary.query("UPDATE t SET large = repeat('b', 9000)")
        self.node.resume()
        select = "SELECT n, left(large, 1) FROM db.t"
        self.eventually(lambda: self.node.query(select), ["1|b"])
        self.eventually(lambda: "wait for the standby of replication slot standby" in "".join(self.status()["warnings"]))
        self.primary.stop(signal.SIGQUIT)
        self.standby.start()
        self.standby.query("SELECT pg_promote()")
        self.eventually(lambda: self.node.query(select), ["1|a"])

    def test_choice_of_host(self):
        # Property: target_session_attrs and the outbound rules apply to each host. A source shows that it has reached a standby
        # by rejecting it.
        primary, standby, closed = self.primary.port, self.standby.port, free_ports(1)
        for target in ("standby", "read-only", "prefer-standby"):
            url = self.url(primary, standby, parameters=f"target_session_attrs={target}")
            self.assertRaisesRegex(Failure, f"{standby} is a standby", self.create_source, url)
        self.assertRaisesRegex(
            Failure, f"{closed}.*{standby}: the server is a standby", self.create_source, self.url(closed, standby)
        )
        self.create_source(self.url(closed, primary, parameters="target_session_attrs=prefer-standby"))
        self.wait_for_rows(1)
        self.node = self.start_node(f"weir.outbound.allow=127.0.0.1:{standby}")
        self.assertRaisesRegex(Failure, "is a standby.*weir.outbound.allow", self.create_source, self.url(standby, primary))
