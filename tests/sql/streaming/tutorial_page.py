"""Runs the code blocks of a tutorial in order. Only the node's ports and directory differ from the page."""

import re
import subprocess

from support.node import NodeTest
from support.waiting import WAIT_SECONDS

# Directs the page's commands to the node of the test.
PRELUDE = """
weir() {
  if [[ $1 == topic ]]; then "$program" "$@" --bootstrap-server "$bootstrap"; return; fi
  if [[ $2 == -c ]]; then "$program" "$@" --server "$server"; else "$program" "$@" --url "$url"; fi
}
curl() { command curl --silent --show-error --fail --noproxy '*' "$url/${1#localhost:8080/}" "${@:2}"; }
"""


class PageTest(NodeTest):
    def open_page(self, page, sql_file):
        self.sql_file = sql_file
        self.blocks = re.findall(r"^```(\w*)\n(.*?)^```$", page, re.MULTILINE | re.DOTALL)
        self.assertRegex(self.next_block("sh"), r"^weir serve --data-dir \S+ --override weir.smtp.url=inbox$")

    def next_block(self, language):
        found, text = self.blocks.pop(0)
        self.assertEqual(found, language, text)
        return text

    def shell(self, script):
        node = self.node
        variables = node.environment | {"program": node.weir, "url": node.url, "server": f"127.0.0.1:{node.port + 3}"}
        variables["bootstrap"] = node.bootstrap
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
        with (self.node.work / self.sql_file).open("a") as file:
            file.write(self.next_block("sql"))
