"""Installs pinned programs from conda-forge below ~/.cache/weir, if micromamba is available."""

import shutil
import subprocess
import unittest

from support import install_once


def require_program(package, version, program):
    """Returns the path of `program`. Skips the test if it is not installed and there is no micromamba."""

    def install(home):
        if shutil.which("micromamba") is None:
            raise unittest.SkipTest(f"micromamba is needed to install {package}")
        create = ["micromamba", "create", "--quiet", "-y", "-p", home, "--override-channels", "-c", "conda-forge"]
        subprocess.run([*create, f"{package}={version}"], check=True)

    return install_once(f"{package}-{version}", install) / "bin" / program
