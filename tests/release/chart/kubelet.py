"""Does for the pods of a control plane what the scheduler, the kubelet and DNS would, with tests/broker/cluster/containers.py."""

import base64
import functools
import re
import shutil
import ssl
import sys
import urllib.request
from pathlib import Path

from control_plane import NAMESPACE
from support.server import ROOT
from support.waiting import WAIT_SECONDS

sys.path += [str(ROOT / "tests" / suite) for suite in ("broker/cluster", "broker/compat", "release/image")]
from containers import PATH, ContainerCluster
from runtime import ENTER, Image, built_package

BUILT_IMAGE = "built"  # the repository of the OCI archive; any other stands for the Dockerfile's image
ZONE = "topology.kubernetes.io/zone"
# Arguments: the directory with the pod's Secrets, and ro or rw for its root.
POD_MOUNTS = """
mount --bind "$1" /etc/weir
mount -t tmpfs tmpfs /tmp
mount -o "remount,bind,$2" /
shift 2
exec "$@"
"""


def expand(text, environment):
    return re.sub(r"\$\$|\$\(([^)]*)\)", lambda found: environment.get(found[1], found[0]) if found[1] else "$", text)


def container_of(pod):
    (container,) = pod["spec"]["containers"]
    return container


def uses_built_image(pod):
    return container_of(pod)["image"].startswith(f"{BUILT_IMAGE}:")


def field_of(pod, path):
    label = re.fullmatch(r"metadata\.labels\['(.*)'\]", path)
    return pod["metadata"]["labels"].get(label[1], "") if label else pod["metadata"][path.removeprefix("metadata.")]


class Kubelet(ContainerCluster):
    """Moves this thread into a new network, which has no route to any other. A container is not restarted."""

    def __init__(self, folder, api):
        super().__init__(str(folder), is_short=True)
        self.api = api
        self.running = {}  # machines, by the UID of their pod
        self.volumes = {}  # the UID of each machine's claim
        self.hook_output = {}  # of the latest run, by container name

    def machine(self, name):
        host = f"{name}.{name.rpartition('-')[0]}.{NAMESPACE}.svc"
        for node in self.containers:
            if node.name == host:
                return node
        if len(self.containers) == len(self.nodes):
            self.add()
        return self.define(host, [], {})

    def data_of(self, kind, name, reference):
        found = self.api.get(f"{kind}/{name}")
        assert found or reference.get("optional"), f"{kind}/{name} does not exist"
        data = found["data"] if found else {}
        return {key: base64.b64decode(value).decode() for key, value in data.items()} if kind == "secrets" else data

    def environment_of(self, pod):
        assert not pod["spec"]["enableServiceLinks"], "every Service would add variables"
        environment = {}
        for source in container_of(pod).get("envFrom", []):
            environment |= self.data_of("configmaps", source["configMapRef"]["name"], source["configMapRef"])
        for variable in container_of(pod)["env"]:
            match variable:
                case {"valueFrom": {"secretKeyRef": reference}}:
                    value = self.data_of("secrets", reference["name"], reference)[reference["key"]]
                case {"valueFrom": source}:
                    value = field_of(pod, source["fieldRef"]["fieldPath"])
                case _:
                    value = expand(variable.get("value", ""), environment)
            environment[variable["name"]] = value
        return environment

    def prepare_volumes(self, node):
        node.secrets = Path(node.folder, node.pod["metadata"]["uid"])
        node.secrets.mkdir()
        volumes = {volume["name"]: volume for volume in node.pod["spec"]["volumes"]}
        for mount in container_of(node.pod)["volumeMounts"]:
            match volumes[mount["name"]]:
                case {"secret": reference}:
                    folder = node.secrets / Path(mount["mountPath"]).relative_to("/etc/weir")
                    folder.mkdir(parents=True)
                    for key, value in self.data_of("secrets", reference["secretName"], reference).items():
                        (folder / key).write_text(value)
                case {"persistentVolumeClaim": {"claimName": name}}:
                    assert mount["mountPath"] == self.image.volume
                    claim = self.api.get(f"persistentvolumeclaims/{name}")["metadata"]["uid"]
                    if self.volumes.get(node) != claim:
                        self.volumes[node] = claim
                        self.new_volume(node)
                case _:
                    assert mount["mountPath"] == "/tmp"

    def inside(self, node, line):
        mode = "ro" if container_of(node.pod)["securityContext"].get("readOnlyRootFilesystem") else "rw"
        if uses_built_image(node.pod):
            return self.inside_built_image(node, line, mode)
        words = super().inside(node, line)
        user = words.index("setpriv")
        return [*words[:user], "sh", "-ec", POD_MOUNTS, "sh", node.secrets, mode, *words[user:]]

    @functools.cached_property
    def built_image(self):
        return Image(built_package(".oci.tar"), self.folder)

    def inside_built_image(self, node, line, mode):
        root = self.built_image.root
        (root / "etc/hosts").touch()
        namespaces = ["nsenter", "--target", str(self.holders[node].pid), "--net", "unshare", "--mount", "--uts"]
        mounts = [node.data, self.image.volume, "rw", node.secrets, "/etc/weir", "ro", f"{self.folder}/hosts", "/etc/hosts", "ro"]
        setup = ["sh", "-ec", ENTER, "sh", root, mode, node.pod["metadata"]["name"], *mounts, "--"]
        variables = [*self.built_image.config["Env"], *(f"{name}={value}" for name, value in node.environment.items())]
        user = [shutil.which("unshare"), f"--root={root}", f"--setuid={node.user}", f"--setgid={node.user}"]
        return [*namespaces, *setup, "env", "-i", *variables, *user, *line]

    def start_pod(self, pod):
        metadata, container = pod["metadata"], container_of(pod)
        binding = {"metadata": {"name": metadata["name"]}, "target": {"name": "emulated"}}
        self.api.request("POST", f"pods/{metadata['name']}/binding", binding)
        metadata["labels"][ZONE] = f"zone-{metadata['name'][-1]}"
        node = self.machine(pod["spec"].get("hostname", "hook-0"))
        environment = self.environment_of(pod)
        node.pod, node.user = pod, pod["spec"]["securityContext"]["runAsUser"]
        defaults = {} if uses_built_image(pod) else {"PATH": PATH, **self.image.environment}
        node.environment = {"HOME": "/", **defaults, **environment}
        node.line = [expand(word, environment) for word in container["command"] + container.get("args", [])]
        self.prepare_volumes(node)
        self.running[metadata["uid"]] = node
        node.launch()

    def stop_pod(self, pod):
        node = self.running.pop(pod["metadata"]["uid"], None)
        if node and node.is_alive():
            self.execute(node, *container_of(pod)["lifecycle"]["preStop"]["exec"]["command"])
            assert node.stop() == 0, node.log_tail()
        self.api.request("DELETE", f"pods/{pod['metadata']['name']}", {"gracePeriodSeconds": 0})

    def port_of(self, node, name):
        return next(port["containerPort"] for port in container_of(node.pod)["ports"] if port["name"] == name)

    def passes_probes(self, node):
        tls = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        tls.check_hostname, tls.verify_mode = False, ssl.CERT_NONE
        opener = urllib.request.build_opener(urllib.request.ProxyHandler({}), urllib.request.HTTPSHandler(context=tls))
        for probe in ("startupProbe", "readinessProbe", "livenessProbe"):
            get = container_of(node.pod)[probe]["httpGet"]
            url = f"{get['scheme'].lower()}://{node.host}:{self.port_of(node, get['port'])}{get['path']}"
            try:
                opener.open(url, timeout=WAIT_SECONDS).close()
            except OSError:
                return False
        return True

    def report(self, pod, node):
        was_ready = any(one["type"] == "Ready" and one["status"] == "True" for one in pod["status"].get("conditions", []))
        phase, is_ready = "Running", False
        if pod["spec"]["restartPolicy"] == "Always":
            is_ready = node.is_alive() and (was_ready or self.passes_probes(node))
        elif not node.is_alive():
            phase = "Succeeded" if node.stop() == 0 else "Failed"
            self.hook_output[container_of(pod)["name"]] = node.log[node.log_start :]
            del self.running[pod["metadata"]["uid"]]
        if (phase, is_ready) != (pod["status"]["phase"], was_ready):
            status = {"phase": phase, "conditions": [{"type": "Ready", "status": str(is_ready)}]}
            self.api.request("PATCH", f"pods/{pod['metadata']['name']}/status", {"status": status})

    def synchronize(self):
        for pod in self.api.get("pods")["items"]:
            if "deletionTimestamp" in pod["metadata"]:
                self.stop_pod(pod)
            elif "nodeName" not in pod["spec"]:
                self.start_pod(pod)
            elif node := self.running.get(pod["metadata"]["uid"]):
                self.report(pod, node)

    def end(self):
        super().end()
        for holder in self.holders.values():
            holder.communicate()  # closes its pipes
