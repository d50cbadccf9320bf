"""An embedded Apache Flink that runs SQL scripts. Its libraries come from Maven and are kept in the user's cache."""

import hashlib
import re
import select
import subprocess
import tempfile
from pathlib import Path

from support.downloads import install_once

HERE = Path(__file__).resolve().parent
SCRIPT_SECONDS_MAX = 600


class FlinkError(Exception):
    pass


def installed():
    """Returns the class path."""
    digest = hashlib.sha256((HERE / "pom.xml").read_bytes() + (HERE / "SqlScripts.java").read_bytes()).hexdigest()[:12]

    def install(home):
        goals = ["validate", "dependency:copy-dependencies"]
        subprocess.run(["mvn", "-q", "-B", "-f", HERE / "pom.xml", *goals, f"-DoutputDirectory={home}"], check=True)
        subprocess.run(["javac", "-cp", f"{home}/*", "-d", home, HERE / "SqlScripts.java"], check=True)

    home = install_once(f"flink-{digest}", install)
    return f"{home}:{home}/*"


def statements_of(script):
    """Splits a script at the semicolons that end a line, except inside a statement set. Omits comment lines."""
    text = re.sub(r"(?m)^\s*--.*\n", "", script + "\n")
    pattern = r"\s*(EXECUTE STATEMENT SET.*?\nEND|.+?);[ \t]*\n"
    return [statement for statement in re.findall(pattern, text, re.DOTALL) if statement.strip()]


class Flink:
    def __init__(self, heap="4g"):
        self.work = tempfile.TemporaryDirectory(prefix="weir-flink-", ignore_cleanup_errors=True)
        self.dir = Path(self.work.name)
        opens = [f"--add-opens=java.base/java.{package}=ALL-UNNAMED" for package in ("lang", "net", "nio", "time", "util")]
        command = ["java", f"-Xmx{heap}", f"-Djava.io.tmpdir={self.dir}", *opens, "-cp", installed(), "SqlScripts"]
        with open(self.dir / "log", "w") as log:
            self.process = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=log, text=True)

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.process.kill()
        self.process.communicate()
        self.work.cleanup()

    def request(self, line):
        print(line, file=self.process.stdin, flush=True)
        if not select.select([self.process.stdout], [], [], SCRIPT_SECONDS_MAX)[0]:
            raise FlinkError(f"no response within {SCRIPT_SECONDS_MAX} s")
        if (response := self.process.stdout.readline().strip()) != "ok":
            raise FlinkError(response or (self.dir / "log").read_text()[-2000:])

    def run(self, script):
        (self.dir / "script").write_text("\0".join(statements_of(script)))
        self.request(self.dir / "script")

    def collect_garbage(self):
        self.request("gc")
