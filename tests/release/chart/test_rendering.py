"""The chart's archive, its validation of values, and the generated manifest. Needs no API server."""

import re
import tempfile
import unittest
from pathlib import Path

from control_plane import CHART, HELM, run
from support.server import ROOT
from support.waiting import Failure

REQUIRED = "--set=image.repository=registry.example.com:5000/weir,joinSecret=join"
EXTERNAL = "external.enabled=true,external.host=kafka.example.com"
INVALID_VALUES = {
    "replica=3": "'replica' not allowed",
    "replicas=0": "/replicas",
    "replicas=three": "/replicas",
    "replicas=2": "at least 3",
    "joinSecret=": "joinSecret is required",
    "image.repository=": "image.repository is required",
    "image.repository=weir:1": "/image/repository",
    "storage.size=100GB": "/storage/size",
    "resources.limits.memory=2GB": "/resources/limits/memory",
    "balance.throttle=fast": "/balance/throttle",
    "fullnameOverride=a.b": "must start with a letter",
    "options.log.retention.hours=1": "/options/log",
    r"options.log\.retention\.ms=9223372036854775807": "/options/log.retention.ms",
    r"options.node\.id=1": "the chart sets node.id",
    "env[0].name=WEIR_LISTENERS": "the chart sets listeners",
    "env[0].name=WEIR_HTTP_LISTENER": "the chart sets weir.http.listener",
    "serviceAccount.create=false,serviceAccount.annotations.a=b": "requires serviceAccount.create",
    "serviceMonitor.enabled=true": "serviceMonitor.secret is required",
    "external.enabled=true": "external.host is required",
    "external.host=kafka:9094": "/external/host",
    EXTERNAL: "must contain {ordinal}",
    f"{EXTERNAL},insecure=true": "without authentication",
    f"{EXTERNAL},external.type=NodePort,external.loadBalancerSourceRanges[0]=10.0.0.0/8": "requires external.type",
}


class Rendering(unittest.TestCase):
    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))

    def render(self, *words, chart=CHART, text=""):
        return run(self.folder, HELM, "template", "weir", chart, REQUIRED, *words, text=text)

    def test_archive(self):
        """Fails if a template has a random value, or if Chart.yaml does not have the project's version."""
        version = re.search(r"project\(weir VERSION (\S+)", (ROOT / "CMakeLists.txt").read_text())[1]
        first, second = (self.folder / name / f"weir-{version}.tgz" for name in ("first", "second build"))
        for archive in (first, second):
            run(self.folder, CHART.parent / "make-chart", version, archive.parent)
        self.assertEqual(first.read_bytes(), second.read_bytes())
        run(self.folder, HELM, "lint", "--strict", first, REQUIRED)
        self.assertEqual(self.render(chart=first), self.render())

    def test_manifest_is_current(self):
        generated = run(self.folder, CHART.parent / "make-manifest")
        self.assertEqual(generated, (ROOT / "packaging/kubernetes/weir.yml").read_text(), "run packaging/helm/make-manifest")

    def test_invalid_values(self):
        for values, message in INVALID_VALUES.items():
            with self.subTest(values), self.assertRaisesRegex(Failure, re.escape(message)):
                self.render("--set", values)

    def test_empty_options(self):
        """Templates treat false, 0 and the empty string as unset unless they take care."""
        rendered = self.render("--values=-", text='options: {a.b: false, c.d: 0, e.f: "", g.h: 0.5}')
        self.assertEqual(re.findall(r'--override\s+- "(.*)"', rendered), ["a.b=false", "c.d=0", "e.f=", "g.h=0.5"])

    def test_default_request_does_not_exceed_a_limit(self):
        self.assertIn("memory: 2Gi", self.render())
        self.assertNotIn("memory: 2Gi", self.render("--set=resources.limits.memory=1Gi"))

    def test_memory_is_limited_unless_it_is_configured(self):
        self.assertRegex(self.render("--set=resources.limits.cpu=2"), r"limits:\s+cpu: 2\s+memory: 8Gi")
        self.assertNotIn("8Gi", self.render("--set=resources.requests.memory=16Gi"))

    def test_openshift_assigns_the_user(self):
        self.assertIn("runAsUser: 10001", self.render())
        self.assertNotIn("10001", self.render("--api-versions=security.openshift.io/v1"))

    def test_balancing(self):
        self.assertIn('WEIR_BALANCE_AUTO, value: "true"', self.render())
        self.assertIn('WEIR_BALANCE_THROTTLE_BYTES, value: "3221225472"', self.render("--set=balance.throttle=3g"))
        self.assertNotIn("WEIR_BALANCE", self.render("--set=balance.enabled=false"))

    def test_examples_of_the_manual(self):
        examples = re.findall(r"```yaml\n(.*?)```", (ROOT / "docs/kubernetes.md").read_text(), re.DOTALL)
        rendered = self.render("--values=-", text="".join(examples))
        self.assertEqual(rendered.count("type: LoadBalancer"), 3)
        self.assertIn('hostname": "kafka-2.example.com"', rendered)
        self.assertIn("whenUnsatisfiable: DoNotSchedule", rendered)
        self.assertIn("kind: ServiceMonitor", rendered)
