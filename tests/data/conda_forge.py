"""Installs pinned programs from conda-forge below ~/.cache/weir, if micromamba is available."""

import os
import shutil
import subprocess
import unittest
from pathlib import Path


def require_program(package, version, program):
    """Returns the path of `program`. Skips the test if it is not installed and there is no micromamba."""
    cache = Path(os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache")
    home = cache / "weir" / f"{package}-{version}"
    if not (home / "complete").exists():
        if shutil.which("micromamba") is None:
            raise unittest.SkipTest(f"micromamba is needed to install {package}")
        shutil.rmtree(home, ignore_errors=True)
        create = ["micromamba", "create", "--quiet", "-y", "-p", home, "--override-channels", "-c", "conda-forge"]
        if subprocess.run([*create, f"{package}={version}"]).returncode != 0:
            raise unittest.SkipTest(f"could not install {package} {version} from conda-forge")
        (home / "complete").touch()
    return home / "bin" / program
