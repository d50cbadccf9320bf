"""Runs tests with ctest, and reports the time of each suite, the slowest tests and the failures.

usage: run.py BUILD_FOLDER [--resume | --report | --suites] [CTEST_OPTION...]

  --resume   omit the tests that have passed with the same source files
  --report   only report the stored results
  --suites   only list the suites of the selected tests
"""

import hashlib
import json
import os
import subprocess
import sys
from pathlib import Path

from results import TREE_VARIABLE, Results

TIERS = {"quick", "ci", "full"}
SLOTS_PER_CORE = 3
SLOWEST_TESTS = 10
FAILURE_LINES = 60
# Passes --resume to the tests that run the tests of another build.
RESUME_VARIABLE = "RESUME_TESTS"


def list_tests(ctest: list[str]) -> dict[str, str]:
    """The suite of each selected test, in ctest's order."""
    listing = json.loads(subprocess.check_output([*ctest, "--show-only=json-v1"]))
    suites = {}
    for test in listing["tests"]:
        labels = next(entry["value"] for entry in test["properties"] if entry["name"] == "LABELS")
        (suites[test["name"]],) = set(labels) - TIERS
    return suites


def tree_fingerprint() -> str:
    """Covers the commit and the uncommitted changes of the current directory. Empty outside a clone."""
    script = "git rev-parse HEAD^{tree} && git diff --binary HEAD && git ls-files -zo --exclude-standard | xargs -0r cksum --"
    done = subprocess.run(script, shell=True, capture_output=True, check=False)
    return hashlib.sha256(done.stdout).hexdigest() if done.returncode == 0 else ""


def run(ctest: list[str], names: list[str], results: Results, resume: bool) -> int:
    tree = tree_fingerprint()
    environment = os.environ | {TREE_VARIABLE: tree, RESUME_VARIABLE: "1" if resume else ""}
    passed = [name for name in names if resume and tree and (one := results.read(name)).status == "passed" and one.tree == tree]
    remaining = [name for name in names if name not in passed]
    if passed:
        print(f"{len(passed)} of {len(names)} tests have already passed with these source files", flush=True)
        ctest = [*ctest, "--tests-regex", f"^({'|'.join(remaining)})$"]
    for name in remaining:
        results.clear(name)
    return subprocess.call(ctest, env=environment) if remaining else 0


def report(suites: dict[str, str], results: Results) -> bool:
    """Returns whether every test has passed or was skipped."""
    stored = {name: results.read(name) for name in suites}

    def print_rows(heading: str, groups: dict[str, list[str]], count: int | None = None) -> None:
        rows = [
            (sum(stored[name].wall_seconds for name in names), sum(stored[name].cpu_seconds for name in names), label)
            for label, names in groups.items()
        ]
        print(f"\n{heading:<44}{'wall s':>8}{'CPU s':>8}")
        for wall, cpu, label in sorted(rows, reverse=True)[:count]:
            print(f"{label:<44}{wall:8.0f}{cpu:8.0f}")

    by_suite = {suite: [name for name in suites if suites[name] == suite] for suite in suites.values()}
    print_rows("suite (sum of its tests)", {"all": list(suites)} | by_suite)
    print_rows("slowest tests", {name: [name] for name in suites}, SLOWEST_TESTS)
    failed = [name for name, result in stored.items() if result.status in ("failed", "not run")]
    skipped = [name for name, result in stored.items() if result.status == "skipped"]
    for name in failed:
        if lines := results.log(name).splitlines()[-FAILURE_LINES:]:
            print(f"\n--- the end of {results.log_path(name)} ---", *(line[:1000] for line in lines), sep="\n")
    print()
    for name in skipped + failed:
        print(f"{stored[name].status}: {name}")
    print(f"{len(stored) - len(failed) - len(skipped)} passed, {len(failed)} failed, {len(skipped)} skipped")
    return not failed


def main() -> int:
    build, *words = sys.argv[1:]
    options = [word for word in words if word not in ("--resume", "--report", "--suites")]
    slots = SLOTS_PER_CORE * len(os.sched_getaffinity(0))
    ctest = ["ctest", "--test-dir", build, "--no-label-summary", "--parallel", str(slots), *options]
    suites = list_tests(ctest)
    if not suites:
        sys.exit(f"no test matches {' '.join(options)}; ctest --test-dir {build} -N lists the tests")
    if "--suites" in words:
        print(*sorted(set(suites.values())), sep="\n")
        return 0
    if {"-N", "--show-only", "--print-labels"}.intersection(options):
        return subprocess.call(ctest)
    results = Results(Path(build))
    resume = "--resume" in words or bool(os.environ.get(RESUME_VARIABLE))
    code = 0 if "--report" in words else run(ctest, list(suites), results, resume)
    return int(not report(suites, results) or code != 0)


if __name__ == "__main__":
    sys.exit(main())
