"""pip install of a git URL. It builds the last commit, so the packages must be built from that commit too."""

import tempfile
import unittest
import zipfile
from pathlib import Path

from environment import ROOT, Environment, built_wheel

URL = "git+" + ROOT.as_uri()


class Source(unittest.TestCase):
    def setUp(self):
        self.venv = Environment(Path(self.enterContext(tempfile.TemporaryDirectory())))

    def test_names_missing_packages(self):
        """With an empty dpkg database, every package is missing."""
        database = self.venv.home / "dpkg"
        database.mkdir()
        output = self.venv.pip("install", "--no-index", "--no-cache-dir", URL, code=1, DPKG_ADMINDIR=str(database))
        self.assertRegex(output, r"apt-get install .* libssl-dev\b")

    def test_builds_the_same_files_as_dev_package(self):
        self.assertIn(built_wheel().name, self.venv.pip("install", "--no-index", "--no-cache-dir", URL))
        self.assertRegex(self.venv.run("weir", "demo", "check", "--events", "20000"), "(?m)^exact")
        (installed,) = self.venv.home.glob("lib/*/site-packages")
        with zipfile.ZipFile(built_wheel()) as wheel:
            names = [name for name in wheel.namelist() if not name.endswith("/RECORD")]  # pip rewrites it
            different = [name for name in names if wheel.read(name) != (installed / name).read_bytes()]
        # Only ./dev package compiles the program with clang and a profile.
        different = [name for name in different if not name.endswith("/bin/weir")]
        self.assertEqual(different, [], "were the packages built from the last commit, without uncommitted changes?")
