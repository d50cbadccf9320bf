"""The archive is small, valid in both of its formats, reproducible and complete."""

import json
import re

from image_test import ImageTest
from runtime import Container, built_package, run
from support.server import ROOT


class Archive(ImageTest):
    def test_size(self):
        self.assertLess(built_package(".oci.tar").stat().st_size, 40_000_000)

    def test_formats(self):
        """skopeo verifies the digests while it copies the OCI layout and Docker's manifest."""
        archive = built_package(".oci.tar")
        for source in f"oci-archive:{archive}:{self.image.tag}", f"docker-archive:{archive}:weir:{self.image.tag}":
            run("skopeo", "copy", source, f"dir:{self.directory()}")
        config = json.loads(run("skopeo", "inspect", "--config", source).stdout)["config"]
        self.assertEqual(
            (config["Cmd"], config["User"], config.get("Entrypoint")), (["/etc/kafka/docker/run"], "1000:1000", None)
        )

    def test_reproducible(self):
        """The path, the times and the permissions of the input must not matter."""
        digests = set()
        for umask in "022", "077":
            tree, arch = self.directory() / "a tree", run("dpkg", "--print-architecture").stdout.strip()
            shell = ["sh", "-c", f'umask {umask}; SOURCE_DATE_EPOCH=86400 "$@"', "sh"]
            run(*shell, "cp", "-r", self.image.root / "opt/weir", tree)
            run(*shell, ROOT / "packaging/container/make-image", "--fast", tree, 1, arch, tree.parent, timeout=None)
            digests.add(run("sha256sum", tree.parent / f"weir-1-linux-{arch}.oci.tar").stdout.split()[0])
        self.assertEqual(len(digests), 1)

    def test_licenses(self):
        packages = re.findall(r"^Package: (.*)", (self.image.root / "var/lib/dpkg/status").read_text(), re.MULTILINE)
        self.assertIn("bash", packages)
        paths = ["opt/weir/LICENSE", "opt/weir/NOTICE", "opt/weir/licenses/README", "usr/share/common-licenses/GPL-3"]
        for path in [*paths, *(f"usr/share/doc/{package}/copyright" for package in packages)]:
            self.assertTrue((self.image.root / path).read_text(), path)

    def test_demo_check(self):
        container = Container(self.host, "demo", command=["weir", "demo", "check", "--events", "20000", "--kills", "1"])
        container.launch()
        self.assertEqual(container.wait(), 0, container.log)
        self.assertRegex(container.log, r"(?m)^exact")
