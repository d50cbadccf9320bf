"""`weir sql test`, as a user runs it."""

import re
import select
import signal
import socket
import subprocess
import tempfile
import unittest
from pathlib import Path

from support.mail import MailServer
from support.node import private_environment
from support.server import weir_program

ROOT = Path(__file__).resolve().parents[3]
SHOP = """
CREATE SOURCE orders (id int, total numeric(6,2), mail text, at timestamptz, WATERMARK FOR at AS at - INTERVAL '1 minute')
  WITH (topic = 'orders');
CREATE MATERIALIZED VIEW shares AS SELECT id, total, 100 / id AS share FROM orders;
CREATE MATERIALIZED VIEW hours AS
  SELECT window_start, count(*) FROM TUMBLE(orders, at, INTERVAL '1 hour') GROUP BY 1 EMIT ON WINDOW CLOSE;
CREATE ALERT large AS SELECT id, mail FROM orders WHERE total > 100 NOTIFY email(to => '{{mail}}');
CREATE ALERT delayed AS SELECT id FROM orders WHERE total > 100 DELAY '1 hour';
CREATE SOURCE unread (id int) WITH (topic = 'unread');
CREATE SOURCE checked (id int) WITH (topic = 'checked', on_error = 'stop');
CREATE MATERIALIZED VIEW checks AS SELECT id FROM checked;
"""
ORDER = "{id: 1, total: 200, mail: a@shop.example, at: 2026-03-02 10:00}"


def case(name, given, expect):
    return f"  - name: {name}\n    given: {{{given}}}\n    expect: {{{expect}}}\n"


class SqlTest(unittest.TestCase):
    def setUp(self):
        self.work = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.environment = private_environment(self.work) | {"TMPDIR": str(self.work)}

    def write(self, tests, sql=SHOP):
        (self.work / "shop.sql").write_text(sql)
        (self.work / "shop.test.yaml").write_text(tests)

    def start(self, *arguments):
        command = [Path(weir_program()).resolve(), "sql", "test", *(arguments or ["shop.sql"])]
        pipes = {"stdout": subprocess.PIPE, "stderr": subprocess.STDOUT}
        process = self.enterContext(subprocess.Popen(command, cwd=self.work, env=self.environment, text=True, **pipes))
        self.addCleanup(process.kill)
        return process

    def run_tests(self, exit_code, *arguments):
        process = self.start(*arguments)
        output = process.communicate()[0]
        self.assertEqual(process.returncode, exit_code, output)
        return output

    def assert_no_new_files(self):
        self.assertEqual(sorted(path.name for path in self.work.iterdir()), ["shop.sql", "shop.test.yaml"])

    def test_recipes(self):
        """Property: each recipe has tests, which pass. Fails if a recipe or the engine changes its results."""
        self.run_tests(0, *(ROOT / "demo/recipes").glob("*.sql"))

    def test_cases(self):
        """Property: times, types and records behave as documented. Fails also if a test of the directory is not run."""
        cases = Path(__file__).resolve().parent / "cases"
        count = sum(path.read_text().count("- name:") for path in cases.glob("*.yaml"))
        self.environment["TZ"] = "Asia/Tokyo"
        self.assertIn(f"\n{count} passed, 0 failed\n", self.run_tests(0, cases))

    def test_manual(self):
        """Property: the manual's example passes, also as Windows saves it, and fails with the output that is shown."""
        sql, tests, output = re.findall(r"```\w+\n(.*?)```", (ROOT / "docs/sql-tests.md").read_text(), re.DOTALL)[:3]
        self.write(*("\ufeff" + text.replace("\n", "\r\n") for text in (tests, sql)))
        self.run_tests(0)
        self.write(tests, sql.replace("sum(", "max("))
        self.assertEqual(self.run_tests(1), output)

    def test_wrong_expectations(self):
        """Property: each difference and each lost row fails its test. Fails if one passes, or gives another reason."""
        one, none = f"orders: [{ORDER}]", "rows: {checks: []}"
        cases = [
            (one, "rows: {shares: [{total: 200.001}]}", "- {total: 200.001}\n      + {total: 200.00}"),
            (one, "rows: {shares: [{total: null}]}", "- {total: null}"),
            (one, "rows: {shares: []}", "+ {id: 1, total: 200.00, share: 100}"),
            (one, "rows: {shares: [{id: 1}, {id: 1}]}", "1 missing (-), 0 unexpected (+), 1 matching"),
            (one, "firings: {large: []}", '_state: "sent"'),
            (one, "firings: {large: [{_kind: resolution}]}", '+ {_kind: "firing"'),
            (one, "firings: {delayed: []}", '_state: "waiting"'),
            (one, "messages: {delayed: []}", "is still waiting"),
            (one, "messages: {large: [{to: b@shop.example}]}", '+ {to: "a@shop.example"}'),
            (one, "late_rows: {hours: 1}", "late_rows of hours: expected 1, found 0"),
            (one.replace("id: 1", "id: 0"), none, "failed_rows of shares: expected 0, found 1"),
            (one.replace("id: 1", "id: x"), none, "skipped_records of shares: expected 0, found 1"),
            (one.replace("a@shop.example", "nobody"), none, "failed_firings of large: expected 0, found 1"),
            (f"orders: [{ORDER}, {{at: 2026-03-02 07:00}}]", none, "late_rows of hours: expected 0, found 1"),
            ("orders: [{total: 200}]", "firings: {large: []}", "does not process its input"),
            ("unread: [{id: x}]", "rows: {unread: []}", "skipped 1 record"),
            ("checked: [{id: x}]", "rows: {shares: []}", "has stopped"),
            (one, "columns: {checks: id bigint}", "- id bigint\n      + id integer"),
            (one, "columns: {large: id int}", "+ id integer, mail text"),
            (one, "columns: {shares: 'id int, total numeric(6,1), share int'}", "total numeric(6,2)"),
        ]
        self.write("tests:\n" + "".join(case(number, given, expect) for number, (given, expect, _) in enumerate(cases)))
        output = self.run_tests(1)
        self.assertIn(f"\n0 passed, {len(cases)} failed\n", output)
        for (_, _, reason), report in zip(cases, output.split("  FAIL  ")[1:], strict=True):
            self.assertIn(reason, report)
        self.assertIn("\n0 passed, 1 failed\n", self.run_tests(1, "--run", "12", "shop.sql"))
        self.assertIn("no test has", self.run_tests(2, "shop.sql", "--run", "absent"))

    def test_open_window(self):
        """Property: an alert whose window never closed has a warning. Fails if "no firing" passes without one."""
        sql = SHOP + "CREATE ALERT hourly AS SELECT window_start FROM TUMBLE(orders, at, 'hour') GROUP BY 1 EMIT ON WINDOW CLOSE"
        self.write("tests:\n" + case("a", f"orders: [{ORDER}]", "firings: {hourly: []}"), sql)
        self.assertIn("hourly may yet fire", self.run_tests(0))

    def test_held_rows(self):
        """Property: "no rows" has a warning only while a window is open. Fails if it is absent, or remains afterwards."""
        queries = {
            "slices": "count(*) FROM TUMBLE(orders, at, INTERVAL '1 second') GROUP BY window_start",
            "sessions": "count(*) FROM SESSION(orders, at, INTERVAL '1 second') GROUP BY window_start, window_end",
            "held": "count(*) OVER (PARTITION BY window_end) FROM TUMBLE(orders, at, INTERVAL '1 second')",
        }
        sql = SHOP
        for name, query in queries.items():
            sql += f"CREATE MATERIALIZED VIEW {name} AS SELECT {query} EMIT ON WINDOW CLOSE;"
            sql += f"CREATE SINK {name}_out AS SELECT * FROM {name} WHERE count > 1;"
        test = "tests:\n" + case("a", f"orders: [{ORDER}]", "rows: {slices_out: [], sessions_out: [], held_out: []}")
        self.write(test, sql)
        self.assertEqual(re.findall(r"a window of (\w+) is still open", self.run_tests(0)), list(queries))
        self.write(test.replace("    expect", "    advance: 4 minutes\n    expect"), sql)
        self.assertNotIn("still open", self.run_tests(0))

    def test_inexact_values(self):
        """Property: a value matches only if its cast loses nothing. Fails if a wrong one passes, or a right one does not."""
        cases = [
            ("date", "2026-03-02", "2026-03-02 10:00"),
            ("time", "10:00", "2026-03-02 10:00"),
            ("time", "10:00", "10:00+05"),
            ("timestamp", "2026-03-02T10:00:00Z", "2026-03-02 10:00+05"),
            ("timestamptz", "2026-03-02 10:00:00.000001000", "2026-03-02 10:00:00.0000011"),
            ("real", "12345679", "12345678.91"),
            ("real", "0.1", "0.100000001"),
            ("float8", "9007199254740992", "9007199254740993"),
            ("float8", "1767225600001", "1767225600002"),
            ("float8", "123456789012.34", "123456789012.01"),
            ("int", "1234", '"1234"'),
            ("int", "1234", "01234"),
            ("bool", "True", "1"),
            ("interval", "1 month", "30 days"),
            ("interval[]", "[1 day]", "[24 hours]"),
            ("date[]", "[2026-03-02, null]", "[2026-03-02 10:00, null]"),
            ("date[]", "'{2026-03-02}'", "'{2026-03-02 10:00}'"),
        ]
        sql = "".join(f"CREATE TABLE t{i} (x {kind});" for i, (kind, _, _) in enumerate(cases))
        right, wrong = (", ".join(f"t{i}: [{{x: {row[side]}}}]" for i, row in enumerate(cases)) for side in (1, 2))
        self.write("tests:\n" + case("right", right, f"rows: {{{right}}}") + case("wrong", right, f"rows: {{{wrong}}}"), sql)
        output = self.run_tests(1)
        self.assertIn("ok    right", output)
        self.assertEqual(output.count("1 missing (-), 1 unexpected (+)"), len(cases), output)
        self.assertIn('- {x: "2026-03-02 10:00"}  # x has the type date', output)

    def test_missed_firing(self):
        """Property: a missed firing must be listed. Fails if it passes as "no message"."""
        test = f"tests:\n- name: a\n  start: 2026-03-05\n  given: {{orders: [{ORDER}]}}\n  expect:\n    messages: {{large: []}}\n"
        self.write(test)
        self.assertIn("a firing of large was missed", self.run_tests(1))
        self.write(test + "    firings: {large: [{_state: missed}]}")
        self.run_tests(0)

    def test_record_warnings(self):
        """Property: renamed fields and unreachable times have warnings. Fails also if an additional field has one."""
        sql = "CREATE SOURCE s (p ROW(x int), at timestamptz, WATERMARK FOR at AS at) WITH (topic = 's'); CREATE TABLE t (x int)"
        for records, warning in [
            ("{_value: {p: {x: 1}, time: 1}}", 'field "time", and none of these records has "at"\n'),
            ("{_value: {p: {y: 1}, at: null}}", 'field "p.y", and none of these records has "p.x"\n'),
            ("{at: 1969-03-02}", "1970 to 2199"),
            ("{at: 9999-03-02}", "1970 to 2199"),
            ("{_value: {P: {x: 1}, more: 1}}, {at: 2026-03-02}", "yaml\n  ok"),
        ]:
            with self.subTest(records):
                self.write("tests:\n" + case("a", f"s: [{records}]", "rows: {t: []}"), sql)
                self.assertIn(warning, self.run_tests(0))

    def test_control_characters(self):
        """Property: names, values and errors show controls as escapes. Fails if one is printed, or a letter is escaped."""
        text = r"é\u001b\u007f\u009b\u202e"
        self.write("tests:\n" + case(f'"{text}"', "unread: []", f'rows: {{orders: [{{mail: "{text}"}}]}}'))
        self.assertEqual(self.run_tests(1).count(text), 2)
        self.write(f'"{text}": 1')
        self.assertIn(text, self.run_tests(2))

    def test_invalid_files(self):
        """Property: a mistake is reported with its line, and no test runs. Fails if one is ignored."""
        valid = "tests:\n" + case("a", "orders: [{id: 1}]", "rows: {shares: [{share: 100}]}")
        for old, new, message in [
            (valid, "", "1: expected a mapping"),
            (valid, "tests: []", '1: "tests" must be a list of at least one'),
            ("    expect", "    #", '2: test "a" must end with "expect"'),
            ("expect", "expcet", '4: unknown key "expcet"; did you mean "expect"?'),
            ("expect", "given", '4: duplicate key "given"'),
            ("orders", "order", '3: unknown source or table "order"'),
            ("id", "idd", '3: unknown column "idd"'),
            ("shares", "share", '4: unknown relation or sink "share"'),
            ("share:", "shore:", '4: unknown column "shore"'),
            ("rows", "firings", '4: unknown alert "shares"'),
            ("100", "many", '4: column "share": invalid input'),
            ("rows: {shares: [{share: 100}]}", "columns: {shares: id whole}", '4: type "whole"'),
            ("id: 1", "_timestamp: 1969-01-01", "3: expected a time from 1970 to 2199"),
            ("[{share: 100}]", "", "4: expected a list"),
            ("shares: [{share: 100}]", "", '4: "rows" must be a mapping'),
            ("[{id: 1}]", "{file: absent.jsonl}", "3: "),
            ("[{id: 1}]", "&a [*a]", "3: an alias cannot"),
            ("[{id: 1}]", "[{id: 1]", "3: invalid YAML"),
            ("{id: 1}", "{at: 2026-01-01}, {at: 2027-01-01}", "3: this is more than"),
            ("    expect", "    advance: -1 hour\n    expect", "4: expected a positive interval"),
            ("    expect", "    execute: TEST ALERT large\n    expect", '4: "execute" accepts only'),
            ("tests:", "columns: {orders: id int}\ntests:", '1: "orders" is neither'),
            (valid, valid + "---\n" + valid, "6: unexpected content"),
        ]:
            with self.subTest(message):
                self.write(valid.replace(old, new))
                self.assertRegex(self.run_tests(2), f"^shop.test.yaml:{re.escape(message)}.*\n0 passed, 0 failed, 1 invalid")
        self.write(valid, SHOP.replace("100 / id", "100 / ib"))
        self.assertRegex(self.run_tests(2), 'shop.sql: column "ib" does not exist\n *line 4:')
        self.write(valid, (ROOT / "demo/recipes/enrichment.sql").read_text())
        self.assertIn('the columns of "crm.customers" come from another system', self.run_tests(2))
        self.write(valid, "CREATE VIEW v AS SELECT * FROM topics.a")
        self.assertIn("topics.a: id bigint", self.run_tests(2))
        self.assertIn("absent.test.yaml", self.run_tests(2, "absent.sql"))

    def test_nothing_is_sent(self):
        """Property: no other system is contacted, and no secret is needed. Fails on any connection, e-mail or new file."""
        mail = self.enterContext(MailServer())
        listener = self.enterContext(socket.create_server(("127.0.0.1", 0)))  # for HTTP and the databases
        address = f"127.0.0.1:{listener.getsockname()[1]}"
        self.environment |= {
            "WEIR_SMTP_URL": f"smtp://127.0.0.1:{mail.server_address[1]}",
            "WEIR_SMTP_FROM": "weir@shop.example",
            "WEIR_OUTBOUND_ALLOW": "loopback",
        }
        secret = f"'${{file:{self.work}/absent:password}}'"
        database = f"connector = 'postgres', url = 'postgres://u@{address}/d', password = {secret}"
        sql = f"""
            CREATE SOURCE crm WITH ({database}, tables = 'users');
            CREATE SOURCE erp WITH (connector = 'mysql', url = 'mysql://u@{address}/d', password = {secret}, tables = 'parts');
            CREATE SOURCE log WITH (connector = 'file', path = '{self.work}/shop.sql');
            CREATE SOURCE clicks (twice AS id * 2) WITH (topic = 'clicks', format = 'registry',
              registry_url = 'http://{address}', registry_user = 'u', registry_password = {secret});
            CREATE SINK to_table AS SELECT users.id FROM crm.users WITH ({database}, table = 't');
            CREATE SINK no_key AS SELECT name FROM crm.users WITH ({database}, table = 'u');
            CREATE SINK to_lake FROM log WITH (connector = 'lake', path = '{self.work}/lake');
            CREATE SINK to_avro FROM clicks WITH (format = 'avro', registry_url = 'http://{address}');
            CREATE SINK to_http FROM erp.parts WITH (connector = 'http', url = 'http://{address}/', token = {secret});
            CREATE ALERT click AS SELECT id FROM clicks
              NOTIFY email(to => 'a@shop.example'), webhook(url => 'http://{address}/', body => '{{"id": {{{{id}}}}}}');
        """
        test = case(
            "all",
            "crm.users: [{id: 1, name: ann}], erp.parts: [{id: 3}], log: [hello], clicks: [{id: 2}]",
            "rows: {to_table: [{id: 1}], no_key: [{name: ann}], to_lake: [{line: hello}], to_avro: [{twice: 4}], "
            "to_http: [{id: 3}]}, "
            f"messages: {{click: [{{to: a@shop.example}}, {{url: 'http://{address}/', json: {{id: 2}}}}]}}",
        )
        columns = "crm.users: 'id int PRIMARY KEY, name text', erp.parts: id int PRIMARY KEY, clicks: id int"
        self.write(f"columns: {{{columns}}}\ntests:\n{test}", sql)
        self.assertEqual(re.findall(r'not run: .*"(\w+)"', self.run_tests(0)), re.findall(r"CREATE \w+ (\w+)", sql))
        self.assertEqual(mail.messages, [])
        self.assertEqual(select.select([listener], [], [], 0)[0], [])
        self.assert_no_new_files()

    def test_interrupt(self):
        """Property: Ctrl-C ends a run, and leaves nothing. Fails if it has files or child processes, or reports success."""
        expect = "expect: {rows: {shares: []}}"
        self.write(f"tests: [{{name: short, {expect}}}, {{name: long, advance: 7 days, {expect}}}]")
        # A shell starts background jobs with SIGINT ignored, and a child would inherit that.
        self.addCleanup(signal.signal, signal.SIGINT, signal.signal(signal.SIGINT, signal.default_int_handler))
        process = self.start()
        self.assertIn("  ok    short\n", iter(process.stdout))
        process.send_signal(signal.SIGINT)
        self.assertNotIn("passed", process.stdout.read())  # ends when no process has the pipe open
        self.assertEqual(process.wait(), -signal.SIGINT)
        self.assert_no_new_files()
