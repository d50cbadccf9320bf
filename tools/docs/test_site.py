"""Builds the manual with --strict, and small manuals with the mistakes that must fail the build."""

import re
import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path

from indexes import decision_index, indexes

ROOT = Path(__file__).resolve().parents[2]


class Site(unittest.TestCase):
    def setUp(self) -> None:
        self.work = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.site = self.work / "site"

    def build(self, root: Path) -> subprocess.CompletedProcess[str]:
        command = [str(ROOT / "tools/docs/mkdocs"), "build", "--strict", "--site-dir", str(self.site)]
        return subprocess.run(command, cwd=root, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False)

    def build_sample(self, files: dict[str, str]) -> subprocess.CompletedProcess[str]:
        root = Path(tempfile.mkdtemp(dir=self.work))
        shutil.copytree(ROOT / "tools/docs", root / "tools/docs")
        shutil.copy(ROOT / "mkdocs.yml", root)
        (root / "docs").mkdir()
        defaults = dict.fromkeys(["CHANGELOG.md", "ARCHITECTURE.md", "CONTRIBUTING.md", "docs/a.md"], "# Title\n")
        defaults["README.md"] = "# Weir\n\n## Documentation\n\n| | |\n|--|--|\n| Guides | [a](docs/a.md) |\n"
        for name, text in (defaults | files).items():
            (root / name).write_text(text, encoding="utf-8")
        return self.build(root)

    def test_manual(self) -> None:
        """Fails on a broken link or anchor, a page outside the navigation, or a resource from another host."""
        result = self.build(ROOT)
        self.assertEqual(result.returncode, 0, result.stdout)
        self.assertTrue("weir.flush.on.ack" in (self.site / "search/search_index.json").read_text(encoding="utf-8"))
        home = (self.site / "index.html").read_text(encoding="utf-8")
        self.assertTrue("Quick start" in home and '<a href="decisions/index.html">decision records' in home)
        for page in self.site.rglob("*.html"):
            remote = re.findall(r'<(?:script|link|img)\b[^>]*"(?:https?:)?//[^>]*>', page.read_text(encoding="utf-8"))
            self.assertEqual(remote, [], page.name)

    def test_indexes_are_current(self) -> None:
        """Fails if the README's table or a decision record has changed since the indexes were written."""
        for path, text in indexes(ROOT).items():
            self.assertEqual(path.read_text(encoding="utf-8"), text, f"{path} is stale; run tools/docs/indexes.py")

    def test_amended_decisions(self) -> None:
        """Fails if the index omits an amendment, or takes another link for one."""
        (self.work / "0001-a.md").write_text("# 1. A\n", encoding="utf-8")
        (self.work / "0002-b.md").write_text("# 2. B\n\nThis amends\n[decision 1](0001-a.md).\n", encoding="utf-8")
        (self.work / "0003-c.md").write_text("# 3. C\n\nSee [decision 2](0002-b.md).\n", encoding="utf-8")
        rows = "| 1 | [A](0001-a.md) | amended by [2](0002-b.md) |\n| 2 | [B](0002-b.md) |  |\n| 3 | [C](0003-c.md) |  |\n"
        self.assertIn(rows, decision_index(self.work))

    def test_mistakes(self) -> None:
        """Fails if the build accepts a mistake, or does not name its page."""
        for name, text, problem in [
            ("docs/a.md", "[x](gone.md)", "broken link: gone.md"),
            ("docs/a.md", "[x](../GONE)", "broken link: ../GONE"),
            ("docs/a.md", "[x](#gone)", "broken anchor: #gone"),
            ("docs/a.md", "[x](../CHANGELOG.md#gone)", "broken anchor: ../CHANGELOG.md#gone"),
            ("docs/a.md", "![x](https://example.com/x.png)", "image outside docs/"),
            ("docs/b.md", "# B", "not in the navigation"),
        ]:
            with self.subTest(problem):
                result = self.build_sample({name: text})
                self.assertNotEqual(result.returncode, 0)
                self.assertIn(f"{name}: {problem}", result.stdout)

    def test_rendering(self) -> None:
        """Fails if nested blocks, anchors or links to the repository do not work as on a Git host."""
        text = "# A\n\n## A\n\n[x](#a-1) [y](../LICENSE)\n\n1. step\n   - nested\n\n   | h |\n   |--|\n   | `a\\|b` |\n"
        result = self.build_sample({"docs/a.md": text, "LICENSE": "<terms>"})
        self.assertEqual(result.returncode, 0, result.stdout)
        page = (self.site / "a.html").read_text(encoding="utf-8")
        self.assertRegex(page, r"(?s)<li>nested</li>\s*</ul>\s*<table>.*<code>a\|b</code>.*</table>\s*</li>")
        self.assertIn('href="repository/LICENSE.html"', page)
        self.assertIn("&lt;terms&gt;", (self.site / "repository/LICENSE.html").read_text(encoding="utf-8"))
