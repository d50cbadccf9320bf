"""Fails if a test file, a test program, a case of a runner or a long form belongs to no tier.

usage: tiers.py BUILD_FOLDER     in the root of the repository; the build must be configured, but need not be built

The tests are those that ctest lists, and their cases are those that each command prints with --list.
"""

import json
import os
import platform
import re
import subprocess
import sys
from collections.abc import Iterator
from fnmatch import fnmatch
from pathlib import Path
from typing import NamedTuple

ROOT = Path.cwd()
# The programs with named cases, and the environment in which --list prints all of them.
RUNNERS = {
    "tests/broker/cluster/run": {},
    "tests/broker/compat/run": {"KAFKA_PEER_VERSION": "4.4.0"},
    "tests/broker/crash/run": {},
}
# With --smoke, these programs run each case in a short form.
SHORTENED = ("tests/broker/cluster/run", "tests/broker/crash/run", "tests/broker/soak/run", "tests/sql/story/run")
# The variables that enable further tests or longer forms, and how a test file refers to them.
SWITCHES = {
    "WEIR_LONG": r"\b(IS_LONG|WEIR_LONG)\b",
    "WEIR_ROBUST_ROUNDS": r"\brounds\((\d|k[A-Z])",
    "WEIR_PREVIOUS": r"\bWEIR_PREVIOUS\b",
    "WEIR_OLDER": r"\bWEIR_OLDER\b",
}
SWITCH_DEFINITIONS = Path("tests/support/node.py")
WEB_RUNNER = Path("tests/console/web/run")
# Measurements, and programs that tests or developers call.
NOT_TESTS = (
    "tests/*/prepare",
    "tests/release/arm/init",
    "tests/bench/*",
    "tests/console/cli/default_port",
    "tests/sql/failover/measure",
    "tests/sql/failover/story",
    "tests/release/image/run-image",
    "tests/release/packaging/use-package",
    "tests/release/released/*/generate",
    "tests/support/*",
    "tests/release/wheel/first-record",
)
OTHER_ARCHITECTURE = () if platform.machine() == "x86_64" else ("tests/release/arm/*", "tests/release/packaging/oldest-system")


class Test(NamedTuple):
    name: str
    labels: tuple[str, ...]
    command: tuple[str, ...]
    paths: frozenset[str]  # each word of the command as an absolute path
    environment: dict[str, str]

    def names(self, file: Path) -> bool:
        return str(ROOT / file) in self.paths

    def runs_all_of(self, file: Path) -> bool:
        if file.suffix == ".cc":
            program = f"weir_{file.parts[2]}_test"  # src/weir/MODULE
            return Path(self.command[0]).name == program and not any("--gtest_filter" in word for word in self.command)
        return "-k" not in self.command and self.names(file)


class Finding(NamedTuple):
    kind: str
    missing: list[str]
    total: int


def registered_tests(build: str) -> list[Test]:
    tests = []
    for test in json.loads(subprocess.check_output(["ctest", "--test-dir", build, "--show-only=json-v1"]))["tests"]:
        properties = {entry["name"]: entry["value"] for entry in test["properties"]}
        supervisor = next(index for index, word in enumerate(test["command"]) if word.endswith("/supervise.py"))
        _build, _name, _limit, *command = test["command"][supervisor + 1 :]
        environment = dict(entry.split("=", 1) for entry in properties.get("ENVIRONMENT", []))
        paths = frozenset(os.path.realpath(Path(properties["WORKING_DIRECTORY"], word)) for word in command)
        tests.append(Test(test["name"], tuple(properties.get("LABELS", ())), tuple(command), paths, environment))
    return tests


def join_slices(tests: list[Test]) -> tuple[list[Test], Finding]:
    """Replaces each complete set of commands that end in --slice K/N by one command, which is cheaper to list."""
    joined, missing, total = [], [], 0
    for test in tests:
        if test.command[-2:-1] != ("--slice",):
            joined.append(test)
            continue
        whole, count = test.command[:-2], int(test.command[-1].partition("/")[2])
        parts = [(*whole, "--slice", f"{number}/{count}") for number in range(1, count + 1)]
        present = [other.command for other in tests if other.environment == test.environment]
        absent = [" ".join(part) for part in parts if part not in present]
        missing += absent
        total += 1
        if absent:
            joined.append(test)
        elif test.command == parts[0]:
            joined.append(test._replace(command=whole))
    missing = sorted(set(missing))
    return joined, Finding("slices", missing, total + len(missing))


def listed_cases(command: tuple[str, ...], environment: dict[str, str]) -> set[str]:
    inherited = {name: value for name, value in os.environ.items() if name != "KAFKA_PEER_VERSION"}
    listing = subprocess.check_output([*command, "--list"], env=inherited | environment, text=True)
    return set(re.findall(r"^\w+", listing, re.MULTILINE))


def check_runners(tests: list[Test], files: list[Path]) -> Iterator[Finding]:
    for name in sorted({*RUNNERS, *SHORTENED}.intersection(map(str, files))):
        runs = [test for test in tests if test.names(Path(name))]
        if name in RUNNERS:
            cases = listed_cases((name,), RUNNERS[name])
            selections = [listed_cases(test.command, test.environment) for test in runs]
            yield Finding(f"cases of {name}", sorted(cases.difference(*selections)), len(cases))
        else:
            cases = {name}
            selections = [cases] * len(runs)
        if name in SHORTENED:
            long = [selection for selection, test in zip(selections, runs, strict=True) if "--smoke" not in test.command]
            yield Finding(f"long forms of {name}", sorted(cases.difference(*long)), len(cases))


def check_files(tests: list[Test], files: list[Path]) -> Iterator[Finding]:
    modules = [file for file in files if file.match("test_*.py")]
    yield Finding("test files", [str(file) for file in modules if not any(t.runs_all_of(file) for t in tests)], len(modules))

    programs = [file for file in files if file.parts[0] == "tests" and os.access(file, os.X_OK) and file not in modules]
    programs = [file for file in programs if not any(fnmatch(str(file), pattern) for pattern in NOT_TESTS)]
    yield Finding("test programs", [str(file) for file in programs if not any(t.names(file) for t in tests)], len(programs))

    scripts = [file for file in files if file.parts[0] == "tests" and file.suffix == ".py" and file != SWITCH_DEFINITIONS]
    units = [file for file in files if file.parts[0] == "src" and file.match("*_test.cc")]
    texts = {file: file.read_text() for file in scripts + units if file in modules or file.suffix == ".cc"}
    texts |= {file: "".join(map(Path.read_text, file.parent.glob("*.mjs"))) for file in files if file == WEB_RUNNER}
    helpers = {file: file.read_text() for file in scripts if file not in modules}
    for variable, reference in SWITCHES.items():
        imports = [rf"^(from|import) (\w+\.)*{file.stem}\b" for file, text in helpers.items() if re.search(reference, text)]
        pattern = re.compile("|".join([reference, *imports]), re.MULTILINE)
        users = [file for file, text in texts.items() if pattern.search(text)]
        runs = [test for test in tests if test.environment.get(variable)]
        missing = [str(file) for file in users if not any(test.runs_all_of(file) for test in runs)]
        yield Finding(f"files that need {variable}", missing, len(users))


def main() -> int:
    listing = subprocess.check_output(["git", "ls-files", "-z", "--cached", "--others", "--exclude-standard"], text=True)
    names = [name for name in listing.split("\0") if not any(fnmatch(name, pattern) for pattern in OTHER_ARCHITECTURE)]
    files = [file for file in map(Path, names) if file.is_file()]
    tests, slices = join_slices(registered_tests(sys.argv[1]))
    findings = [slices, *check_runners(tests, files), *check_files(tests, files)]
    for finding in findings:
        print(f"{finding.kind}: {len(finding.missing)} of {finding.total} in no tier", *finding.missing, sep="\n    ")
    if not any(finding.missing for finding in findings):
        return 0
    print("register them with weir_add_test; see docs/internals/testing.md")
    return 1


if __name__ == "__main__":
    sys.exit(main())
