"""Runs clang_tidy.py in a small repository, to check which files it selects and when it advances the checked commit."""

import json
import os
import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

HERE = Path(__file__).resolve().parent
FINDING = "inline double half(int value) { return 1.0 * (value / 2); }\n"


class SelectionTest(unittest.TestCase):
    def setUp(self) -> None:
        self.root = Path(self.enterContext(tempfile.TemporaryDirectory())).resolve()
        self.write(".gitignore", "build\n")
        self.write("tools/lint/exempt.txt", "src/weir/exempt.cc\n")
        self.write("src/weir/old.cc", FINDING)
        self.write("src/weir/exempt.cc", '#include "weir/header.h"\n')
        self.write("src/weir/header.h", "")
        shutil.copy(HERE / "clang_tidy.py", self.root / "tools/lint")
        shutil.copy(HERE.parents[1] / ".clang-tidy", self.root)
        command = f"g++ -I{self.root}/src -o module.dir/file.o"
        entries = [{"file": str(path), "command": command} for path in self.root.glob("src/weir/*.cc")]
        self.write("build/compile_commands.json", json.dumps(entries))
        self.checked = self.root / "tools/lint/checked-commit.txt"
        self.checked.write_text(self.commit())

    def write(self, name: str, text: str) -> None:
        (self.root / name).parent.mkdir(parents=True, exist_ok=True)
        (self.root / name).write_text(text)

    def commit(self) -> str:
        commit = "git -c user.name=test -c user.email=test@example.com -c commit.gpgsign=false commit -qm change"
        script = f"git init -q && git add . && {commit} && git rev-parse HEAD"
        return subprocess.check_output(script, shell=True, cwd=self.root, text=True)

    def lint(self, *options: str, finds: bool = False) -> None:
        command = [sys.executable, "tools/lint/clang_tidy.py", "build", *options]
        done = subprocess.run(command, cwd=self.root, env=os.environ | {"CI": ""}, capture_output=True, text=True, check=False)
        self.assertEqual((done.returncode, "integer-division" in done.stdout), (finds, finds), done.stdout + done.stderr)

    def test_unchanged_file_is_checked_only_on_request_or_with_new_rules(self) -> None:
        self.lint()
        self.lint("--all", finds=True)
        self.write(".clang-tidy", (self.root / ".clang-tidy").read_text() + "# changed\n")
        self.lint(finds=True)

    def test_unknown_commit_checks_everything(self) -> None:
        self.checked.write_text("1" * 40)
        self.lint(finds=True)

    def test_only_a_committed_state_without_findings_is_recorded(self) -> None:
        first = self.checked.read_text()
        self.write("src/weir/header.h", FINDING)
        self.commit()
        self.lint(finds=True)
        self.write("src/weir/header.h", "// fixed\n")
        self.lint()
        self.assertEqual(self.checked.read_text(), first)
        fixed = self.commit()
        self.lint()
        self.assertEqual(self.checked.read_text(), fixed)
