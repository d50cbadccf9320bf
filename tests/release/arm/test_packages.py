"""The ARM64 packages in the emulated system."""

import unittest

import machine
from support.server import ROOT

LARGEST_PAGE_BYTES = 64 << 10


class Packages(unittest.TestCase):
    def use(self, kind, package):
        print(machine.run(f"cp /share/* /tmp; /tmp/use-package {kind}", package, ROOT / "tests/release/packaging/use-package"))

    def test_tarball(self):
        """Property: the tarball works on a minimal system. Fails if a library is missing, or is for another architecture."""
        self.use("tarball", machine.tarball())

    def test_deb(self):
        """Property: the same for the Debian package. Also fails if dpkg rejects its architecture."""
        self.use("deb", machine.package("weir_*_arm64.deb"))

    def test_jemalloc_supports_every_page_size(self):
        """Property: jemalloc's arenas.page is 64 KiB. With a smaller value, it aborts on kernels that have such pages."""
        script = f"""
            [[ $(getconf PAGESIZE) == {machine.PAGE_BYTES} ]]
            tar -C /opt -xf /share/weir-*.tar.gz
            MALLOC_CONF=stats_print:true,stats_print_opts:Jmdablxe /opt/weir-*/bin/weir --version >/dev/null 2>/tmp/statistics
            grep -o '"page":[0-9]*,' /tmp/statistics"""
        self.assertIn(f'"page":{LARGEST_PAGE_BYTES},', machine.run(script, machine.tarball()))
