"""The code blocks of docs/tutorial.md, in order. Only the node's ports and directory differ from the page."""

import re
import signal
import time
from pathlib import Path

from test_dashboards import Viewer
from tutorial_page import PageTest

PAGE = (Path(__file__).resolve().parents[3] / "docs/tutorial.md").read_text()


class TutorialTest(PageTest):
    def test_tutorial(self):
        """Property: each step has the result that the page describes. Fails if a block is outdated, or has no check here."""
        self.open_page(PAGE, "fridges.sql")
        self.node = self.new_node()
        self.node.has_relay, self.node.default_overrides = False, ("weir.smtp.url=inbox",)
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
