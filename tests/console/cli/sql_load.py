"""`weir sql load` warns before it drops objects or loses data: sql_load.py WEIR."""

import json

from with_node import CommandTest, main


def views(topic, *names, total="sum(n)"):
    source = f"CREATE SOURCE {topic} (n int) WITH (topic = '{topic}');\n"
    return source + "".join(f"CREATE MATERIALIZED VIEW {name} AS SELECT {total} AS total FROM {topic};\n" for name in names)


class SqlLoad(CommandTest):
    def file(self, name, text):
        path = self.folder / name
        path.parent.mkdir(exist_ok=True)
        path.write_text(text)
        return path

    def load(self, name, text, *options):
        done = self.node.run("sql", "load", self.file(name, text), *options)
        return done.stderr + done.stdout

    def units(self):
        return {name: entry["unit"] for name, entry in self.node.objects().items() if entry["kind"] != "source"}

    def load_and_lose_records(self):
        """`total` is 10, and the topic has records for 4. Returns a version of the file that rebuilds it."""
        self.node.produce("shop", [{"value": {"n": 1}}] * 10)
        self.load("shop.sql", views("shop", "total"))
        self.eventually(lambda: self.node.rows("total"), ["[10]"])
        self.node.command("topic", "delete-records", "shop", "--before", "6")
        return self.file("shop.sql", views("shop", "total", total="sum(n * n)"))

    def test_files_of_one_name_are_separate_units(self):
        self.load("shop/views.sql", views("shop", "sales"))
        self.assertNotIn("dropping", self.load("billing/views.sql", views("billing", "bills")))
        self.assertEqual(self.units(), {"sales": "views.sql", "bills": "billing/views.sql"})
        # Each file still replaces its own unit: by another spelling of its path, and after it has moved.
        self.assertRegex(self.load("shop/../billing/views.sql", views("other", "debts")), 'dropping .*view "bills"')
        self.assertRegex(self.load("moved/views.sql", views("shop", "orders")), 'from the state of "sales"')
        self.assertEqual(self.units(), {"orders": "views.sql", "debts": "billing/views.sql"})

    def test_a_named_unit_is_replaced_and_drops_are_listed(self):
        self.load("shop.sql", views("shop", "sales"))
        output = self.load("empty.sql", "-- nothing\n", "--unit", "shop.sql")
        self.assertRegex(output, '^warning: dropping source "shop", materialized view "sales"')
        self.assertEqual(self.node.objects(), {})

    def test_a_dry_run_lists_the_changes_and_makes_none(self):
        self.load_and_lose_records()
        before = {name: entry["sql"] for name, entry in self.node.objects().items()}
        output = self.load("shop.sql", views("shop", "total", "more", total="max(n)") + "CREATE TABLE t (n int);", "--dry-run")
        self.assertIn('materialized view total would be rebuilt with loss: topic "shop" lacks offsets 0 to', output)
        self.assertIn("materialized view more would be created", output)
        self.assertIn("materialized view total would be dropped\n", self.load("shop.sql", views("shop"), "--dry-run"))
        self.assertEqual({name: entry["sql"] for name, entry in self.node.objects().items()}, before)
        self.assertNotIn("t", [json.loads(line)["topic"] for line in self.node.command("topic", "list", "--json").splitlines()])
        self.assertEqual(self.node.rows("total"), ["[10]"])

    def test_a_misspelled_dry_run_executes_nothing(self):
        with self.assertRaisesRegex(Exception, "dry_run must be true or false"):
            self.node.request("/sql?dry_run=1", views("shop"))
        self.assertEqual(self.node.objects(), {})

    def test_a_terminal_is_asked_before_records_are_lost(self):
        changed = self.load_and_lose_records()
        for answer, status, rows in (("n", 1, ["[10]"]), ("y", 0, ["[4]"])):
            screen = self.on_terminal("sql", "load", changed, "--url", self.node.url)
            self.assertIn("total", screen.awaits("[y/N]"))
            screen.types(answer + "\n")
            self.assertEqual(screen.ends(), status, screen.seen)
            self.eventually(lambda: self.node.rows("total"), rows)
        # There is no prompt for a query, or if no records are lost.
        for words in ([changed], ["-e", "SELECT 1"]):
            self.assertEqual(self.on_terminal("sql", "load", *words, "--url", self.node.url).ends(), 0)

    def test_yes_warns_and_does_not_ask(self):
        screen = self.on_terminal("sql", "load", self.load_and_lose_records(), "--yes", "--url", self.node.url)
        self.assertEqual(screen.ends(), 0, screen.seen)
        self.assertRegex(screen.seen, "warning: .*total")
        self.eventually(lambda: self.node.rows("total"), ["[4]"])

    def test_a_script_gets_a_warning_and_no_prompt(self):
        done = self.node.run("sql", "load", self.load_and_lose_records())
        self.assertRegex(done.stderr, '^warning: materialized view "total" is rebuilt with loss')
        self.assertEqual(done.stdout, "source shop is unchanged\nCREATE MATERIALIZED VIEW\n")

    def test_strict_mode_rejects_loss_and_implied_drops(self):
        with self.assertRaisesRegex(Exception, '"total" would be rebuilt with loss'):
            self.node.run("sql", "load", self.load_and_lose_records(), "--strict")
        with self.assertRaisesRegex(Exception, '"total" would be dropped'):
            self.load("shop.sql", views("shop"), "--strict")
        self.assertIn('continues from the state of "total"', self.load("shop.sql", views("shop", "renamed"), "--strict"))
        self.assertEqual(self.node.rows("renamed"), ["[10]"])

    def test_unchanged_objects_are_reported_as_unchanged(self):
        """Property: only a new or changed object prints its tag. Fails if a line is attributed to another statement."""
        self.assertEqual(self.load("shop.sql", views("shop", "total")), "CREATE SOURCE\nCREATE MATERIALIZED VIEW\n")
        self.assertEqual(
            self.load("shop.sql", views("shop", "more", "total")),
            "source shop is unchanged\nCREATE MATERIALIZED VIEW\nmaterialized view total is unchanged\n",
        )


if __name__ == "__main__":
    main()
