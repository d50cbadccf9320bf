"""Installs, upgrades and rolls back the chart on a real API server, whose pods run as real nodes. Needs root."""

import base64
import http.client
import json
import secrets
import signal
import socket
import ssl
import tempfile
import unittest
from pathlib import Path

from control_plane import CHART, HELM, KUBECTL, Component, ControlPlane, run
from kubelet import BUILT_IMAGE, Kubelet
from support.server import ROOT
from support.waiting import WAIT_SECONDS, Failure, eventually

RECORDS = [str(number) for number in range(10, 40)]
REQUIRED = "--set=image.repository=weir,joinSecret=weir-join"


class Releases(unittest.TestCase):
    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="weir-chart-")))
        self.api = ControlPlane(self.folder)
        self.kubelet = Kubelet(self.folder, self.api)
        self.addCleanup(self.kubelet.end)
        self.addCleanup(self.api.stop)
        self.api.start()
        self.api.create_secret("weir-join", {"secret": secrets.token_hex(32)})
        self.name, self.access = "weir", ["--data-dir", "/var/lib/weir"]

    def run_pods_until(self, condition, what):
        def logs():
            return "\n".join([what, *(node.log_tail() for node in self.kubelet.containers)])

        eventually(lambda: self.kubelet.synchronize() or condition(), what=logs, poll_seconds=(0.2, 0.5))

    def client(self, *line):
        """Runs the pods meanwhile. A failure includes the output of the hooks."""
        self.kubelet.hook_output.clear()
        client = Component(self.folder, line, is_ready=None)
        client.log_path.unlink(missing_ok=True)
        self.addCleanup(client.stop, signal.SIGKILL)
        client.launch()
        self.run_pods_until(lambda: not client.is_alive(), f"{line} ends")
        if client.stop() != 0:
            raise Failure("\n".join([client.log, *self.kubelet.hook_output.values()]))

    def helm(self, command, *words):
        self.client(HELM, command, self.name, *words)

    def upgrade(self, chart=CHART, **values):
        (self.folder / "values.json").write_text(json.dumps(values))
        self.helm("upgrade", chart, "--install", REQUIRED, "--values=values.json")

    def await_rollout(self, replicas):
        """Returns the UIDs of the pods."""

        def is_complete():
            found = self.api.get(f"statefulsets/{self.name}")
            self.assertEqual(found["spec"]["replicas"], replicas)
            counts = {found["status"].get(key) for key in ("replicas", "readyReplicas", "updatedReplicas")}
            return found["status"].get("observedGeneration") == found["metadata"]["generation"] and counts == {replicas}

        self.run_pods_until(is_complete, "the rollout")
        eventually(lambda: [one["fenced"] for one in self.brokers()], [False] * replicas, ignoring=AssertionError)
        eventually(lambda: len(self.cluster()["voters"]), min(replicas, 3), ignoring=AssertionError)
        return [self.node(index).pod["metadata"]["uid"] for index in range(replicas)]

    def node(self, index):
        return self.kubelet.machine(f"{self.name}-{index}")

    def weir(self, *words, text=""):
        return self.kubelet.execute(self.node(0), "weir", *words, *self.access, text=text)

    def cluster(self):
        return json.loads(self.weir("cluster", "--json"))

    def brokers(self):
        return sorted(self.cluster()["brokers"], key=lambda broker: broker["id"])

    def write_records(self):
        self.weir("topic", "create", "numbers", "--partitions", "4")
        self.weir("produce", "numbers", text="\n".join(RECORDS))

    def assert_records(self):
        self.assertEqual(sorted(self.weir("consume", "numbers", "--from", "beginning").split()), RECORDS)

    def create_admin_secret(self):
        self.api.create_secret(f"{self.name}-admin", {"client.properties": self.weir("user", "add", "admin")})

    def await_balance(self, condition):
        self.weir("config", "set", "broker", "", "weir.balance.disk.percent=100")  # the machine's disk may be nearly full
        eventually(lambda: condition() and self.cluster()["balance_status"], "balanced")

    def await_fourth_node(self):
        self.await_balance(lambda: self.brokers()[3]["replicas"] >= 3)

    def test_scaling(self):
        """Growing moves replicas and restarts no pod. Neither an upgrade nor a rollback deletes a registered broker."""
        with self.assertRaisesRegex(Failure, "violates PodSecurity"):
            self.api.request("POST", "pods", {"metadata": {"name": "a"}, "spec": {"containers": [{"name": "a", "image": "a"}]}})
        self.upgrade()
        pods = self.await_rollout(3)
        self.write_records()
        with self.assertRaisesRegex(Failure, "requires the Secret weir-admin"):
            self.upgrade(replicas=4)
        self.create_admin_secret()
        self.upgrade(replicas=4)  # revision 3
        self.assertEqual(self.await_rollout(4)[:3], pods)
        self.await_fourth_node()

        with self.assertRaisesRegex(Failure, "weir cluster remove 3"):
            self.upgrade(replicas=3)
        self.kubelet.kill(self.node(3))
        eventually(lambda: self.brokers()[3]["fenced"], ignoring=AssertionError)
        with self.assertRaisesRegex(Failure, "weir cluster remove 3"):
            self.helm("rollback", "1")
        self.node(3).launch()
        self.await_rollout(4)

        self.weir("cluster", "remove", "3", "--yes")
        self.node(3).process.wait(WAIT_SECONDS)
        self.helm("rollback", "1")
        self.assertEqual(self.await_rollout(3), pods)

        self.api.delete("persistentvolumeclaims/data-weir-3")
        self.helm("rollback", "3")
        self.await_rollout(4)
        self.await_fourth_node()
        self.assert_records()

    def test_upgrade_and_rollback(self):
        """A new chart version with every feature rolls out over a running cluster and back. Clients outside it can connect."""
        self.name = "kafka"
        self.upgrade()
        pods = self.await_rollout(3)
        self.write_records()
        run(self.folder, CHART.parent / "make-chart", "99.0.0", self.folder)
        self.api.create_secret("smtp", {"password": "p", "hours": "77"})
        self.define_service_monitors()
        sender = 'Zoë "$(POD_NAME)" $$ #1 <a@example.com>'
        self.upgrade(
            self.folder / "weir-99.0.0.tgz",
            options={"log.retention.bytes": 10_000_000_000, "weir.smtp.from": sender},
            env=[{"name": "WEIR_LOG_RETENTION_HOURS", "valueFrom": {"secretKeyRef": {"name": "smtp", "key": "hours"}}}],
            secretMounts=["smtp"],
            serviceAccount={"annotations": {"example.com/role": "lake"}},
            zones={"spread": True, "rackAware": True},
            external={"enabled": True, "type": "NodePort", "host": "127.0.1.1{ordinal}"},
            serviceMonitor={"enabled": True, "secret": "metrics"},
        )
        self.assertFalse(set(self.await_rollout(3)) & set(pods))
        spec = self.node(0).pod["spec"]
        self.assertEqual(spec["containers"][0]["image"], "weir:99.0.0")
        account = self.api.get(f"serviceaccounts/{spec['serviceAccountName']}")
        self.assertEqual(account["metadata"]["annotations"]["example.com/role"], "lake")
        self.assertEqual([broker["rack"] for broker in self.brokers()], ["zone-0", "zone-1", "zone-2"])
        self.assertEqual(self.kubelet.execute(self.node(0), "cat", "/etc/weir/secrets/smtp/password"), "p")
        options = self.weir("config", "get", "broker", "0")
        self.assertIn(sender, options)
        self.assertRegex(options, r"log.retention.bytes\W+10000000000")
        self.assertRegex(options, r"log.retention.hours\W+77")
        authority = f"{self.node(0).data}/state/access/ca.pem"
        self.weir("user", "add", "admin", "--password-file", "-", text="secret")
        self.weir("user", "add", "alice", "--read", "numbers", "--password-file", "-", text="secret")
        self.check_external_client(authority)
        self.check_scrape(authority)

        self.helm("rollback", "1")
        self.await_rollout(3)
        self.assertIsNone(self.api.get("services/kafka-0-external"))
        self.assert_records()

    def check_external_client(self, authority):
        """This network namespace cannot resolve the pods' names, so only the advertised external addresses work."""
        for index in range(3):
            service = self.api.get(f"services/kafka-{index}-external")["spec"]
            node, (port,) = self.node(index), service["ports"]
            self.assertLessEqual(service["selector"].items(), node.pod["metadata"]["labels"].items())
            self.kubelet.publish(node, f"127.0.1.1{index}:{port['nodePort']}:{self.kubelet.port_of(node, port['targetPort'])}")
            with socket.create_connection((f"127.0.1.1{index}", port["nodePort"])) as plain:
                ssl.create_default_context(cafile=authority).wrap_socket(plain, server_hostname=f"127.0.1.1{index}").close()
        settings = ["security.protocol=SASL_SSL", "sasl.mechanism=PLAIN", "sasl.username=alice", "sasl.password=secret"]
        # The names were verified above. This version of librdkafka cannot verify IP addresses.
        settings += [f"ssl.ca.location={authority}", "ssl.endpoint.identification.algorithm=none"]
        kcat = ["timeout", str(WAIT_SECONDS), "kcat", "-b127.0.1.10:30094", "-tnumbers", *(f"-X{one}" for one in settings)]
        eventually(lambda: sorted(run(self.folder, *kcat, "-Ce").split()), RECORDS, ignoring=Failure)
        listing = json.loads(run(self.folder, *kcat, "-LJ", f"-m{WAIT_SECONDS}"))
        self.assertEqual(sorted(one["name"] for one in listing["brokers"]), [f"127.0.1.1{n}:{30094 + n}" for n in range(3)])
        with self.assertRaisesRegex(Failure, "authorization failed"):
            run(self.folder, *kcat, "-P", text="denied\n")

    def define_service_monitors(self):
        """Without the Prometheus Operator's schema."""
        schema = {"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": True}}
        spec = {
            "group": "monitoring.coreos.com",
            "scope": "Namespaced",
            "names": {"kind": "ServiceMonitor", "plural": "servicemonitors"},
            "versions": [{"name": "v1", "served": True, "storage": True, "schema": schema}],
        }
        definition = {"metadata": {"name": "servicemonitors.monitoring.coreos.com"}, "spec": spec}
        self.api.request("POST", "/apis/apiextensions.k8s.io/v1/customresourcedefinitions", definition)
        eventually(lambda: self.client(KUBECTL, "get", "servicemonitors"), None, ignoring=Failure)

    def check_scrape(self, authority):
        (monitor,) = self.api.get("/apis/monitoring.coreos.com/v1/servicemonitors")["items"]
        labels, (endpoint,) = monitor["spec"]["selector"]["matchLabels"], monitor["spec"]["endpoints"]
        service = self.api.get("services/kafka")
        self.assertLessEqual(labels.items(), service["metadata"]["labels"].items())
        port = next(one["targetPort"] for one in service["spec"]["ports"] if one["name"] == endpoint["port"])
        connection = http.client.HTTPConnection(self.node(0).host, port, timeout=WAIT_SECONDS)
        self.addCleanup(connection.close)
        connection.connect()
        tls = ssl.create_default_context(cafile=authority)
        connection.sock = tls.wrap_socket(connection.sock, server_hostname=endpoint["tlsConfig"]["serverName"])
        connection.request("GET", endpoint["path"], headers={"Authorization": b"Basic " + base64.b64encode(b"admin:secret")})
        self.assertIn(b"kafka_server_", connection.getresponse().read())

    def test_released_manifest(self):
        """The manifest applies over the released one without a restart, and Helm takes it over with the built image."""
        self.client(KUBECTL, "apply", "-f", ROOT / "tests/release/chart/released.yml")
        pods = self.await_rollout(3)
        self.write_records()
        self.client(KUBECTL, "apply", "-f", ROOT / "packaging/kubernetes/weir.yml")
        self.assertEqual(self.await_rollout(3), pods)
        image = f"--set=image.repository={BUILT_IMAGE}"
        self.helm("install", CHART, REQUIRED, image, "--take-ownership", "--force-conflicts")
        self.await_rollout(3)
        self.assert_records()

        self.client(KUBECTL, "scale", "statefulset", "weir", "--replicas=4")
        self.await_rollout(4)
        with self.assertRaisesRegex(Failure, "requires the Secret weir-admin"):
            self.helm("upgrade", CHART, "--reuse-values")
        self.create_admin_secret()
        self.helm("upgrade", CHART, "--reuse-values", "--set=replicas=4")
        self.await_fourth_node()

    def test_single_node(self):
        """A node that does not start can be rolled back. Its volume template can be replaced, and it grows into a cluster."""
        self.upgrade(replicas=1)
        self.await_rollout(1)
        self.write_records()
        self.create_admin_secret()
        self.upgrade(replicas=1, options={"num.partitions": "many"})
        self.run_pods_until(lambda: "many" in self.node(0).log and not self.node(0).is_alive(), "the node rejects the option")
        with self.assertRaisesRegex(Failure, "the brokers cannot be listed"):
            self.upgrade(replicas=3)
        self.helm("rollback", "1")
        pods = self.await_rollout(1)

        storage = {"size": "200Gi"}
        with self.assertRaisesRegex(Failure, "updates to statefulset spec"):
            self.upgrade(replicas=1, storage=storage)
        self.client(KUBECTL, "delete", "statefulset", "weir", "--cascade=orphan")
        self.upgrade(replicas=1, storage=storage)
        self.assertEqual(self.await_rollout(1), pods)

        self.upgrade(replicas=3, storage=storage)
        self.await_rollout(3)
        self.await_balance(lambda: not self.cluster()["topics_with_fewer"])
        self.assert_records()

    def test_insecure(self):
        """Without TLS, the hooks need no Secret, and reject a change to TLS. The data survives an uninstallation."""
        self.access = []
        self.upgrade(insecure=True, replicas=1)
        self.await_rollout(1)
        self.write_records()
        self.helm("uninstall")
        self.run_pods_until(lambda: not self.api.get("pods")["items"], "the pod is deleted")
        self.helm("install", CHART, "--set=image.repository=weir,insecure=true,replicas=1", "--wait")
        self.await_rollout(1)
        self.upgrade(insecure=True)
        self.await_rollout(3)
        with self.assertRaisesRegex(Failure, "(?s)remove 2.*remove 1"):
            self.upgrade(insecure=True, replicas=1)
        with self.assertRaisesRegex(Failure, "insecure cannot be changed"):
            self.upgrade()
        self.assert_records()
