"""Runs run.py and supervise.py on a small project with real ctest."""

import os
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

HERE = Path(__file__).resolve().parent


class RunnerTest(unittest.TestCase):
    def setUp(self) -> None:
        self.root = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.build = self.root / "build"
        self.build.mkdir()
        (self.root / ".gitignore").write_text("build\n")
        commit = "git -c user.name=test -c user.email=test@example.com -c commit.gpgsign=false commit -qm first"
        subprocess.run(f"git init -q && git add . && {commit}", shell=True, cwd=self.root, check=True)

    def add(self, name: str, script: str, limit: int = 600) -> None:
        words = (sys.executable, HERE / "supervise.py", self.build, name, limit, "sh", "-c", script)
        with (self.build / "CTestTestfile.cmake").open("a") as file:
            file.write(f"add_test({name} {' '.join(f'[=[{word}]=]' for word in words)})\n")
            file.write(f'set_tests_properties({name} PROPERTIES LABELS "quick;unit" SKIP_RETURN_CODE 77)\n')

    def expect(self, code: int, last_line: str, *options: str, ci: str = "") -> str:
        command = [sys.executable, str(HERE / "run.py"), "build", *options]
        environment = os.environ | {"CI": ci, "RESUME_TESTS": ""}
        done = subprocess.run(command, cwd=self.root, env=environment, capture_output=True, text=True, check=False)
        self.assertEqual((done.returncode, done.stdout.splitlines()[-1:]), (code, [last_line]), done.stdout + done.stderr)
        return done.stdout

    def test_failure_is_shown_and_not_retried(self) -> None:
        self.add("good", "true")
        self.add("bad", "echo x >> runs; echo the cause; exit 3")
        self.assertIn("the cause\nthe test failed: exit code 3", self.expect(1, "1 passed, 1 failed, 0 skipped"))
        self.assertEqual((self.build / "runs").read_text(), "x\n")

    def test_skip_fails_only_in_ci(self) -> None:
        self.add("code", "exit 77")
        self.add("python", "echo 'OK (skipped=1)'")
        self.add("googletest", "echo '[  SKIPPED ] 1 test'")
        self.expect(0, "0 passed, 0 failed, 3 skipped")
        self.expect(1, "0 passed, 3 failed, 0 skipped", ci="true")

    def test_sanitizer_report_fails_in_spite_of_exit_code(self) -> None:
        self.add("hidden", "echo 'ERROR: AddressSanitizer: heap-use-after-free' > ${ASAN_OPTIONS##*=}.1")
        self.assertIn("heap-use-after-free", self.expect(1, "0 passed, 1 failed, 0 skipped"))

    def test_hang_fails(self) -> None:
        self.add("hangs", "sleep infinity", limit=1)
        self.assertIn("did not end within 1 s", self.expect(1, "0 passed, 1 failed, 0 skipped"))

    def test_no_process_is_left_behind(self) -> None:
        self.add("leaks", "setsid sleep infinity & echo $! > pid")
        self.expect(0, "1 passed, 0 failed, 0 skipped")
        self.assertFalse(Path("/proc", (self.build / "pid").read_text().strip()).exists())

    def test_report_fails_for_a_test_that_has_not_run(self) -> None:
        self.add("good", "true")
        self.assertIn("not run: good", self.expect(1, "0 passed, 1 failed, 0 skipped", "--report"))

    def test_resume_omits_passed_tests_until_a_source_changes(self) -> None:
        self.add("good", "echo x >> runs")
        self.add("bad", "test -e fixed")
        self.expect(1, "1 passed, 1 failed, 0 skipped", "--resume")
        (self.build / "fixed").touch()
        self.expect(0, "2 passed, 0 failed, 0 skipped", "--resume", "-R", "good|bad")
        self.assertEqual((self.build / "runs").read_text(), "x\n")
        (self.root / "new.cc").touch()
        self.expect(0, "2 passed, 0 failed, 0 skipped", "--resume")
        self.assertEqual((self.build / "runs").read_text(), "x\nx\n")
