"""Checks the sums of compile_times.py, and that it reads what clang writes."""

import os
import subprocess
import tempfile
import unittest
from pathlib import Path

from compile_times import report


class CompileTimesTest(unittest.TestCase):
    def setUp(self) -> None:
        self.build = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.times = self.build / "compile-times.csv"

    def test_sums_the_latest_compilation_of_each_object(self) -> None:
        objects = [("sql", 90), ("sql", 4), ("sql_optimized", 2), ("sql_test", 3), ("sqltest", 1)]
        rows = [f'"clang","src/CMakeFiles/weir_{target}.dir/a.o",{seconds}000000,0,0\n' for target, seconds in objects]
        self.times.write_text("".join(rows) + '"clang","/cache/preprocessed.ii",8000000,0,0\n')
        self.assertEqual([" ".join(line.split()) for line in report(self.build)[1:]], ["all 7 3", "sql 6 3", "sqltest 1 0"])

    def test_reads_the_report_of_clang(self) -> None:
        self.assertIn("no compile times", report(self.build)[0])
        output = self.build / "CMakeFiles/weir_base.dir/a.o"
        output.parent.mkdir(parents=True)
        environment = os.environ | {"CC_PRINT_PROC_STAT": "1", "CC_PRINT_PROC_STAT_FILE": str(self.times)}
        subprocess.run(["clang++-19", "-x", "c++", "-c", os.devnull, "-o", output], env=environment, check=True)
        self.assertEqual({line.split()[0] for line in report(self.build)[1:]}, {"all", "base"})
