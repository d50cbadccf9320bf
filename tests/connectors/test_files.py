"""CSV files and JSON arrays, through `weir produce` and POST /topics/NAME."""

import json
import subprocess
import urllib.error
import urllib.request

from support.node import NodeTest
from support.waiting import WAIT_SECONDS

CLEAN = 'id,name,zip,price\n1,"Hat, red",01234,1234.50\n2,Café,99999,\n'
GERMAN = "Preise;;;\r\n;;;\r\nid;name;zip;price\r\n1;Hat, red;01234;1.234,50\r\n\r\n2;Café;99999;\r\n"
VARIANTS = [CLEAN.encode(), CLEAN.encode("utf-8-sig"), GERMAN.encode(), GERMAN.replace(";", "\t").encode("utf-16")]
RECORDS = ['{"id":1,"name":"Hat, red","zip":"01234","price":1234.50}', '{"id":2,"name":"Café","zip":"99999","price":null}']


class Files(NodeTest):
    def setUp(self):
        self.node = self.start_node()
        self.node.create_topic("t")

    def file(self, name, content):
        path = self.node.work / name
        path.write_bytes(content)
        return path

    def produce(self, *words, stdin=b""):
        """Returns whether the command succeeded, and its standard error."""
        command = [self.node.weir, "produce", "t", *words, "-b", self.node.bootstrap]
        done = subprocess.run(command, input=stdin, capture_output=True, env=self.node.environment, timeout=WAIT_SECONDS)
        return done.returncode == 0, done.stderr.decode()

    def post(self, body, query="", content_type="text/csv", topic="t"):
        request = urllib.request.Request(f"{self.node.url}/topics/{topic}{query}", body, {"Content-Type": content_type})
        try:
            with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request, timeout=WAIT_SECONDS) as response:
                return response.status, json.load(response)
        except urllib.error.HTTPError as error:
            return error.code, json.load(error)

    def stored(self):
        return self.node.command("consume", "t").splitlines()

    def assert_fails(self, result, *parts):
        self.assertFalse(result[0], result[1])
        for part in parts:
            self.assertIn(part, result[1])

    def test_csv_variants(self):
        """Property: files, pipes and POST store the same records for each variant. Fails if one of them reads CSV differently."""
        succeeded, messages = self.produce("--input", "csv", *(self.file(f"{i}.csv", one) for i, one in enumerate(VARIANTS)))
        self.assertTrue(succeeded, messages)
        self.assertIn("2.csv, line 1: skipped, because the header is on line 3", messages)
        for variant in VARIANTS:
            self.assertTrue(self.produce("--input", "csv", stdin=variant)[0])
            status, response = self.post(variant, "?key=id")
            self.assertEqual((status, response["stored"]), (200, 2))
        self.assertIn("line 1: skipped, because the header is on line 3", response["warnings"])
        self.assertEqual(self.stored(), RECORDS * len(VARIANTS) * 3)

    def test_another_encoding_must_be_named(self):
        """Fails if an encoding is guessed, or a part of the file is stored before the error."""
        windows = GERMAN.encode("cp1252")
        self.assert_fails(
            self.produce("--input", "csv", stdin=windows), "line 6", "--encoding windows-1252", "nothing was stored"
        )
        self.assertRegex(self.post(windows)[1]["error"], "^line 6: .*encoding=windows-1252; no records were stored")
        self.assertTrue(self.produce("--input", "csv", "--encoding", "windows-1252", stdin=windows)[0])
        self.assertEqual(self.post(windows, content_type="text/csv; charset=windows-1252")[0], 200)
        self.assertEqual(self.stored(), RECORDS * 2)

    def test_day_first_dates(self):
        """Property: a date is read in the order that its column shows or an option gives. Fails if an order is guessed."""
        shown, ambiguous = b"n;day\n1;04.03.2025 9:30\n2;25.03.2025\n3;\n", b"n;day\n4;5/3/25\n"
        self.assertIn("stored as YYYY-MM-DD", self.post(shown)[1]["warnings"][0])
        self.assertTrue(self.produce("--input", "csv", stdin=shown)[0])
        self.assertNotIn("warnings", self.post(ambiguous, "?date-order=dmy")[1])
        self.assert_fails(self.produce("--input", "csv", "--date-order", "mdy", stdin=shown), "line 3", "nothing was stored")
        self.node.sql("CREATE SOURCE s (n int, day timestamp) WITH (topic = 't')")
        self.assertEqual(
            self.node.query("SELECT day, count(*) FROM s WHERE n <> 3 GROUP BY day ORDER BY day"),
            ["2025-03-04 09:30:00|2", "2025-03-05 00:00:00|1", "2025-03-25 00:00:00|2"],
        )
        self.assertIn("specify date-order=dmy or", self.post(ambiguous)[1]["warnings"][0])
        self.assertIn("on line 3 has the month first", self.post(b"n;day\n1;13/1/2025\n2;1/13/2025\n")[1]["warnings"][0])
        self.post(b"firmware,paid\n1.2.10,26.03.2025\n10.11.12,never\n", "?date-order=dmy")
        self.assertEqual(self.stored()[-2], '{"firmware":"1.2.10","paid":"2025-03-26"}')
        # The readers of a topic that has such dates expect them as they were written.
        self.assertIn("like those in the topic", self.post(shown)[1]["warnings"][0])
        self.assertIn("like those in the topic", self.produce("--input", "csv", stdin=shown)[1])
        self.assertEqual(self.stored().count('{"n":2,"day":"25.03.2025"}'), 2)

    def test_date_order_of_records(self):
        """Property: CSV records are read and written in the order of the option. Fails if a date in the other order is read."""
        self.produce(stdin=b"1,04.03.2025\n2,25.03.2025\n3,03.25.2025\n")
        self.node.sql("CREATE TABLE s (n int, day date) WITH (topic = 't', format = 'csv', date_order = 'dmy')")
        self.node.sql("INSERT INTO s VALUES (4, '2025-01-02')")
        self.assertEqual(self.node.query("SELECT day FROM s ORDER BY n"), ["2025-03-04", "2025-03-25", "2025-01-02"])
        self.assertIn("4,02/01/2025", self.stored())

    def test_wrapped_records(self):
        """Property: each element of a document's array is a record, on request. Fails if a plain POST splits it too."""
        document = b'{"type":"FeatureCollection","features":[{"id":1},{"id":2}]}'
        self.assertEqual(self.post(document, content_type="application/geo+json")[0], 200)
        self.assertEqual(self.post(document, "?records=auto", "application/json")[0], 200)
        self.assertTrue(self.produce("--records", "auto", self.file("a.json", document.decode().encode("utf-16")))[0])
        self.assert_fails(self.produce("--records", "features", stdin=document[:-1]), "nothing was stored")
        self.assertEqual(self.post(document, content_type="application/json")[0], 200)
        self.assertEqual(self.stored(), ['{"id":1}', '{"id":2}'] * 3 + [document.decode()])

    def test_failed_upload_creates_no_topic(self):
        """Fails if the topic is created before there is a record that it would accept."""
        large = json.dumps({"features": [{"name": "x" * 1000}] * 2000}).encode()
        self.assertEqual(self.post(b"a,b\n1,2\n1,2,3\n", topic="fresh")[0], 400)
        for body, status in ((b"", 400), (b'{"a":', 400), (large, 413)):
            self.assertEqual(self.post(body, "", "application/json", "fresh")[0], status)
        self.assertNotIn("fresh", self.node.command("topic", "list"))
        self.assertEqual(self.post(large, "?records=features", "application/json", "fresh")[1]["stored"], 2000)

    def test_bad_csv_stores_nothing(self):
        """Property: an error names its line and option, and nothing is stored. Fails if rows are sent before validation."""
        ambiguous = b"name;amount\na;5\nb;1.234\n"
        files = [self.file("good.csv", VARIANTS[0]), self.file("bad.csv", ambiguous)]
        self.assert_fails(self.produce("--input", "csv", *files), "line 3 of", "bad.csv", "--decimal comma", "nothing was stored")
        long = b"a,b\n" + (b"1," + b"x" * 300 + b"\n") * 1000 + b"1,2,3\n"
        self.assert_fails(self.produce("--input", "csv", stdin=long), "line 1002 of standard input", "nothing was stored")
        self.assert_fails(self.produce("--decimal", "comma"), "require --input csv")
        status, response = self.post(ambiguous)
        self.assertEqual(status, 400)
        self.assertRegex(response["error"], "^line 3: .*decimal=comma; no records were stored")
        self.assertEqual(self.post(ambiguous, content_type="text/csv; charset=shift_jis")[0], 400)
        self.assertEqual(self.post(b"")[0], 400)
        self.assertEqual(self.stored(), [])
        self.assertEqual(self.post(ambiguous, "?decimal=comma")[0], 200)
        self.assertTrue(self.produce("--input", "csv", "--decimal", "point", files[1])[0])
        self.assertEqual([json.loads(line)["amount"] for line in self.stored()], [5, 1234, 5, 1.234])

    def test_json_array(self):
        """Property: each element is a record, and a failure says what was stored. Fails if half of a broken array is loaded."""
        array = json.dumps([{"a": 'x " y'}, [1, 2]], indent=2)
        self.assert_fails(self.produce("--input", "json", self.file("cut.json", array[:-1].encode())), "nothing was stored")
        self.assert_fails(self.produce("--input", "json", stdin=b"[1,\n2,\nx]"), "line 3 of standard input", "nothing was stored")
        files = [self.file("array.json", array.encode("utf-16")), self.file("lines.json", b'{"value":"v"}\n')]
        self.assertTrue(self.produce("--input", "json", *files)[0])
        result = self.produce("--input", "json", stdin=json.dumps([7, "x" * 1_100_000]).encode())
        self.assert_fails(result, "element 2 on line 1", "1 record before it was stored")
        self.assertNotIn("tail", result[1])
        self.assertEqual(self.stored(), ['{"a":"x \\" y"}', "[1,2]", "v", "7"])

    def test_hint(self):
        """Property: without --input, lines are stored, and only CSV and arrays get a hint. Fails if a log gets one."""
        self.assertIn("use --input csv", self.produce(stdin=VARIANTS[0])[1])
        self.assertEqual(self.stored(), CLEAN.splitlines())
        self.assertIn("use --input json", self.produce(stdin=b'[\n{"a":1}\n]\n')[1])
        self.assertNotIn("--input", self.produce("--input", "lines", stdin=VARIANTS[0])[1])
        for lines in (b'{"a":1,"b":2}\n{"a":3,"b":4}\n', b"[info] a, b\n[info] c, d\n", b"2026-01-01 10:00:00,123 up\n" * 3):
            self.assertNotIn("--input", self.produce(stdin=lines)[1])
