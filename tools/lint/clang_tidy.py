"""Runs clang-tidy over the C++ files that differ from the commit in checked-commit.txt, except those in exempt.txt.

usage: clang_tidy.py BUILD_FOLDER [--all]

Most of clang-tidy's time goes into headers, so the files that the build compiles in unity batches are checked in still larger
units: up to FILES_PER_UNIT of one target. A header is checked through one source file that includes it.

Outside CI, a run that passes without uncommitted C++ changes writes the current commit to checked-commit.txt.
"""

import functools
import json
import os
import re
import shlex
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import NamedTuple

ROOT = Path(__file__).resolve().parents[2]
CHECKED_COMMIT = "tools/lint/checked-commit.txt"
EXEMPT = "tools/lint/exempt.txt"
RULES = ".clang-tidy"
CPP_FILES = ("*.cc", "*.h")
FILES_PER_UNIT = 64
# In a combined unit, this check compares declarations of files that never include each other.
SKIPPED_CHECKS = "--checks=-bugprone-forward-declaration-namespace"


class Unit(NamedTuple):
    file: Path
    flags: list[str]


def git(*words: str) -> set[str]:
    return set(subprocess.check_output(["git", *words], cwd=ROOT, text=True).splitlines())


def changed_since(commit: str) -> set[str]:
    untracked = git("ls-files", "--others", "--exclude-standard", *CPP_FILES)
    return untracked | git("diff", "--name-only", commit, "--", RULES, *CPP_FILES)


def files_to_check(everything: bool) -> set[str]:
    files = git("ls-files", "--cached", "--others", "--exclude-standard", *CPP_FILES) - git("ls-files", "--deleted")
    files -= set((ROOT / EXEMPT).read_text().splitlines())
    commit = (ROOT / CHECKED_COMMIT).read_text().strip()
    if subprocess.run(["git", "cat-file", "-e", commit], cwd=ROOT, check=False).returncode != 0:
        print(f"clang-tidy: this clone lacks the commit in {CHECKED_COMMIT}, so every file is checked")
        return files
    changed = changed_since(commit) | git("show", f"{commit}:{EXEMPT}")
    return files if everything or RULES in changed else files & changed


@functools.cache
def direct_includes(name: str) -> set[str]:
    path = ROOT / name
    folders = (ROOT / "src", path.parent, path.parent.parent)
    found = [folder / header for header in re.findall(r'^#include "(.+?)"', path.read_text(), re.MULTILINE) for folder in folders]
    return {os.path.relpath(header, ROOT) for header in found if header.is_file()}


@functools.cache
def reached_from(source: str) -> set[str]:
    """The file and all files of the repository that it includes."""
    reached, pending = {source}, [source]
    while pending:
        added = direct_includes(pending.pop()) - reached
        reached |= added
        pending += added
    return reached


def sources_for(files: set[str], compiled: set[str]) -> set[str]:
    """The compiled sources among `files`, and the nearest one for each header that those do not include."""
    sources = files & compiled
    for header in sorted(name for name in files if name.endswith(".h")):
        if not any(header in reached_from(source) for source in sources):
            users = [(len(os.path.commonprefix([header, name])), name) for name in compiled if header in reached_from(name)]
            if users:
                sources.add(max(users)[1])
            else:
                print(f"clang-tidy: {header} is not checked, because no compiled file includes it")
    return sources


def sources_of(unit: Path) -> list[str]:
    """The files of the repository that `unit` compiles."""
    if unit.suffix == ".cc":
        return [str(unit.relative_to(ROOT))] if unit.is_relative_to(ROOT) else []
    included = re.findall(r'#include "([^"]+\.cc)"', unit.read_text())
    return [str(Path(path).relative_to(ROOT)) for path in included if Path(path).is_relative_to(ROOT)]


@functools.cache
def flags_for_clang(gcc: str) -> list[str]:
    """Makes clang use GCC's libstdc++, and ignore the options that only GCC has."""
    directory = Path(subprocess.check_output([gcc, "-print-libgcc-file-name"], text=True).strip()).parent
    return [f"--gcc-install-dir={directory.resolve()}", "-Wno-unknown-warning-option", "-Wno-unused-command-line-argument"]


def unit_of(entry: dict[str, str]) -> tuple[str, Unit]:
    """The target and the compiler's arguments of an entry in compile_commands.json."""
    words = shlex.split(entry["command"])
    output = words.index("-o")
    target = words[output + 1].split(".dir/")[0].split("/")[-1]
    return target, Unit(Path(entry["file"]), [*words[1:output], *flags_for_clang(words[0])])


def write_units(build: Path, files: set[str]) -> list[Unit]:
    """The units to check, largest first. Those that combine several files are written to the build folder."""
    units: list[tuple[int, Unit]] = []
    batched: dict[str, tuple[Unit, list[str]]] = {}
    commands = [unit_of(entry) for entry in json.loads((build / "compile_commands.json").read_text())]
    compiled = {name for _, unit in commands for name in sources_of(unit.file) if not (ROOT / name).is_relative_to(build)}
    wanted = sources_for(files, compiled)
    for target, unit in commands:
        sources = sorted(wanted.intersection(sources_of(unit.file)))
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


def check(build: Path, unit: Unit, files: set[str]) -> str:
    """The findings of a unit in `files`."""
    # A list of all files would exceed the limit of an argument.
    lines = json.dumps([{"name": name} for name in sorted(files & reached_from(os.path.relpath(unit.file, ROOT)))])
    options = ["--quiet", "--experimental-custom-checks", SKIPPED_CHECKS, f"--line-filter={lines}"]
    command = ["clang-tidy-22", *options, str(unit.file), "--", *unit.flags]
    done = subprocess.run(command, cwd=build, capture_output=True, text=True, check=False)
    return f"{unit.file}:\n{done.stdout}{done.stderr}" if done.returncode != 0 else ""


def main() -> int:
    build = Path(sys.argv[1]).resolve()
    (head,) = git("rev-parse", "HEAD")
    is_committed = not changed_since(head)
    files = files_to_check("--all" in sys.argv)
    units = write_units(build, files)
    print(f"clang-tidy: {len(files)} files in {len(units)} units", flush=True)
    with ThreadPoolExecutor(os.cpu_count()) as pool:
        findings = "".join(pool.map(lambda unit: check(build, unit, files), units))
    print(findings, end="")
    if files and not findings and os.environ.get("CI") != "true":
        if is_committed and not changed_since(head):
            (ROOT / CHECKED_COMMIT).write_text(head + "\n")
            print(f"clang-tidy: commit {CHECKED_COMMIT}, so that these files are not checked again")
        else:
            print(f"clang-tidy: {CHECKED_COMMIT} is unchanged, because C++ files have uncommitted changes")
    return 1 if findings else 0


if __name__ == "__main__":
    sys.exit(main())
