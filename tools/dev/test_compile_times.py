"""Checks the sums of compile_times.py, and that it reads what time-compiler writes."""

import os
import subprocess
import tempfile
import unittest
from pathlib import Path

from compile_times import report


class CompileTimesTest(unittest.TestCase):
    def setUp(self) -> None:
        self.build = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.times = self.build / "compile-times.txt"

    def test_sums_the_latest_compilation_of_each_object(self) -> None:
        objects = [("sql", 90), ("sql", 4), ("sql_optimized", 2), ("sql_test", 3), ("sqltest", 1)]
        rows = [f"{seconds - 0.5} 0.500 src/CMakeFiles/weir_{target}.dir/a.o\n" for target, seconds in objects]
        self.times.write_text("".join(rows))
        self.assertEqual([" ".join(line.split()) for line in report(self.build)[1:]], ["all 7 3", "sql 6 3", "sqltest 1 0"])

    def test_reads_the_rows_of_time_compiler(self) -> None:
        self.assertIn("no compile times", report(self.build)[0])
        output = self.build / "CMakeFiles/weir_base.dir/a.o"
        output.parent.mkdir(parents=True)
        command = [str(Path(__file__).with_name("time-compiler")), "g++", "-x", "c++", "-c", "-", "-o", str(output)]
        environment = os.environ | {"WEIR_COMPILE_TIMES": str(self.times)}
        done = subprocess.run(command, input="#error bad", env=environment, capture_output=True, text=True, check=False)
        self.assertEqual((done.returncode, "#error bad" in done.stderr), (1, True))
        subprocess.run(command, input="", env=environment, text=True, check=True)
        self.assertEqual({line.split()[0] for line in report(self.build)[1:]}, {"all", "base"})
