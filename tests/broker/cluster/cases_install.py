"""Installation: the container files, the Kubernetes manifest, the sample configuration, and client files for librdkafka."""

import gzip
import json
import os
import re
import secrets
import ssl
import subprocess
import urllib.request

import load
from cases import case
from containers import PACKAGING, ContainerCluster, read_yaml
from machines import MachinesCluster
from support.server import weir_program
from support.waiting import WAIT_SECONDS, eventually

NAMESPACE = "streaming"
NOT_READY = (OSError, AssertionError)  # a request or a command fails


def fetch(url, body=None, headers=None):
    """Like the kubelet, does not verify certificates."""
    context = ssl.create_default_context()
    context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
    opener = urllib.request.build_opener(urllib.request.ProxyHandler({}), urllib.request.HTTPSHandler(context=context))
    with opener.open(urllib.request.Request(url, body, headers or {}), timeout=WAIT_SECONDS) as response:
        return response.read().decode()


def psql(connection, sql):
    line = ["psql", "--no-psqlrc", "-At", connection, "-c", sql]
    return subprocess.check_output(line, text=True, timeout=WAIT_SECONDS).strip()


def compose_up(cluster, path):
    """Starts the services of a compose file, and waits for the image's health check."""
    for name, service in read_yaml(path)[0]["services"].items():
        assert "depends_on" not in service, f"{name} would wait for a node that cannot become healthy without it"
        assert [volume.split(":")[1] for volume in service["volumes"]] == [cluster.image.volume]
        line = service.get("entrypoint", cluster.image.entrypoint) + service.get("command", [])
        node = cluster.define(name, line, service["environment"])
        for mapping in service["ports"]:
            cluster.publish(node, mapping)
    cluster.start(*cluster.containers)
    for node in cluster.containers:
        eventually(
            lambda node=node: cluster.execute(node, *cluster.image.healthcheck),
            what=f"{node.name} is healthy",
            ignoring=NOT_READY,
        )


def use_published_ports(http_port, sql_port, topic):
    """Writes a compressed record over HTTP and reads it with SQL."""
    console = f"http://localhost:{http_port}"
    eventually(lambda: fetch(f"{console}/readyz"), what=f"{console} is ready", ignoring=NOT_READY)
    assert "<!doctype html>" in fetch(f"{console}/overview")
    headers = {"Content-Encoding": "gzip", "Origin": console}
    assert json.loads(fetch(f"{console}/topics/{topic}", gzip.compress(b'{"n":7}'), headers))["stored"] == 1
    assert psql(f"host=localhost port={sql_port} user=weir", f"SELECT count(*) FROM topics.{topic}") == "1"


@case(made=ContainerCluster)
def compose_single_node(cluster, is_short):
    """compose.yml serves Kafka, SQL and the web console to the host, and Kafka to other containers."""
    compose_up(cluster, "container/compose.yml")
    assert sorted(cluster.image.exposed) == [5433, 8080, 9092]
    use_published_ports(8080, 5433, "clicks")
    assert load.end_of("localhost:9092", "clicks") == 1
    assert "clicks" in cluster.execute(cluster.containers[0], "weir", "topic", "list", "-b", "weir:9094")


@case(made=ContainerCluster, seconds=10)
def compose_three_nodes(cluster, is_short):
    """compose-cluster.yml forms one cluster that the host can use, and that survives `down` and `up` with new addresses."""
    compose_up(cluster, "container/compose-cluster.yml")
    assert [node.id for node in cluster.containers] == [1, 2, 3]
    load.make_topic("localhost:9092", "numbers", 3)
    load.await_copies("localhost:9192", "numbers")
    load.write("localhost:9292", "numbers", 10, partitions=3)
    for index in range(3):
        use_published_ports(8080 + index, 5433 + index, f"clicks{index}")
    if is_short:
        return
    for node in cluster.containers:
        node.process.terminate()
    for node in cluster.containers:
        assert node.process.wait(WAIT_SECONDS) == 0, node.log_tail()
        cluster.change_address(node)
    cluster.start(*cluster.containers)
    load.await_copies("localhost:9092", "numbers")
    assert load.end_of("localhost:9092", "numbers") == 10


class StatefulSet:
    """Does with the manifest what the StatefulSet controller and the kubelet would."""

    def __init__(self, cluster):
        self.cluster = cluster
        objects = {one["kind"]: one for one in read_yaml("kubernetes/weir.yml")}
        self.service, self.budget = objects["Service"], objects["PodDisruptionBudget"]["spec"]
        self.name, self.spec = objects["StatefulSet"]["metadata"]["name"], objects["StatefulSet"]["spec"]
        self.pod = self.spec["template"]["spec"]
        (self.container,) = self.pod["containers"]
        self.ports = {port["name"]: port["containerPort"] for port in self.container["ports"]}
        self.check_references()
        secret = secrets.token_hex(32)
        self.pods = [self.define(index, secret) for index in range(self.spec["replicas"])]

    def check_references(self):
        labels, service = self.spec["template"]["metadata"]["labels"], self.service["spec"]
        assert service["selector"] == self.budget["selector"]["matchLabels"] == self.spec["selector"]["matchLabels"] == labels
        assert self.spec["serviceName"] == self.service["metadata"]["name"]
        assert {port["name"]: port["port"] for port in service["ports"]} == self.ports
        (mount,), (claim,) = self.container["volumeMounts"], self.spec["volumeClaimTemplates"]
        assert (mount["name"], mount["mountPath"]) == (claim["metadata"]["name"], self.cluster.image.volume)
        # These tests start all pods at once, and resolve their names before they are ready.
        assert self.spec["podManagementPolicy"] == "Parallel"
        assert service["clusterIP"] == "None" and service["publishNotReadyAddresses"]

    def define(self, index, secret):
        name = f"{self.name}-{index}"
        fields = {
            "metadata.name": name,
            "metadata.namespace": NAMESPACE,
            "metadata.labels['apps.kubernetes.io/pod-index']": str(index),
        }
        environment = {}
        for variable in self.container["env"]:
            source = variable["valueFrom"]
            environment[variable["name"]] = secret if "secretKeyRef" in source else fields[source["fieldRef"]["fieldPath"]]
        words = self.container["command"] + self.container["args"]
        line = [re.sub(r"\$\((\w+)\)", lambda found: environment[found[1]], word) for word in words]
        host = f"{name}.{self.spec['serviceName']}.{NAMESPACE}.svc"
        return self.cluster.define(host, line, environment, self.pod["securityContext"]["runAsUser"])

    def await_ready(self, *pods):
        for pod in pods:
            for probe in ("startupProbe", "readinessProbe", "livenessProbe"):
                get = self.container[probe]["httpGet"]
                url = f"{get['scheme'].lower()}://{pod.host}:{self.ports[get['port']]}{get['path']}"
                eventually(lambda url=url: fetch(url), what=f"{probe} of {pod.name}", ignoring=NOT_READY)

    def run_pre_stop_hook(self, pod):
        self.cluster.execute(pod, *self.container["lifecycle"]["preStop"]["exec"]["command"])

    def recreate(self, pod, keeps_volume=True):
        self.run_pre_stop_hook(pod)
        assert self.pod["terminationGracePeriodSeconds"] >= WAIT_SECONDS, "Kubernetes would not wait as long as stop()"
        assert pod.stop() == 0 and "controlled shutdown failed" not in pod.log, pod.log_tail()
        if not keeps_volume:
            self.cluster.new_volume(pod)
        self.cluster.change_address(pod)
        pod.launch()
        self.await_ready(pod)

    def weir(self, pod, *words, text=""):
        return self.cluster.execute(pod, "weir", *words, "--data-dir", self.cluster.image.volume, text=text)


def deploy(cluster):
    """Applies the manifest and writes three records."""
    pods = StatefulSet(cluster)
    for pod in reversed(pods.pods):
        pod.launch()
    pods.await_ready(*pods.pods)
    assert [pod.id for pod in pods.pods] == [0, 1, 2]
    create = ("topic", "create", "numbers", "--partitions", "3", "--replicas", "3")
    eventually(lambda: pods.weir(pods.pods[0], *create), what="all nodes have registered", ignoring=NOT_READY)
    pods.weir(pods.pods[1], "produce", "numbers", text="1\n2\n3\n")
    return pods


@case(made=ContainerCluster, seconds=10)
def kubernetes_forms(cluster, is_short):
    """The StatefulSet forms one cluster with TLS whose probes pass, and serves SQL and HTTP to other pods."""
    pods = deploy(cluster)
    pods.weir(pods.pods[0], "user", "add", "admin", "--password-file", "-", text="secret\n")
    last = pods.pods[2]
    login = json.dumps({"user": "admin", "password": "secret"}).encode()
    url = f"https://{last.host}:{pods.ports['https']}/api/login"
    eventually(lambda: fetch(url, login, {"Content-Type": "application/json"}), what="the user can log in", ignoring=NOT_READY)
    connection = f"host={last.host} port={pods.ports['sql']} user=admin password=secret sslmode=require"
    assert psql(connection, "SELECT count(*) FROM topics.numbers") == "3"
    pods.run_pre_stop_hook(last)


@case(made=ContainerCluster, smoke=False)
def kubernetes_replaces_pods(cluster, is_short):
    """Records and node IDs survive a rollout with new pod addresses, and then the loss of each volume in turn."""
    pods = deploy(cluster)
    for keeps_volume in (True, False):
        for pod in reversed(pods.pods):
            pods.recreate(pod, keeps_volume)
    pods.run_pre_stop_hook(pods.pods[0])
    assert [pod.id for pod in pods.pods] == [0, 1, 2]
    assert sorted(pods.weir(pods.pods[0], "consume", "numbers", "--from", "beginning").split()) == ["1", "2", "3"]


class SampleNode(MachinesCluster):
    """One node with the sample configuration of docs/production.md, at the address of its machine."""

    authenticates = True

    def command(self, node):
        with open(os.path.join(PACKAGING, "..", "docs", "production.md"), encoding="utf-8") as page:
            sample = re.search(r"```properties\n(.*?)```", page.read(), re.DOTALL)[1]
        path = os.path.join(node.folder, "server.properties")
        with open(path, "w", encoding="utf-8") as file:
            file.write(sample.replace("10.0.0.5", node.host).replace("kafka.internal", node.host))
        line = super().command(node)
        return [*line[: line.index("serve") + 1], path, "--data-dir", node.data]


def kcat(configuration, *words, text=""):
    line = ["kcat", "-F", configuration, "-m", str(WAIT_SECONDS), *words]
    return subprocess.run(line, input=text, capture_output=True, text=True, timeout=WAIT_SECONDS, check=False)


@case(made=SampleNode)
def sample_configuration_and_kcat(cluster, is_short):
    """The manual's configuration serves SQL and HTTPS. kcat accepts `user add --format librdkafka`; its SCRAM bug is logged."""
    node = cluster.nodes[0]
    cluster.start(node)
    eventually(lambda: fetch(f"https://{node.host}:8080/readyz"), what="the node is ready", ignoring=NOT_READY)

    def weir(*words, text=""):
        line = [weir_program(), *words, "--data-dir", node.data]
        return subprocess.check_output(line, input=text, text=True, timeout=WAIT_SECONDS)

    weir("topic", "create", "orders")
    rights = ("--read", "orders", "--write", "orders")
    printed = weir("user", "add", "alice", *rights, "--format", "librdkafka", "--password-file", "-", text='a=b#"c\\d\n')
    path = os.path.join(cluster.folder, "kcat.conf")
    with open(path, "w", encoding="utf-8") as file:
        file.write(printed)
    produced = kcat(path, "-P", "-t", "orders", text="one\n")
    assert produced.returncode == 0, produced.stderr
    assert kcat(path, "-C", "-t", "orders", "-e").stdout == "one\n"
    weir("user", "add", "admin", "--password-file", "-", text="secret\n")
    assert psql(f"host={node.host} port=5433 user=admin password=secret sslmode=require", "SELECT 1") == "1"

    version = re.search(r"librdkafka (\d+)\.(\d+)\.(\d+)", subprocess.check_output(["kcat", "-V"], text=True))
    with open(path, "w", encoding="utf-8") as file:
        file.write(printed.replace("sasl.mechanism=PLAIN", "sasl.mechanism=SCRAM-SHA-512"))
    if tuple(map(int, version.groups())) >= (2, 6, 1):
        scram = kcat(path, "-L")
        assert scram.returncode == 0, scram.stderr
        return

    def fails_with_cause():
        assert kcat(path, "-L", "-m", "1").returncode != 0  # it retries until this timeout
        return "librdkafka before 2.6.1" in node.log

    eventually(fails_with_cause, what="the log names the cause")
