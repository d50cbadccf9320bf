"""The code blocks of docs/tutorial.md, in order. Only the node's ports and directory differ from the page."""

import re
import signal
import subprocess
import time
from pathlib import Path

from support.node import NodeTest
from support.waiting import WAIT_SECONDS
from test_dashboards import Viewer

PAGE = (Path(__file__).resolve().parents[2] / "docs/tutorial.md").read_text()
# Directs the page's commands to the node of the test.
PRELUDE = """
weir() {
  if [[ $2 == -c ]]; then "$program" "$@" --server "$server"; else "$program" "$@" --url "$url"; fi
}
curl() { command curl --silent --show-error --fail --noproxy '*' "$url/${1#localhost:8080/}" "${@:2}"; }
"""


class TutorialTest(NodeTest):
    def next_block(self, language):
        found, text = self.blocks.pop(0)
        self.assertEqual(found, language, text)
        return text

    def shell(self, script):
        node = self.node
        variables = node.environment | {"program": node.weir, "url": node.url, "server": f"127.0.0.1:{node.port + 3}"}
        command = ["bash", "-ec", PRELUDE + script]
        done = subprocess.run(
            command, input="", capture_output=True, text=True, cwd=node.work, env=variables, timeout=WAIT_SECONDS
        )
        self.assertEqual(done.returncode, 0, script + done.stderr)
        return done.stdout + done.stderr

    def run_once(self, pattern):
        self.assertRegex(self.shell(self.next_block("sh")), pattern)

    def run_until(self, *patterns):
        """Repeats a block that only reads."""
        script = self.next_block("sh")

        def matches():
            output = self.shell(script)
            return all(re.search(pattern, output) for pattern in patterns) or output

        self.eventually(matches, True, what=f"the output {patterns}")

    def append_to_file(self):
        with (self.node.work / "fridges.sql").open("a") as file:
            file.write(self.next_block("sql"))

    def test_tutorial(self):
        """Property: each step has the result that the page describes. Fails if a block is outdated, or has no check here."""
        self.blocks = re.findall(r"^```(\w*)\n(.*?)^```$", PAGE, re.MULTILINE | re.DOTALL)
        self.assertRegex(self.next_block("sh"), r"^weir serve --data-dir \S+$")
        self.node = self.new_node()
        self.node.has_relay, self.node.default_overrides = False, ()
        self.node.start()
        self.run_once('"stored":2')
        first_second = int(time.time())
        self.run_until(r"fridge-1\t4", r"fridge-2\t5\.5")

        self.append_to_file()
        self.run_once("CREATE ALERT")
        self.run_until(
            r"fridge-1\t.*\t4\t1", r"fridge-2\t.*\t5\.5\t1", r'"rows":\[\s*\{"sensor":"fridge-1","celsius":4\b[^}]*\}\]'
        )

        self.append_to_file()
        self.run_once(r"(?s)latest is unchanged.*CREATE DASHBOARD")
        dashboard = re.search(r"localhost:8080/dashboards/(\w+)", PAGE)[1]
        viewer = Viewer(self, self.node, dashboard)
        viewer.shows("0", [["5.5"]])
        viewer.until(lambda: sorted(row[1:] for row in viewer.result("2")["rows"]) == [["fridge-1", "4"], ["fridge-2", "5.5"]])

        # The readings have whole seconds, and the next must be the latest.
        self.eventually(lambda: time.time() > first_second + 1)
        self.run_once('"stored":1')
        viewer.shows("0", [["11.5"]])
        self.run_until(r"too_warm", r"\bsent\b")

        self.run_once('"stored":1')
        self.run_until(r"fridge-1\t4\t", r"skipped 1 record.*n/a.*offset")

        for how in (signal.SIGINT, signal.SIGKILL):
            self.node.restart(how)
            self.assertEqual(
                self.node.query("REFRESH MATERIALIZED VIEW per_minute", "SELECT sum(readings) FROM per_minute"), ["3"]
            )
            Viewer(self, self.node, dashboard).shows("1", [["fridge-1", "4"], ["fridge-2", "11.5"]])
        firings = self.node.request("/api/firings")["firings"]
        self.assertEqual([firing["subject"] for firing in firings], ["fridge-2 is at 11.5 degrees"])
        self.assertEqual(self.blocks, [])
