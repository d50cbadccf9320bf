"""Runs tiers.py on a small repository with real ctest."""

import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

HERE = Path(__file__).resolve().parent
RUNNER = """#!/bin/sh
case "$*" in *--smoke*|*1/2*) echo first ;; *2/2*) echo second ;; *) echo first; echo second ;; esac
"""


class TiersTest(unittest.TestCase):
    def setUp(self) -> None:
        self.root = Path(self.enterContext(tempfile.TemporaryDirectory())).resolve()
        self.tests = 0
        self.write("build/CTestTestfile.cmake", "")
        subprocess.run(["git", "init", "-q"], cwd=self.root, check=True)

    def write(self, name: str, text: str, mode: int = 0o644) -> None:
        (self.root / name).parent.mkdir(parents=True, exist_ok=True)
        (self.root / name).write_text(text)
        (self.root / name).chmod(mode)

    def register(self, command: str, environment: str = "A=1") -> None:
        self.tests += 1
        with (self.root / "build/CTestTestfile.cmake").open("a") as file:
            file.write(f'add_test(t{self.tests} "{sys.executable}" "{HERE}/supervise.py" build name 60 {command})\n')
            file.write(
                f'set_tests_properties(t{self.tests} PROPERTIES WORKING_DIRECTORY "{self.root}" ENVIRONMENT {environment})\n'
            )

    def expect(self, *findings: str) -> None:
        """The check must report each finding, and pass if there is none."""
        done = subprocess.run(
            [sys.executable, HERE / "tiers.py", "build"], cwd=self.root, capture_output=True, text=True, check=False
        )
        self.assertEqual((done.returncode, done.stderr), (int(bool(findings)), ""), done.stdout)
        for finding in findings:
            self.assertIn(finding, done.stdout)

    def test_cases_and_their_long_forms(self) -> None:
        self.write("tests/broker/cluster/run", RUNNER, 0o755)
        self.register("tests/broker/cluster/run --smoke")
        self.expect(
            "cases of tests/broker/cluster/run: 1 of 2 in no tier\n    second", "long forms of tests/broker/cluster/run: 2 of 2"
        )
        self.register("tests/broker/cluster/run --slice 2/2")
        self.expect(
            "cases of tests/broker/cluster/run: 0 of 2", "long forms of tests/broker/cluster/run: 1 of 2", "run --slice 1/2"
        )
        self.register("tests/broker/cluster/run --slice 1/2")
        self.expect()

    def test_files_and_their_long_forms(self) -> None:
        self.write("tests/a/sizes.py", "ROWS = 9 if IS_LONG else 1")
        self.write("tests/a/test_a.py", "from sizes import ROWS")
        self.write("tests/a/run", "", 0o755)
        self.write("src/weir/base/a_test.cc", 'getenv("WEIR_LONG")')
        self.register("python3 tests/a/test_a.py -k one")
        self.expect("test files: 1 of 1", "test programs: 1 of 1")
        self.register("python3 tests/a/test_a.py")
        self.register("tests/a/run")
        self.register("build/weir_base_test")
        self.expect("files that need WEIR_LONG: 2 of 2")
        self.register("python3 tests/a/test_a.py", "WEIR_LONG=1")
        self.register("build/weir_base_test", "WEIR_LONG=1")
        self.expect()

    def test_a_path_selects_its_tests(self) -> None:
        for name in ("a/test_a.py", "a/test_b.py", "ab/test_c.py"):
            self.write(f"tests/{name}", "")
            self.register(f"python3 tests/{name}")
        for path, expected in {"tests/a": "^(t1|t2)$", "tests/a/test_b.py": "^(t2)$", "tests/b": ""}.items():
            command: list[str | Path] = [sys.executable, HERE / "select_path.py", "build", path]
            done = subprocess.run(command, cwd=self.root, capture_output=True, text=True, check=False)
            self.assertEqual((done.returncode, done.stdout.strip()), (int(not expected), expected), done.stderr)
