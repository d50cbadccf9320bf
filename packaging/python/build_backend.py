"""The PEP 517 backend: builds the wheel like ./dev package, but with GCC, without a profile, and installing no system package.

A frontend calls the hooks in the root of the repository.
"""

from __future__ import annotations

import re
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

import wheel_file


class UnsupportedOperation(Exception):
    """PEP 517's way to tell a frontend to build the wheel without a source distribution."""


def _run(*command: str) -> None:
    code = subprocess.call(command, stdin=subprocess.DEVNULL)
    if code != 0:
        sys.exit(f"cannot build weir-server: {' '.join(command)} failed with exit code {code}")


def _check_build_packages() -> None:
    if sys.platform != "linux":
        sys.exit("cannot build weir-server: it runs only on Linux; use the container image (docs/installation.md)")
    check = subprocess.run(["./dev", "missing"], stdin=subprocess.DEVNULL, capture_output=True, text=True)
    if check.returncode != 0:
        sys.exit(f"{check.stderr}cannot build weir-server here; follow the message above, or install a wheel from ./dev package")
    if missing := check.stdout.split():
        sys.exit(
            "cannot build weir-server: build packages are missing. Install them and try again:\n\n"
            f"    sudo apt-get install --no-install-recommends {' '.join(missing)}\n"
        )


def prepare_metadata_for_build_wheel(metadata_directory: str, config_settings: object = None) -> str:
    """Lets a frontend resolve dependencies without compiling."""
    (version,) = re.findall(r"^project\(weir VERSION ([0-9.]+)", Path("CMakeLists.txt").read_text("utf-8"), re.MULTILINE)
    folder = Path(metadata_directory, wheel_file.dist_info(version))
    folder.mkdir(parents=True, exist_ok=True)
    for name, content in wheel_file.metadata_files(version).items():
        (folder / name).write_bytes(content)
    return folder.name


def build_wheel(wheel_directory: str, config_settings: object = None, metadata_directory: str | None = None) -> str:
    _check_build_packages()
    _run("cmake", "--preset", "package", "-B", "build/wheel", "--toolchain", "cmake/gcc.cmake", "-DWEIR_PROFILE_USE=")
    _run("cmake", "--build", "build/wheel", "--target", "weir")
    with tempfile.TemporaryDirectory() as folder:
        _run("packaging/make-packages", "--only", "wheel", "build/wheel/weir", folder)
        (wheel,) = Path(folder).glob("*.whl")
        shutil.copyfile(wheel, Path(wheel_directory, wheel.name))
    return wheel.name


def build_sdist(sdist_directory: str, config_settings: object = None) -> str:
    raise UnsupportedOperation("weir-server has no source distribution; build the wheel from the repository")
