"""Prints the compiler's CPU seconds for each module of a build, and for its tests.

usage: compile_times.py BUILD_FOLDER

Each object counts with its latest compilation. An object that came from the compiler cache has none.
"""

import csv
import re
import sys
from collections import Counter
from pathlib import Path

OBJECT_PATH = re.compile(r"CMakeFiles/(?:weir_)?(?P<module>\w+?)(?:_optimized|(?P<test>_test))?\.dir/")
MICROSECONDS = 1_000_000


def report(build: Path) -> list[str]:
    """Reads the rows that clang appends with CC_PRINT_PROC_STAT: program, output, CPU time, user time and memory."""
    path = build / "compile-times.csv"
    rows = csv.reader(path.read_text().splitlines() if path.exists() else [])
    code: Counter[str] = Counter()
    tests: Counter[str] = Counter()
    for output, microseconds in {row[1]: int(row[2]) for row in rows}.items():
        if found := OBJECT_PATH.search(output):  # the others are the cache's runs of the preprocessor
            (tests if found["test"] else code).update({found["module"]: microseconds, "all": microseconds})
    if not code + tests:
        return [f"{build} has no compile times: it is empty, or every object came from the compiler cache"]
    return [f"{'compiled module (CPU s)':<44}{'code':>8}{'tests':>8}"] + [
        f"{name:<44}{code[name] / MICROSECONDS:8.0f}{tests[name] / MICROSECONDS:8.0f}" for name, _ in (code + tests).most_common()
    ]


if __name__ == "__main__":
    if len(sys.argv) != 2:
        sys.exit(__doc__)
    print("", *report(Path(sys.argv[1])), sep="\n")
