"""Prints the compiler's CPU seconds for each module of a build, and for its tests.

usage: compile_times.py BUILD_FOLDER

Each object counts with its latest compilation. An object that came from the compiler cache has none.
"""

import re
import sys
from collections import Counter
from pathlib import Path

OBJECT_PATH = re.compile(r"CMakeFiles/(?:weir_)?(?P<module>\w+?)(?:_optimized|(?P<test>_test))?\.dir/")


def report(build: Path) -> list[str]:
    """Reads the rows that time-compiler appends: user time, system time and object."""
    path = build / "compile-times.txt"
    rows = [line.split(maxsplit=2) for line in (path.read_text().splitlines() if path.exists() else [])]
    code: Counter[str] = Counter()
    tests: Counter[str] = Counter()
    for output, milliseconds in {output: round(1000 * (float(user) + float(system))) for user, system, output in rows}.items():
        if found := OBJECT_PATH.search(output):
            (tests if found["test"] else code).update({found["module"]: milliseconds, "all": milliseconds})
    if not code + tests:
        return [f"{build} has no compile times: it is empty, or every object came from the compiler cache"]
    return [f"{'compiled module (CPU s)':<44}{'code':>8}{'tests':>8}"] + [
        f"{name:<44}{code[name] / 1000:8.0f}{tests[name] / 1000:8.0f}" for name, _ in (code + tests).most_common()
    ]


if __name__ == "__main__":
    if len(sys.argv) != 2:
        sys.exit(__doc__)
    print("", *report(Path(sys.argv[1])), sep="\n")
