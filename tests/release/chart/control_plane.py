"""A private Kubernetes control plane on loopback (etcd, the API server and some controllers), and its clients."""

import http.client
import json
import secrets
import signal
import ssl
import subprocess

from support.downloads import require_program
from support.ports import free_ports, is_listening
from support.server import ROOT, Server
from support.waiting import WAIT_SECONDS, Failure, eventually

HELM = require_program("kubernetes-helm", "4.2.0", "helm")
KUBECTL = require_program("kubernetes-client", "1.34.3", "kubectl")
API_SERVER = require_program("kubernetes-server", "1.34.3", "kube-apiserver")
ETCD = require_program("etcd", "3.4.16", "etcd")
CHART = ROOT / "packaging/helm/weir"
NAMESPACE = "streaming"
GROUPS = {"statefulsets": "apis/apps/v1"}


def client_environment(folder):
    """Keeps helm and kubectl away from the user's clusters and settings."""
    (folder / "kubeconfig").touch(mode=0o600)
    return {"PATH": "/usr/bin:/bin", "HOME": str(folder), "KUBECONFIG": str(folder / "kubeconfig"), "HELM": str(HELM)}


def run(folder, *line, text=""):
    """Returns the command's output, or raises Failure with its error."""
    done = subprocess.run(line, input=text, env=client_environment(folder), capture_output=True, text=True, check=False)
    if done.returncode != 0:
        raise Failure(f"exit code {done.returncode}: {done.stdout}{done.stderr}")
    return done.stdout


class Component(Server):
    def __init__(self, folder, line, is_ready):
        super().__init__(folder / f"{line[0].name}.log", env=client_environment(folder), cwd=folder)
        self.line, self.is_ready = line, is_ready

    def command_line(self):
        return self.line


class ControlPlane:
    """Has one namespace, which enforces the Pod Security Standard `restricted`."""

    def __init__(self, folder):
        self.folder, self.port, self.token, self.components = folder, free_ports(3), secrets.token_hex(16), []
        certificate = folder / "server.pem"
        request = "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=test"
        names = "subjectAltName=IP:127.0.0.1"
        run(folder, *request.split(), "-addext", names, "-keyout", folder / "key.pem", "-out", certificate)
        self.tls = ssl.create_default_context(cafile=certificate)
        (folder / "tokens").write_text(f"{self.token},admin,admin,system:masters\n")
        cluster = {"server": f"https://127.0.0.1:{self.port}", "certificate-authority": str(certificate)}
        configuration = {
            "clusters": [{"name": "test", "cluster": cluster}],
            "users": [{"name": "test", "user": {"token": self.token}}],
            "contexts": [{"name": "test", "context": {"cluster": "test", "user": "test", "namespace": NAMESPACE}}],
            "current-context": "test",
        }
        (folder / "kubeconfig").write_text(json.dumps({"apiVersion": "v1", "kind": "Config", **configuration}))

    def start(self):
        clients, peers = (f"http://127.0.0.1:{self.port + offset}" for offset in (1, 2))
        self.start_component(
            ETCD,
            f"""--listen-client-urls={clients} --advertise-client-urls={clients} --listen-peer-urls={peers}
            --initial-advertise-peer-urls={peers} --initial-cluster=default={peers} --unsafe-no-fsync""",
            lambda: is_listening(self.port + 1),
        )
        self.start_component(
            API_SERVER,
            f"""--etcd-servers={clients} --bind-address=127.0.0.1 --advertise-address=127.0.0.1 --secure-port={self.port}
            --endpoint-reconciler-type=none --service-cluster-ip-range=10.96.0.0/24 --enable-priority-and-fairness=false
            --tls-cert-file=server.pem --tls-private-key-file=key.pem --token-auth-file=tokens --anonymous-auth=false
            --service-account-issuer=test --service-account-key-file=server.pem --service-account-signing-key-file=key.pem
            --watch-cache=false""",
            lambda: self.request("GET", "/readyz"),
        )
        metadata = {"name": NAMESPACE, "labels": {"pod-security.kubernetes.io/enforce": "restricted"}}
        self.request("POST", "/api/v1/namespaces", {"metadata": metadata})
        self.start_component(
            API_SERVER.with_name("kube-controller-manager"),
            """--kubeconfig=kubeconfig --secure-port=0 --leader-elect=false
            --controllers=statefulset,job,serviceaccount,garbagecollector,pvc-protection""",
            lambda: self.get("serviceaccounts/default"),
        )

    def start_component(self, program, options, is_ready):
        self.components.append(Component(self.folder, [program, *options.split()], is_ready))
        self.components[-1].start()

    def stop(self):
        for component in reversed(self.components):
            component.stop(signal.SIGKILL)

    def request(self, method, path, body=None):
        """A relative path is in the namespace. Returns None if the object does not exist."""
        if not path.startswith("/"):
            path = f"/{GROUPS.get(path.split('/')[0], 'api/v1')}/namespaces/{NAMESPACE}/{path}"
        kind = "application/merge-patch+json" if method == "PATCH" else "application/json"
        headers = {"Authorization": f"Bearer {self.token}", "Content-Type": kind}
        connection = http.client.HTTPSConnection("127.0.0.1", self.port, context=self.tls, timeout=WAIT_SECONDS)
        try:
            connection.request(method, path, body and json.dumps(body), headers)
            response = connection.getresponse()
            text = response.read().decode()
        finally:
            connection.close()
        if response.status == http.client.NOT_FOUND:
            return None
        if response.status >= http.client.BAD_REQUEST:
            raise Failure(f"{method} {path}: {text}")
        return text

    def get(self, path):
        return json.loads(self.request("GET", path) or "null")

    def delete(self, path):
        self.request("DELETE", path)
        eventually(lambda: self.get(path), None, what=f"{path} is deleted")

    def create_secret(self, name, data):
        self.request("POST", "secrets", {"metadata": {"name": name}, "stringData": data})
