"""The sessions in docs/late-records.md, docs/consistency.md and docs/changing-pipelines.md, executed on a real node."""

import re
import shlex
import subprocess
from pathlib import Path

from support.node import NodeTest

DOCS = Path(__file__).resolve().parents[3] / "docs"
# A block of SQL, or a command with its continuation lines and its output.
STEP = re.compile(
    r"^```sql\n((?s:.*?))```$|^    (\$|weir=>) (.*(?:\n    weir-> .*)*)((?:\n    (?!\$ |weir=> ).*)*)", re.MULTILINE
)


def words_of(output):
    """Without the timestamps of records, and without the line breaks that a page adds to a long warning."""
    return re.sub(r"\b\d{13}\b", "TIME", output).split()


class ManualSessionsTest(NodeTest):
    def test_late_records(self):
        """Fails if a command of the page is rejected, or if a query does not print what the page shows."""
        self.run_session((DOCS / "late-records.md").read_text())

    def test_consistency(self):
        """The same for the sections that need no PostgreSQL server."""
        self.run_session((DOCS / "consistency.md").read_text().partition("\n## Database transactions\n")[0])

    def test_changing_pipelines(self):
        """The same for the edits of a view whose records were deleted."""
        self.run_session((DOCS / "changing-pipelines.md").read_text())

    def run_session(self, page):
        self.node = self.start_node()
        steps = STEP.findall(page)
        self.assertGreater(len(steps), 10)
        for block, prompt, command, output in steps:
            if prompt == "$":
                self.run_command(shlex.split(command))
            elif command.startswith("SELECT"):
                self.eventually(lambda query=command: words_of(self.shell_output(query)), words_of(output))
            else:
                self.node.query(block or command.replace("weir-> ", ""))

    def run_command(self, words):
        """Either `weir ...` or `echo RECORD | weir ...`."""
        record = words[1] if words[0] == "echo" else ""
        command = [self.node.weir, *words[words.index("weir") + 1 :], "--bootstrap-server", self.node.bootstrap]
        subprocess.run(command, input=record, text=True, check=True, capture_output=True, env=self.node.environment)

    def shell_output(self, query):
        command = [self.node.weir, "sql", "--server", f"127.0.0.1:{self.node.port + 3}", "--format", "table", "-c", query]
        done = subprocess.run(command, text=True, check=False, capture_output=True, env=self.node.environment)
        return done.stderr + done.stdout
