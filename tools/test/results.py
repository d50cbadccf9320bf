"""The stored result and output of each test of a build."""

import json
from pathlib import Path
from typing import Literal, NamedTuple

Status = Literal["passed", "failed", "skipped", "not run"]
# Identifies the source tree, so that a run can be resumed.
TREE_VARIABLE = "TESTED_TREE"


class Result(NamedTuple):
    status: Status = "not run"
    wall_seconds: float = 0
    cpu_seconds: float = 0
    tree: str = ""


class Results:
    def __init__(self, build: Path) -> None:
        self.folder = build / "test-results"
        self.folder.mkdir(exist_ok=True)

    def log_path(self, name: str) -> Path:
        return self.folder / f"{name}.log"

    def log(self, name: str) -> str:
        return self.log_path(name).read_text(errors="replace") if self.log_path(name).exists() else ""

    def read(self, name: str) -> Result:
        try:
            return Result(**json.loads((self.folder / f"{name}.json").read_text()))
        except FileNotFoundError, json.JSONDecodeError:
            return Result()

    def write(self, name: str, result: Result) -> None:
        (self.folder / f"{name}.json").write_text(json.dumps(result._asdict()))

    def clear(self, name: str) -> None:
        self.write(name, Result())
        self.log_path(name).unlink(missing_ok=True)
