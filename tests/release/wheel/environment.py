"""The wheel under test, and new virtual environments outside the repository."""

import os
import subprocess
import sys
from pathlib import Path

from support.downloads import create_environment, install_once
from support.pins import DATA

ROOT = Path(__file__).resolve().parents[3]
REQUIREMENTS = ["pytest==9.2.0", "pytest-xdist==3.9.0", "wheel==0.48.0", f"confluent-kafka=={DATA['confluent-kafka'][0]}"]
REQUIREMENTS += [f"psycopg[binary]=={DATA['psycopg'][0]}"]


def built_wheel():
    (wheel,) = Path(os.environ.get("WEIR_PACKAGES") or ROOT / "build/package").glob(f"weir_server-*_{os.uname().machine}.whl")
    return wheel.resolve()


class Environment:
    def __init__(self, home):
        create_environment(home, "--without-pip")
        self.home = home
        self.variables = {name: value for name, value in os.environ.items() if not name.startswith(("PYTHON", "WEIR"))}
        self.variables["PATH"] = f"{home}/bin:{os.environ['PATH']}"

    def run(self, *command, code=0, **variables):
        """Checks the exit code, and returns both output streams."""
        options = {"stdin": subprocess.DEVNULL, "stdout": subprocess.PIPE, "stderr": subprocess.STDOUT, "text": True}
        done = subprocess.run(command, cwd=self.home, env=self.variables | variables, **options)
        assert done.returncode == code, f"{command} exited with code {done.returncode}:\n{done.stdout}"
        return done.stdout

    def pip(self, *arguments, **options):
        python = install_once(f"pip-{sys.implementation.cache_tag}", create_environment) / "bin/python"
        target = ["--python", self.home / "bin/python", "--disable-pip-version-check"]
        return self.run(python, "-m", "pip", *target, *arguments, **options)
