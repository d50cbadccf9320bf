"""Installs pinned packages from PyPI, npm and conda-forge below ~/.cache/weir, on their first use."""

import fcntl
import hashlib
import os
import shutil
import site
import subprocess
import sys
import sysconfig
import unittest
from pathlib import Path

# For programs that root runs as another user, who cannot enter root's home directory.
SYSTEM_CACHE = Path("/var/cache/weir")


def install_once(name, install, cache=None):
    """Returns the directory `name` in the cache. Unless it is complete, one process at a time calls install(directory)."""
    cache = cache or Path(os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache") / "weir"
    cache.mkdir(parents=True, exist_ok=True)
    home = cache / name
    with (cache / f"{name}.lock").open("a") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not (home / "complete").exists():
            shutil.rmtree(home, ignore_errors=True)
            install(home)
            (home / "complete").touch()
    return home


def create_environment(home, *options):
    subprocess.run([sys.executable, "-m", "venv", *options, home], check=True)


def environment_with(version, *names):
    """A virtual environment with packages from PyPI. All have this version, except those that are written as NAME==VERSION."""
    packages = [name if "==" in name else f"{name}=={version}" for name in names]

    def install(home):
        # The environments share one pip, which takes seconds to install.
        pip = install_once(f"pip-{sys.implementation.cache_tag}", create_environment) / "bin/python"
        create_environment(home, "--without-pip")
        options = ["--quiet", "--disable-pip-version-check", "--only-binary", ":all:"]
        subprocess.run([pip, "-m", "pip", "--python", home / "bin/python", "install", *options, *packages], check=True)

    # Two tests can begin their lists with the same package.
    digest = hashlib.sha256(" ".join(packages).encode()).hexdigest()[:8]
    return install_once(f"{names[0]}-{version}-{digest}-{sys.implementation.cache_tag}", install)


def require(version, *names):
    """Makes the packages of environment_with() importable."""
    site.addsitedir(sysconfig.get_path("purelib", "venv", {"base": environment_with(version, *names)}))


def node_modules(name, folder):
    """The directory with the npm packages of the lock file in `folder`."""

    def install(home):
        home.mkdir()
        for file in ("package.json", "package-lock.json", ".npmrc"):
            shutil.copyfile(folder / file, home / file)
        command = ["npm", "ci", "--ignore-scripts", "--no-audit", "--no-fund", "--loglevel=error"]
        subprocess.run(command, cwd=home, stdout=sys.stderr, check=True)

    digest = hashlib.sha256((folder / "package-lock.json").read_bytes()).hexdigest()[:8]
    return install_once(f"{name}-{digest}", install) / "node_modules"


def require_program(package, version, program, cache=None):
    """Returns the path of `program`. Skips the test if it is not installed and there is no micromamba."""

    def install(home):
        if shutil.which("micromamba") is None:
            raise unittest.SkipTest(f"micromamba is needed to install {package}")
        create = ["micromamba", "create", "--quiet", "-y", "-p", home, "--override-channels", "-c", "conda-forge"]
        subprocess.run([*create, f"{package}={version}"], check=True)

    return install_once(f"{package}-{version}", install, cache) / "bin" / program
