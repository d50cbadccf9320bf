"""Runs one test for ctest: measures it, ends the processes that it leaves behind, and stores its result.

usage: supervise.py BUILD_FOLDER NAME LIMIT_SECONDS COMMAND...

A sanitizer's report from any of its processes fails the test. With CI=true, so does a skip.
"""

import contextlib
import ctypes
import os
import re
import signal
import subprocess
import sys
import tempfile
import time
from pathlib import Path

from results import TREE_VARIABLE, Result, Results, Status

SKIP_CODE = 77
SKIP_OUTPUT = re.compile(r"^(OK \(skipped=|\[  SKIPPED \])", re.MULTILINE)  # unittest, GoogleTest
CLEANUP_SECONDS = 60
PR_SET_CHILD_SUBREAPER = 36


def end_descendants() -> None:
    """An orphan becomes a child of this process, and its CPU time counts once it has been waited for."""
    while children := Path(f"/proc/self/task/{os.getpid()}/children").read_text().split():
        for pid in children:
            with contextlib.suppress(PermissionError):
                os.kill(int(pid), signal.SIGKILL)
        os.wait()


def wait_for(test: subprocess.Popen[bytes], limit_seconds: int) -> int | None:
    """The exit code, or None after the limit or an interrupt. The test then has some time to remove its mounts and files."""
    is_stopped = False

    def stop(number: int, _: object) -> None:
        nonlocal is_stopped
        if number != signal.SIGINT:  # the terminal sends this one to the test too
            os.kill(test.pid, signal.SIGKILL if is_stopped else signal.SIGTERM)
        is_stopped = True
        signal.alarm(CLEANUP_SECONDS)

    for number in (signal.SIGALRM, signal.SIGINT, signal.SIGTERM):
        signal.signal(number, stop)
    signal.alarm(limit_seconds)
    while (ended := os.wait())[0] != test.pid:
        pass
    signal.alarm(0)
    return None if is_stopped else os.waitstatus_to_exitcode(ended[1])


def run(command: list[str], limit_seconds: int, log_path: Path) -> Status:
    log_path.write_bytes(b"")
    with tempfile.TemporaryDirectory(prefix="weir-sanitizer-") as folder, log_path.open("a") as log:
        # A node restarts its SQL process after a crash, so a test could pass in spite of a report.
        os.chmod(folder, 0o1777)
        variables = ("ASAN_OPTIONS", "UBSAN_OPTIONS", "TSAN_OPTIONS")
        options = {name: f"{os.environ.get(name, '')}:log_path={folder}/report" for name in variables}
        options["UBSAN_OPTIONS"] += ":print_stacktrace=1"
        test = subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=log, stderr=log, env=os.environ | options)
        code = wait_for(test, limit_seconds)
        end_descendants()
        messages = "".join(path.read_text(errors="replace") for path in Path(folder).iterdir())
        log.write(messages)
        if code is None:
            reason = f"it was interrupted, or did not end within {limit_seconds} s"
        elif re.search(r"(ERROR|WARNING|SUMMARY): \w+Sanitizer|runtime error:", messages):
            reason = "a sanitizer reported an error"
        elif code not in (0, SKIP_CODE):
            reason = f"exit code {code}"
        elif code == 0 and not SKIP_OUTPUT.search(log_path.read_text(errors="replace")):
            return "passed"
        elif os.environ.get("CI") == "true":
            reason = "CI does not allow a skip"
        else:
            return "skipped"
        log.write(f"the test failed: {reason}\n")
        return "failed"


def main() -> int:
    build, name, limit, *command = sys.argv[1:]
    results = Results(Path(build))
    ctypes.CDLL(None).prctl(PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0)
    began = time.monotonic()
    status = run(command, int(limit), results.log_path(name))
    cpu_seconds = os.times().children_user + os.times().children_system
    results.write(name, Result(status, time.monotonic() - began, cpu_seconds, os.environ.get(TREE_VARIABLE, "")))
    print(results.log(name), end="")
    return {"passed": 0, "skipped": SKIP_CODE}.get(status, 1)


if __name__ == "__main__":
    sys.exit(main())
