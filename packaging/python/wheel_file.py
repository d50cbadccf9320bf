"""Writes the wheel weir-server from an unpacked tarball. The same input and SOURCE_DATE_EPOCH give the same bytes."""

import argparse
import base64
import csv
import hashlib
import io
import os
import re
import stat
import subprocess
import sys
import time
import zipfile
from pathlib import Path

MACHINES = {"amd64": ("x86_64", 62), "arm64": ("aarch64", 183)}  # the platform tag's name, and ELF's e_machine
PROGRAM = "weir_server/bin/weir"
ZIP_EPOCH = 315532800  # the format has no dates before 1980

METADATA = """\
Metadata-Version: 2.4
Name: weir-server
Version: {version}
Summary: Weir, a Kafka-compatible streaming platform, with a pytest fixture
License: Apache-2.0; bundled libraries have their own licenses, listed in licenses/third-party/README
License-File: LICENSE
License-File: NOTICE
Classifier: Framework :: Pytest
Classifier: Operating System :: POSIX :: Linux
Classifier: Typing :: Typed
Requires-Python: >=3.14
Description-Content-Type: text/markdown

Provides the command `weir`, the function `weir_server.start()`, and the pytest fixtures `weir` and `weir_session`.

    def test_orders(weir):
        producer = Producer({{"bootstrap.servers": weir.bootstrap_servers}})
"""
ENTRY_POINTS = """\
[console_scripts]
weir = weir_server.__main__:main

[pytest11]
weir = weir_server.pytest_plugin
"""


def dist_info(version: str) -> str:
    return f"weir_server-{version}.dist-info"


def metadata_files(version: str) -> dict[str, bytes]:
    """The files of the .dist-info directory that do not depend on the program."""
    return {"METADATA": METADATA.format(version=version).encode(), "entry_points.txt": ENTRY_POINTS.encode()}


def files_below(folder: Path) -> list[Path]:
    files = sorted(path for path in folder.rglob("*") if path.is_file())
    if not files:
        sys.exit(f"make-wheel: {folder} has no files; specify an unpacked tarball")
    return files


def platform_tag(binaries: list[Path], architecture: str) -> str:
    """The manylinux tag of the newest glibc version that any file requires."""
    machine, elf_machine = MACHINES[architecture]
    for path in binaries:
        with path.open("rb") as file:
            if int.from_bytes(file.read(20)[18:], "little") != elf_machine:
                sys.exit(f"make-wheel: {path} was not built for {architecture}")
    versions = subprocess.check_output(["readelf", "--version-info", "--wide", *binaries], text=True)
    minor = max(map(int, re.findall(r"GLIBC_2\.(\d+)", versions.replace("GLIBC_ABI_DT_RELR", "GLIBC_2.36"))))
    return f"manylinux_2_{minor}_{machine}"


def record(files: dict[str, bytes], own_name: str) -> bytes:
    text = io.StringIO()
    rows = csv.writer(text, lineterminator="\n")
    for name, content in files.items():
        digest = base64.urlsafe_b64encode(hashlib.sha256(content).digest()).rstrip(b"=").decode()
        rows.writerow([name, f"sha256={digest}", len(content)])
    rows.writerow([own_name, "", ""])
    return text.getvalue().encode()


def wheel_files(tree: Path, binaries: list[Path], version: str, tag: str) -> dict[str, bytes]:
    package, info = Path(__file__).parent / "weir_server", dist_info(version)
    paths = {f"weir_server/{path.name}": path for path in [*sorted(package.glob("*.py")), package / "py.typed"]}
    paths |= {f"weir_server/{path.relative_to(tree)}": path for path in binaries}
    paths |= {f"{info}/licenses/{path.name}": path for path in [*sorted(tree.glob("LICENSE*")), tree / "NOTICE"]}
    licenses = tree / "licenses"
    paths |= {f"{info}/licenses/third-party/{path.relative_to(licenses)}": path for path in files_below(licenses)}
    files = {name: path.read_bytes() for name, path in paths.items()}
    files |= {f"{info}/{name}": content for name, content in metadata_files(version).items()}
    files[f"{info}/WHEEL"] = f"Wheel-Version: 1.0\nGenerator: weir\nRoot-Is-Purelib: false\nTag: {tag}\n".encode()
    files[f"{info}/RECORD"] = record(files, f"{info}/RECORD")
    return files


def write_archive(path: Path, files: dict[str, bytes], level: int) -> None:
    date = time.gmtime(max(int(os.environ.get("SOURCE_DATE_EPOCH") or 0), ZIP_EPOCH))[:6]
    path.parent.mkdir(parents=True, exist_ok=True)
    partial = path.with_suffix(".partial")
    try:
        with zipfile.ZipFile(partial, "w") as archive:
            for name, content in files.items():
                entry = zipfile.ZipInfo(name, date)
                entry.external_attr = (stat.S_IFREG | (0o755 if name == PROGRAM else 0o644)) << 16
                archive.writestr(entry, content, zipfile.ZIP_DEFLATED, level)
        partial.replace(path)
    finally:
        partial.unlink(missing_ok=True)


def main() -> None:
    parser = argparse.ArgumentParser(prog="make-wheel", description=__doc__)
    parser.add_argument("--fast", action="store_true", help="compress less")
    parser.add_argument("tree", type=Path)
    parser.add_argument("version")
    parser.add_argument("architecture", choices=MACHINES)
    parser.add_argument("folder", type=Path)
    args = parser.parse_args()
    binaries = [args.tree / "bin/weir", *files_below(args.tree / "lib/weir")]
    tag = f"py3-none-{platform_tag(binaries, args.architecture)}"
    files = wheel_files(args.tree, binaries, args.version, tag)
    write_archive(args.folder / f"weir_server-{args.version}-{tag}.whl", files, 1 if args.fast else 9)


if __name__ == "__main__":
    main()
