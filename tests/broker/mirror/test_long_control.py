"""Creating and changing mirrors: refusals, secrets, permissions, dedicated controllers, and the tools that copy metadata."""

import json
import subprocess
from pathlib import Path

from clients import Client
from mirrored import SMALL_COORDINATORS, Mirror, MirrorTest, run_weir, wait
from support.node import Node, temporary_directory
from support.ports import free_ports
from support.secure_node import AUTHORIZER, AuthenticatingNode, OwnedNode

PASSWORD = 'se"cr\\et word'


def mirror_names(client):
    return [json.loads(line)["name"] for line in client.server.command("mirror", "status", "--json").splitlines()]


def skipped(mirror, kind):
    return [one["name"] for one in mirror.status()["skipped"] if one["kind"] == kind]


class DedicatedController(Node):
    def is_ready(self):
        return " is ready in " in self.log


class ControlTest(MirrorTest):
    def assert_refused(self, text, target, address, *options):
        before = mirror_names(target), target.topics()
        done = run_weir(target, "mirror", "create", "refused", "--from", address, *options)
        self.assertNotEqual(done.returncode, 0)
        self.assertIn(text, done.stderr)
        self.assertEqual((mirror_names(target), target.topics()), before)

    def start_secured(self):
        """Returns a Client that is a superuser, the address of a SASL_SSL listener, and the configuration of the user alice."""
        node, address = self.new_node(*SMALL_COORDINATORS), f"localhost:{free_ports(1)}"
        key, certificate, password, config = (node.work / name for name in ("key", "crt", "password", "alice.properties"))
        request = "openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=localhost -addext subjectAltName=DNS:localhost"
        subprocess.run([*request.split(), "-keyout", key, "-out", certificate], check=True, capture_output=True)
        key.write_text(key.read_text() + certificate.read_text())
        listeners = f"PLAINTEXT://{node.bootstrap},SASL_SSL://{address}"
        node.overrides += [f"listeners={listeners},CONTROLLER://127.0.0.1:{node.port + 1}", f"advertised.listeners={listeners}"]
        node.overrides += ["sasl.enabled.mechanisms=SCRAM-SHA-256", AUTHORIZER, "super.users=User:ANONYMOUS"]
        node.overrides += ["ssl.keystore.type=PEM", f"ssl.keystore.location={key}"]
        node.is_ready = lambda: " is ready in " in node.log
        node.start()
        password.write_text(PASSWORD + "\n")
        node.command("user", "add", "alice", "--password-file", password, "--read", "events")
        node.command("acl", "allow", "alice", "describe-configs", "topic", "events")
        quoted = json.dumps(PASSWORD).replace("\\", "\\\\")
        config.write_text(
            "security.protocol=SASL_SSL\nsasl.mechanism=SCRAM-SHA-256\n"
            f"ssl.truststore.type=PEM\nssl.truststore.location={certificate}\n"
            f'sasl.jaas.config=ScramLoginModule required username="alice" password={quoted};\n'
        )
        return Client(node), address, config

    def test_refusals_change_nothing(self):
        source, target = self.start_weir(), self.start_weir()
        source.create_topic("events")
        self.assert_refused("cannot use the source", target, f"127.0.0.1:{free_ports(1)}")
        self.assert_refused("cannot mirror itself", target, target.server.bootstrap)
        self.assert_refused("regular expression", target, source.server.bootstrap, "--topics", "(")
        # The bootstrap address is allowed, but not the advertised one.
        port = free_ports(1)
        bootstrap = self.start_node(f"advertised.listeners=PLAINTEXT://127.0.0.1:{port}").bootstrap
        self.assert_refused("weir.outbound.allow", self.start_weir(f"weir.outbound.allow={bootstrap}"), bootstrap)
        self.assert_refused(f"advertises 127.0.0.1:{port}", target, bootstrap)

        mirror = self.create_mirror(source, target)
        self.assert_rejected(target.delete_topic, "events")
        self.assert_rejected(target.alter, "events", "retention.ms=1")
        self.assertIn("promote", mirror.run("delete").stderr)
        mirror.promote("--force")
        self.assert_refused("current copy of events", target, source.server.bootstrap)
        target.append("events", ["still writable"])
        self.assertNotIn("weir.mirror.state", target.server.log)

    def test_secrets(self):
        """Fails if a password is stored, read from outside the allowed paths, or not read again after its rotation."""
        (source, address, config), target = self.start_secured(), self.start_weir()
        source.create_topic("events")
        source.append("events", ["first"])
        confined = self.start_weir(f"weir.connectors.secret.paths={target.server.work}")
        self.assert_refused("weir.connectors.secret.paths", confined, address, "--source-config", config)
        wrong = config.with_name("wrong")
        wrong.write_text(config.read_text().replace("et word", "et other"))
        self.assert_refused("uthenticat", target, address, "--source-config", wrong)

        mirror = self.create_mirror(source, target, "--source-config", config, address=address)
        mirror.wait_until_equal("events")
        stored = b"".join(path.read_bytes() for path in target.server.work.glob("data/**/__cluster_metadata-0/*.log"))
        self.assertIn(b"${file:", stored)
        self.assertNotIn(b"et word", stored)
        self.assertIn("--source-config is required", mirror.run("verify").stderr)
        mirror.command("verify", "--source-config", config)

        password = config.with_name("password")
        password.write_text('new "one"\n')
        source.server.command("user", "add", "alice", "--password-file", password)
        wait(lambda: mirror.status()["error"])
        config.write_text(config.read_text().split("password=")[0] + f'password="${{file:{password}}}";\n')
        source.append("events", ["second"])
        mirror.wait_until_equal("events")
        wait(lambda: mirror.status()["state"], "mirroring")

    def test_commands_need_alter_on_the_cluster(self):
        source, (target, address, config) = self.start_weir(), self.start_secured()
        self.create_mirror(source, target)

        def exit_code(verb):
            line = [target.server.weir, "mirror", verb, "old", "-b", address, "--command-config", config]
            return subprocess.run(line, capture_output=True, env=target.server.environment).returncode

        for operation, expected in (("alter-configs", [False, False]), ("describe", [True, False]), ("alter", [True, True])):
            target.server.command("acl", "allow", "alice", operation, "cluster")
            self.assertEqual([exit_code(verb) == 0 for verb in ("status", "pause")], expected, operation)

    def test_acls_with_cidr_hosts(self):
        """Fails if a permission is copied without its denial, or if both do not follow the upgrade."""
        source = self.start_weir("weir.initial.release.version=4.4", node_class=AuthenticatingNode)
        target = self.start_weir(node_class=AuthenticatingNode)
        read = {"ResourceType": 2, "ResourceName": "t", "ResourcePatternType": 3, "Principal": "User:alice", "Operation": 3}
        deny, allow = {"Host": "10.0.0.0/8", "PermissionType": 2}, {"Host": "*", "PermissionType": 3}
        source.call("CreateAcls", Creations=[read | deny, read | allow])
        mirror = self.create_mirror(source, target, "--acls")
        mirror.wait_for_text("weir cluster upgrade", "a denial that cannot be copied", "group configurations")
        self.assertEqual(mirror.status()["acls"], 0)
        target.server.command("cluster", "upgrade", "--release-version", "4.4", "--yes")
        wait(lambda: (mirror.status()["acls"], skipped(mirror, "acl")), (2, []))
        self.assertIn("10.0.0.0/8", target.server.command("acl", "list"))

    def test_roles(self):
        """Fails if --groups excludes a role or its members, a revocation is not copied, or a role is reported as a user."""
        source, target = self.start_weir(node_class=AuthenticatingNode), self.start_weir(node_class=AuthenticatingNode)
        source.server.query("CREATE ROLE finance", "GRANT finance TO USER alice", "GRANT finance TO GROUP team")
        source.server.command("acl", "allow", "Role:finance", "read", "topic", "billing.*")
        mirror = self.create_mirror(source, target, "--acls", "--groups", "reports")

        def may_read():
            checks = (("acl", "check", user, "read", "topic", "billing.bills") for user in ("alice", "Group:team"))
            return [target.server.command(*check).startswith("yes") for check in checks]

        wait(lambda: (may_read(), skipped(mirror, "user")), ([True, True], ["User:alice"]))
        source.server.query("REVOKE finance FROM USER alice")
        wait(may_read, [False, True])

    def test_owner_of_a_node_that_requires_a_login(self):
        source, node = self.start_weir(), self.new_node(*SMALL_COORDINATORS, node_class=OwnedNode)
        node.require_login()
        node.start()
        source.create_topic("events")
        source.commit("readers", "events", source.append("events", ["first"]))
        node.command("mirror", "create", "old", "--from", source.server.bootstrap)
        node.command("mirror", "promote", "old")
        self.assertIn("readers", node.command("group", "list"))

    def test_dedicated_controller(self):
        """Commands reach the coordinator through another broker, which takes over when it stops."""
        source = self.start_weir()
        controller = self.start_node("process.roles=controller", "node.id=1", node_class=DedicatedController)
        join = ("--join", f"127.0.0.1:{controller.port + 1}")
        first, second = (
            self.start_node("process.roles=broker", f"node.id={n}", *SMALL_COORDINATORS, arguments=join) for n in (2, 3)
        )
        target = Client(second)
        source.create_topic("events", partitions=2)
        source.append("events", range(5))
        source.commit("readers", "events", 3)
        mirror = self.create_mirror(source, target)
        wait(lambda: target.committed("readers", "events").offset, 3)
        first.stop()
        wait(lambda: mirror.status()["topics"])
        first.start()
        source.commit("readers", "events", 5)
        mirror.promote()
        self.assertEqual(target.committed("readers", "events").offset, 5)

    def test_chain_partial_promotion_and_backup(self):
        """Fails if mirror state spreads to another cluster, or if a restart forgets which offsets were copied."""
        a, b, c = self.start_weir(), self.start_weir(), self.start_weir()
        for topic in ("events", "later", "taken"):
            a.create_topic(topic)
            a.append(topic, range(5))
        b.create_topic("taken")
        for group in ("copied", "moved"):
            a.commit(group, "later", 1)
        first = self.create_mirror(a, b, "--topics", "events|taken")
        self.assertLessEqual({"later", "taken"}, set(skipped(first, "topic")))
        first.create("--replace")
        second = self.create_mirror(b, c, name="second")
        wait(lambda: [c.committed(group, "later").offset for group in ("copied", "moved")], [1, 1])
        self.assertEqual(mirror_names(c), ["second"])
        b.commit("moved", "later", 2)
        b.server.restart()
        for group in ("moved", "copied"):
            a.commit(group, "later", 4)
        wait(lambda: (b.committed("copied", "later").offset, skipped(first, "group")), (4, ["moved"]))
        self.assertEqual(b.committed("moved", "later").offset, 2)

        self.assertEqual(first.promote("--topics", "events")["topics"], ["events"])
        b.append("events", ["local"])
        second.wait_until_equal("events")
        self.assert_rejected(b.append, "later", ["local"])
        self.assert_rejected(c.append, "events", ["local"])

        restored = self.start_weir()
        b.server.command("backup", "--to", b.server.work / "backup")
        restored.server.command("restore", b.server.work / "backup")
        self.assertEqual((mirror_names(restored), restored.append("later", ["local"])), ([], 5))

    def test_tier_restore_pauses_the_mirror(self):
        url = f"file://{self.enterContext(temporary_directory())}"
        options = (f"weir.tier.url={url}", "remote.log.manager.task.interval.ms=100", "weir.tier.roll.ms=100")
        source, target = self.start_weir(), self.start_weir(*options)
        for topic in ("plain", "tiered"):
            source.create_topic(topic)
            source.append(topic, range(5))
        self.create_mirror(source, target).wait_until_equal("plain", "tiered")
        target.alter("tiered", "remote.storage.enable=true", "local.retention.bytes=0")
        wait(lambda: min(int(path.stem) for path in target.server.work.glob("data/log/tiered-0/*.log")), 5)
        wait(lambda: any(b"remote.storage.enable" in path.read_bytes() for path in Path(url[7:]).glob("*/cluster")))
        target.server.stop()
        node = self.new_node(*options, *SMALL_COORDINATORS)
        line = [node.weir, "tier", "restore", url, "--data-dir", node.work / "data"]
        done = subprocess.run(line, capture_output=True, text=True, env=node.environment)
        self.assertIn("mirror old is paused", done.stdout + done.stderr)
        node.start()
        mirror = Mirror(source, Client(node))
        self.assertEqual(mirror.status()["state"], "paused")
        source.append("tiered", ["later"])
        mirror.command("resume")
        mirror.wait_until_equal("plain", "tiered")
        mirror.promote("--force")
