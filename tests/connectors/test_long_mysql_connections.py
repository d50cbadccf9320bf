"""The logins, TLS, hosts and required server settings of the MySQL source."""

import re
import socket

from mysql_source_support import MysqlSourceTest
from support.certificates import make_certificate
from support.mysql import CAPTURE_RIGHTS, FLAVOR, IS_MARIADB, series
from support.ports import free_ports
from support.waiting import Failure

WITHOUT_TLS = "skip_ssl" if IS_MARIADB else "tls_version="


class Connections(MysqlSourceTest):
    def connect(self, user="cdc", parameters="", password=None, host="127.0.0.1"):
        url = f"mysql://{user}@{host}:{self.server.port}/{self.database}?{parameters}"
        (self.node.work / "password").write_text(password or "")
        self.create_source("t", f", password = '${{file:{self.node.work}/password}}'" if password else "", url)
        self.assert_complete("t")
        self.node.query("DROP SOURCE db")

    def assert_refused(self, pattern, *arguments, **options):
        self.assertRaisesRegex(Failure, pattern, self.connect, *arguments, **options)

    def test_tls(self):
        # Property: sslmode has libpq's meaning, and a client certificate is presented. Fails if an untrusted certificate is
        # accepted, or TLS is not used.
        (server, server_key), (client, client_key), (other, _) = (
            make_certificate(self.node.work, name) for name in ("server", "client", "other")
        )
        self.use_own_server(f"ssl_cert={server}", f"ssl_key={server_key}", f"ssl_ca={client}")
        self.create_table(5000)
        self.server.create_user("encrypted", "BY 'right' REQUIRE SSL")
        self.server.create_user("certified", "BY '' REQUIRE X509")
        self.assert_refused("Access denied|TLS", "encrypted", "sslmode=disable", "right")
        self.assert_refused("certificate", "cdc", f"sslmode=verify-full&sslrootcert={server}")
        self.assert_refused("certificate", "cdc", f"sslmode=verify-ca&sslrootcert={other}")
        self.assert_refused("certificate", "cdc", "sslmode=verify-full", host="localhost")
        self.assert_refused("Access denied", "certified", "sslmode=require")
        self.assert_refused("sslmode", "cdc", "sslmode=sometimes")
        self.connect("encrypted", "", "right")
        self.connect("encrypted", f"sslmode=verify-ca&sslrootcert={server}", "right")
        self.connect(
            "certified", f"sslmode=verify-full&sslrootcert={server}&sslcert={client}&sslkey={client_key}", host="localhost"
        )

    def test_server_without_tls(self):
        self.use_own_server(WITHOUT_TLS)
        self.create_tables("t")
        self.assert_refused("does not support TLS", "cdc", "sslmode=require")
        self.connect()

    def test_passwords(self):
        # Property: each login works, with a first and a cached password, and a wrong one is rejected without being quoted.
        self.use_own_server(*["mysql_native_password=ON"] * (FLAVOR == "mysql8.4"))
        self.create_tables("t")
        plugins = {"mariadb": [""], "mysql8.4": ["mysql_native_password", "caching_sha2_password"]}
        for number, plugin in enumerate(plugins.get(FLAVOR, ["caching_sha2_password"])):
            user, password = f"user{number}", "größe " + "x" * 30
            self.server.create_user(user, f"{plugin and 'WITH ' + plugin} BY '{password}'")
            self.assert_refused("Access denied", user, "", "hunter2")
            self.assert_refused("Access denied", user)
            if plugin == "caching_sha2_password":
                self.assert_refused("TLS", user, "sslmode=disable", password)
            self.connect(user, "", password)
            self.connect(user, "sslmode=disable", password)
        self.assertNotRegex(self.node.log, "hunter2|größe")

    def test_changed_password(self):
        # Property: the secret is read for each connection, so a new password needs no new definition.
        self.create_tables("t")
        self.server.create_user("rotating", "BY 'old'")
        secret = self.node.work / "password"
        secret.write_text("old")
        self.capture("t", f", password = '${{file:{secret}}}'", self.server.url(self.database, "rotating"))
        self.while_paused("ALTER USER rotating IDENTIFIED BY 'new'", "DELETE FROM t WHERE id = 1")
        self.eventually(lambda: "Access denied" in (self.status()["last_error"] or ""), what=self.status)
        secret.write_text("new")
        self.node.query("ALTER SOURCE db RESUME")
        self.assert_complete("t")

    def test_missing_rights(self):
        # Property: CREATE names a missing right, and SELECT on the captured table suffices. Fails if the source starts and then
        # fails, or omits the columns that its user cannot see.
        self.create_tables("t")
        for number, right in enumerate(("REPLICATION SLAVE", "REPLICATION CLIENT")):
            self.server.create_user(f"lacking{number}", rights=re.sub(f", {right}", "", CAPTURE_RIGHTS))
            self.assert_fails(right, "t", url=self.server.url(self.database, f"lacking{number}"))
        self.server.create_user("narrow", rights="REPLICATION SLAVE, REPLICATION CLIENT")
        self.origin("GRANT SELECT (id) ON t TO narrow")
        self.assert_fails("SELECT", "t", url=self.server.url(self.database, "narrow"))
        self.origin("GRANT SELECT ON t TO narrow")
        self.connect("narrow")

    def test_hosts(self):
        # Property: a closed port and a silent server are skipped, and the outbound rules apply.
        self.create_tables("t")
        silent = self.enterContext(socket.create_server(("127.0.0.1", free_ports(1))))
        self.connect(
            parameters="connect_timeout=2", host=f"127.0.0.1:{free_ports(1)},127.0.0.1:{silent.getsockname()[1]},127.0.0.1"
        )
        self.node = self.start_node("weir.outbound.allow=public")
        self.assert_refused("weir.outbound.allow")

    def test_two_readers(self):
        # Property: sources with the same name in two clusters read one server. Fails if they have the same server_id, for which
        # the server ends the older connection.
        self.create_tables("t")
        nodes = [self.node, self.start_node()]
        for self.node in nodes:
            self.capture("t")
        self.origin(f"INSERT INTO t SELECT i, i FROM {series(3, 9)}")
        for self.node in nodes:
            self.assert_complete("t")
            self.assertEqual(self.status()["errors"], 0)

    def test_settings_that_need_a_restart(self):
        for setting, name in [("skip_log_bin", "log.bin"), *[("gtid_mode=OFF", "gtid_mode")] * (not IS_MARIADB)]:
            self.use_own_server(setting)
            self.create_tables("t")
            self.assert_fails(name, "t")
