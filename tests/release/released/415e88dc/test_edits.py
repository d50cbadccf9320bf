"""Edits of the views that release 0.5.0 has stored, whose source records are gone."""

import json

from archive import ReleaseCase
from definitions import UNITS, VIEWS, release_4, views_text


class Edits(ReleaseCase):
    def test_views_continue(self):
        """Property: a view with any operator continues from its stored state, and then has the results of an uninterrupted run.

        Fails if an edit rebuilds a view, or misreads or drops a state table of the release.
        """
        node = self.open("node").start()[0]
        self.check_stored_results()
        edited = {name: release_4.with_added_column(name, *view) for name, view in VIEWS.items()}
        text = UNITS["operators"].replace(views_text(VIEWS), views_text(edited))
        changes = {change["name"]: change for change in node.request("/sql?unit=operators", text)["changes"]}
        self.assertEqual([changes[name] for name in VIEWS if changes[name]["action"] != "continued"], [])
        for name in VIEWS:
            rows = self.expected[2][f"rows {name}"]
            rows[:] = [json.dumps([*json.loads(row), True], ensure_ascii=False) for row in rows]
        self.check_round(2)
