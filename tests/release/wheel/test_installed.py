"""The wheel in a new virtual environment: its files, its command and its fixtures."""

import contextlib
import json
import os
import shutil
import signal
import subprocess
import tempfile
import unittest
from pathlib import Path

from environment import REQUIREMENTS, Environment, built_wheel
from support.waiting import WAIT_SECONDS, eventually


def kill_group(leader):
    with contextlib.suppress(ProcessLookupError):
        os.killpg(leader, signal.SIGKILL)


class Installed(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.venv = Environment(Path(cls.enterClassContext(tempfile.TemporaryDirectory())).resolve() / "new venv")
        cls.venv.pip("install", "--no-compile", "--only-binary", ":all:", built_wheel(), *REQUIREMENTS)
        shutil.copy(Path(__file__).with_name("usage.py"), cls.venv.home)
        (cls.program,) = cls.venv.home.glob("lib/*/site-packages/weir_server/bin/weir")

    def setUp(self):
        self.tmp = self.venv.variables["TMPDIR"] = self.enterContext(tempfile.TemporaryDirectory())

    def leftovers(self):
        """The processes of the installed program, and the temporary files other than pytest's."""
        found = [name for name in os.listdir(self.tmp) if not name.startswith("pytest-of-")]
        for process in Path("/proc").glob("[0-9]*"):
            with contextlib.suppress(OSError):
                if (process / "exe").readlink() == self.program:
                    found.append(process)
        return found

    def test_tag_record_and_licenses(self):
        self.assertIn("-py3-none-manylinux_2_34_", built_wheel().name)
        self.venv.run("wheel", "unpack", "--dest", self.tmp, built_wheel())  # verifies each file against RECORD
        for name in ("py.typed", "licenses/LICENSE", "licenses/NOTICE", "licenses/third-party/README"):
            self.assertTrue(list(Path(self.tmp).glob(f"*/*/{name}")), name)

    def test_the_command(self):
        self.assertIn(built_wheel().name.split("-")[1], self.venv.run("python", "-m", "weir_server", "version"))
        self.venv.run("weir", "no-such-command", code=2)
        self.assertRegex(self.venv.run("weir", "demo", "check", "--events", "20000"), "(?m)^exact")

    def test_the_fixtures(self):
        for workers in ("0", "2"):
            self.venv.run("pytest", "-W", "error", "--strict-markers", "-n", workers, "usage.py::TestPassing")
            self.assertEqual(self.leftovers(), [])

    def test_a_failure_shows_the_log(self):
        output = self.venv.run("pytest", "-n", "1", "usage.py::TestFailing", code=1)
        counts = [output.count(text) for text in ("log of weir ", "log of weir_session ", "is ready in")]
        self.assertEqual(counts, [2, 1, 3], output)

    def interrupt_twenty_nodes(self, send, number):
        started = self.venv.home / "started.json"
        started.unlink(missing_ok=True)
        # A shell starts background jobs with SIGINT ignored.
        command = ["env", "--default-signal=INT", "pytest", "-q", "usage.py::test_until_killed"]
        pytest = self.enterContext(subprocess.Popen(command, cwd=self.venv.home, env=self.venv.variables, process_group=0))
        self.addCleanup(kill_group, pytest.pid)
        addresses = eventually(lambda: json.loads(started.read_text()), ignoring=(OSError, ValueError))
        self.assertEqual(len(set(addresses)), 20)
        self.assertGreater(len(self.leftovers()), 40)
        send(pytest.pid, number)
        pytest.wait(WAIT_SECONDS)

    def test_kill_of_pytest(self):
        self.interrupt_twenty_nodes(os.kill, signal.SIGKILL)
        eventually(self.leftovers, [])

    def test_kill_of_the_process_group(self):
        self.interrupt_twenty_nodes(os.killpg, signal.SIGKILL)
        eventually(self.leftovers, [])

    def test_ctrl_c(self):
        self.interrupt_twenty_nodes(os.killpg, signal.SIGINT)
        self.assertEqual(self.leftovers(), [])
