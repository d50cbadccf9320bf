"""Control characters in records are escaped on a terminal and unchanged in a pipe: record_text.py WEIR."""

import json
import re

from with_node import CommandTest, main

WORD = "mark\x1b]0;title\x07\x9b2J\x7f\rend"
CONTROL = re.compile(r"[\x00-\x08\x0b\x0c\x0e-\x1f\x7f-\x9f]|\r(?!\n)")


class RecordText(CommandTest):
    def setUp(self):
        super().setUp()
        self.node.produce("words", [{"key": WORD, "value": {"word": WORD}, "headers": {WORD: WORD}}])
        self.node.produce("plain", [{"value": WORD}])

    def assert_escaped(self, text):
        self.assertIn("mark", text)
        self.assertNotRegex(text, CONTROL)

    def shown(self, *words):
        screen = self.on_terminal(*words)
        screen.ends()
        with self.subTest(words):
            self.assert_escaped(screen.seen)
        return screen.seen

    def test_records(self):
        broker = ["--bootstrap-server", f"127.0.0.1:{self.node.port}"]
        for form in ("plain", "raw", "keyvalue", "%v{json}"):
            self.shown("consume", "plain", "--format", form, *broker)
        self.shown("consume", "words", "--format", "%k %h", *broker)
        self.shown("consume", "plain", "--group", "readers", "--max", "1", *broker)
        self.assertEqual(json.loads(self.shown("consume", "plain", "--json", *broker))["value"], WORD)
        for options in ([], ["--json"]):
            self.shown("log", "dump", "--records", *options, self.folder / "data/log/words-0")
        self.assertEqual(self.node.command("consume", "plain", "--format", "raw"), WORD.replace("\r", "\n"))

    def test_rows_and_errors(self):
        server = ["--server", f"127.0.0.1:{self.node.port + 3}"]
        for form in ("table", "expanded", "tabs", "csv", "json"):
            self.shown("sql", "--format", form, "-c", "SELECT word FROM topics.words", *server)
        self.shown("sql", "-c", "SELECT word::int FROM topics.words", *server)
        self.shown("sql", "load", "-e", "SELECT word::int FROM topics.words", "--url", self.node.url)
        self.node.sql(f"CREATE VIEW quoted AS SELECT * FROM (VALUES ('{WORD}')) AS v(word)")
        self.shown("sql", "load", "-e", "SHOW CREATE quoted", "--url", self.node.url)

    def test_firings(self):
        self.node.sql("CREATE SOURCE words (word text) WITH (topic = 'words'); CREATE ALERT seen AS SELECT word FROM words")
        self.eventually(lambda: len(self.node.firings("seen")), 1)
        firing = json.loads(self.node.firings("seen")[0])[0]
        for words in (["list"], ["list", "--json"], ["show", firing], ["show", firing, "--json"]):
            self.shown("alert", *words, "--url", self.node.url)


if __name__ == "__main__":
    main()
