"""Prints a regular expression for the names of the tests that run a file, or the files of a folder.

usage: select_path.py BUILD_FOLDER PATH     in the root of the repository

The tests of the tier `full` are omitted, unless there are no others.
"""

import sys
from pathlib import Path

from tiers import Test, registered_tests


def select(tests: list[Test], path: Path) -> list[str]:
    # A word that names no file, such as an option, has been resolved against the working directory too.
    found = [test for test in tests if any(Path(word).is_relative_to(path) and Path(word).exists() for word in test.paths)]
    return [test.name for test in [test for test in found if "full" not in test.labels] or found]


def main() -> int:
    build, path = sys.argv[1:]
    names = select(registered_tests(build), Path(path).resolve())
    if not names:
        print(f"no test runs {path}; see tests/README.md", file=sys.stderr)
        return 1
    print(f"^({'|'.join(names)})$")
    return 0


if __name__ == "__main__":
    sys.exit(main())
