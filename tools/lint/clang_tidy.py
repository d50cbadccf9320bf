"""Runs clang-tidy over the C++ files that exempt.txt does not name.

usage: clang_tidy.py BUILD_FOLDER

Most of clang-tidy's time goes into headers, so the files that the build compiles in unity batches are checked in still larger
units: up to FILES_PER_UNIT of one target, without the exempt files. Names in anonymous namespaces are unique within a module.

A unit without findings is not checked again until its preprocessed text changes. Fingerprints are stored in
~/.cache/weir/clang-tidy.
"""

import hashlib
import json
import os
import re
import shlex
import subprocess
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import NamedTuple

ROOT = Path(__file__).resolve().parents[2]
CACHE = Path(os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache") / "weir/clang-tidy"
RETENTION_SECONDS = 30 * 24 * 3600
FILES_PER_UNIT = 64
# In a combined unit, this check compares declarations of files that never include each other.
SKIPPED_CHECKS = "--checks=-bugprone-forward-declaration-namespace"


class Unit(NamedTuple):
    file: Path
    compiler: str
    flags: list[str]


def linted_files() -> set[str]:
    tracked = subprocess.run(["git", "ls-files", "*.cc", "*.h"], cwd=ROOT, capture_output=True, text=True, check=True).stdout
    exempt = set((ROOT / "tools/lint/exempt.txt").read_text().splitlines())
    return set(tracked.splitlines()) - exempt


def sources_of(unit: Path) -> list[str]:
    """The files of the repository that `unit` compiles."""
    if unit.suffix == ".cc":
        return [str(unit.relative_to(ROOT))] if unit.is_relative_to(ROOT) else []
    included = re.findall(r'#include "([^"]+\.cc)"', unit.read_text())
    return [str(Path(path).relative_to(ROOT)) for path in included if Path(path).is_relative_to(ROOT)]


def unit_of(entry: dict[str, str]) -> tuple[str, Unit]:
    """The target and the compiler's arguments of an entry in compile_commands.json."""
    words = shlex.split(entry["command"])
    compiler = next(at for at, word in enumerate(words) if "clang++" in word)
    output = words.index("-o")
    return words[output + 1].split(".dir/")[0].split("/")[-1], Unit(
        Path(entry["file"]), words[compiler], words[compiler + 1 : output]
    )


def write_units(build: Path, linted: set[str]) -> list[Unit]:
    """The units to check, largest first. Those that combine several files are written to the build folder."""
    units: list[tuple[int, Unit]] = []
    batched: dict[str, tuple[Unit, list[str]]] = {}
    for entry in json.loads((build / "compile_commands.json").read_text()):
        target, unit = unit_of(entry)
        sources = sorted(linted.intersection(sources_of(unit.file))) if unit.file.exists() else []
        if sources and unit.file.suffix == ".cc":
            units.append((1, unit))
        elif sources:
            batched.setdefault(target, (unit, []))[1].extend(sources)
    (build / "clang-tidy").mkdir(exist_ok=True)
    for target, (unit, sources) in batched.items():
        sources.sort()
        for first in range(0, len(sources), FILES_PER_UNIT):
            names = sources[first : first + FILES_PER_UNIT]
            file = build / "clang-tidy" / f"{target}_{first}.cc"
            file.write_text("".join(f'#include "{ROOT / name}"  // NOLINT(bugprone-suspicious-include)\n' for name in names))
            units.append((len(names), unit._replace(file=file)))
    return [unit for _, unit in sorted(units, reverse=True)]


def check(build: Path, unit: Unit, linted: set[str], rules: str) -> str:
    """The findings of a unit, or the errors of the preprocessor."""
    command = [unit.compiler, *unit.flags, str(unit.file), "-E", "-CC"]
    read = subprocess.run(command, cwd=build, capture_output=True, text=True, check=False)
    if read.returncode != 0:
        return read.stderr
    text = read.stdout.replace(f"{ROOT}/", "")  # a clone elsewhere has the same files
    named = sorted(linted.intersection(map(os.path.normpath, re.findall(r'^# \d+ "([^"]+)"', text, re.MULTILINE))))
    passed = CACHE / hashlib.sha256("\n".join([rules, *named, text]).encode()).hexdigest()
    if not passed.exists():
        # Headers are checked where a source of their module is. A list of all files would exceed the limit of an argument.
        lines = json.dumps([{"name": name} for name in named])
        command = ["clang-tidy-19", "--quiet", SKIPPED_CHECKS, f"--line-filter={lines}", str(unit.file), "--", *unit.flags]
        done = subprocess.run(command, cwd=build, capture_output=True, text=True, check=False)
        if done.returncode != 0:
            return done.stdout + done.stderr
    passed.touch()
    return ""


def remove_expired() -> None:
    for one in CACHE.iterdir():
        if time.time() - one.stat().st_mtime > RETENTION_SECONDS:
            one.unlink(missing_ok=True)


def main() -> int:
    build = Path(sys.argv[1]).resolve()
    linted = linted_files()
    version = subprocess.run(["clang-tidy-19", "--version"], capture_output=True, text=True, check=True).stdout
    rules = version + (ROOT / ".clang-tidy").read_text()
    CACHE.mkdir(parents=True, exist_ok=True)
    remove_expired()
    with ThreadPoolExecutor(os.cpu_count()) as pool:
        checks = pool.map(lambda unit: check(build, unit, linted, rules), write_units(build, linted))
        findings = [text for text in checks if text]
    print("\n".join(findings), end="")
    return 1 if findings else 0


if __name__ == "__main__":
    sys.exit(main())
