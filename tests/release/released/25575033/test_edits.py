"""Edits of the views that release 0.4.0 has stored, whose source records are gone."""

import json

from archive import ReleaseCase
from definitions import UNITS, VIEWS, views_text, with_added_column
from support.node import IS_LONG


class Edits(ReleaseCase):
    """Property: a view with any operator continues from its stored state, and then has the results of an uninterrupted run.

    Fails if an edit rebuilds a view, or misreads or drops a state table of the release.
    """

    def edit_and_continue(self, node):
        self.check_stored_results()
        edited = {name: with_added_column(name, *view) for name, view in VIEWS.items()}
        text = UNITS["operators"].replace(views_text(VIEWS), views_text(edited))
        changes = {change["name"]: change for change in node.request("/sql?unit=operators", text)["changes"]}
        self.assertEqual([changes[name] for name in VIEWS if changes[name]["action"] != "continued"], [])
        for results in (self.expected[1], self.expected[2]):
            for name in VIEWS:
                rows = results[f"rows {name}"]
                rows[:] = [json.dumps([*json.loads(row), True], ensure_ascii=False) for row in rows]
        self.check_stored_results()
        self.check_round(2)

    def test_node(self):
        self.edit_and_continue(self.start("node", 1)[0])

    if IS_LONG:

        def test_cluster(self):
            cluster = self.start("cluster", 3)
            cluster.wait_for_replicas()
            self.edit_and_continue(cluster[0])
