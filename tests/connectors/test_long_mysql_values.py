"""Keys of each type, values that Weir cannot hold, and very large values, through the MySQL source."""

import hashlib

from mysql_source_support import MysqlSourceTest
from support.mysql import IS_MARIADB

# Each has values whose order or equality in the database differs from that of their texts, or of doubles.
KEYS = {
    "varchar(9)": ["'a'", "'B'", "'c '", "'D'", "'é'", "'it''s'", r"'x\\'", "''", "'😀'"],
    "varchar(9) COLLATE utf8mb4_bin": ["'a'", "'A'", "'b'", "'B'", "'ä'"],
    "varchar(9) COLLATE latin1_swedish_ci": ["'a'", "'Ä'", "'z'", "'ö'", "'€'", "'B'"],
    "varchar(9) COLLATE latin1_german2_ci": ["'ad'", "'ä'", "'af'", "'ß'", "'st'"],
    "char(4)": ["'a'", "'a\t'", "'B '", "' c'"],
    "enum('z', 'a', '1', 'm')": ["'z'", "'a'", "'1'", "'m'", "'invalid'"],
    "set('z', 'a', 'm')": ["''", "'z'", "'a'", "'z,a'", "'m'"],
    "binary(3)": ["''", "'a'", "x'6120'", "x'ff'", "x'0001'", "x'275c'"],
    "varbinary(3)": ["''", "x'00'", "x'0000'", "'a'", "'A'", "x'ff'"],
    "bigint": [str(number) for number in (-(2**63), 1 - 2**63, -1, 2**63 - 2, 2**63 - 1)],
    "bigint unsigned": [str(number) for number in (9, 10, 2**63, 2**63 + 1, 2**64 - 2, 2**64 - 1)],
    "decimal(30,10)": ["-1", "9", *(f"10000000000000000000.000000000{digit}" for digit in range(4))],
    "float": ["0.1", "0.7", "1234567.75", "1234567.875", "1234568", "-1e30"],
    "double": ["0.1", "0.3", "0.30000000000000004", "1e300", "-5e-324"],
    "bit(1)": ["0", "1"],
    "bit(64)": ["0", "9", "10", "48", str(2**64 - 2), str(2**64 - 1)],
    "year": ["0", "1901", "2000", "2001", "2155"],
    "date": ["'0001-01-01'", "'2026-01-01'", "'9999-12-31'"],
    "datetime(6)": ["'2026-03-29 02:30:00'", "'2026-03-29 02:30:00.000001'", "'2026-03-29 03:00:00'"],
    "timestamp(3)": [f"'2026-10-25 {time}'" for time in ("00:15:00", "00:45:00", "01:15:00", "01:15:00.001", "01:45:00")],
    "time(2)": ["'-100:00:00'", "'-09:00:00'", "'-00:00:00.01'", "'99:00:00'", "'100:00:00'"],
}
if IS_MARIADB:
    KEYS["uuid"] = [f"'{a}0000000-0000-{v}000-8000-00000000000{b}'" for a, b in ("19", "28", "37") for v in "14"]
    KEYS["inet6"] = ["'::'", "'::9'", "'::10'", "'2001:db8::'", "'ff::'"]
    KEYS["inet4"] = ["'9.0.0.0'", "'10.0.0.0'", "'192.0.2.1'"]


class Values(MysqlSourceTest):
    def check_keys(self, tables):
        """Each table has a column n with the numbers of its rows."""
        self.capture("k*", ", snapshot_chunk_rows = 1")
        self.origin("CREATE TABLE marker (id int PRIMARY KEY)")
        self.create_source("k*, marker", ", snapshot_chunk_rows = 1", verb="CREATE OR REPLACE")
        self.wait_for_state("running")
        read = {table: [event["after"]["n"] for event in self.events(table)] for table in tables}
        expected = {table: sorted(self.origin(f"SELECT n FROM {table}"), key=int) for table in tables}
        self.origin(*(f"UPDATE {table} SET n = n + 100; DELETE FROM {table} WHERE n % 3 = 1" for table in tables))
        self.origin("INSERT INTO marker VALUES (1)")
        self.assert_complete("marker")
        for table, description in tables.items():
            with self.subTest(description):
                self.assertEqual(list(map(str, sorted(read[table]))), expected[table])
                select = "SELECT n FROM {} ORDER BY n"
                self.assertEqual(self.node.query(select.format(f"db.{table}")), self.origin(select.format(table)))

    def test_types_of_keys(self):
        # Property: chunks of one row read each row once, and a change replaces the row of the snapshot. Fails if a chunk
        # continues in another order than the index has, or a key has another form in the binlog.
        tables = {f"k{number}": kind for number, kind in enumerate(KEYS)}
        for table, kind in tables.items():
            rows = ", ".join(f"({key}, {number})" for number, key in enumerate(KEYS[kind]))
            create = f"CREATE TABLE {table} (id {kind} NOT NULL PRIMARY KEY, n int)"
            self.origin("SET sql_mode = '', time_zone = '+00:00'", create, f"INSERT INTO {table} VALUES {rows}")
        self.check_keys(tables)

    def test_composite_keys(self):
        # Property: the same for keys of several columns, in another order than the table's, descending, or of a prefix.
        keys = ("e, `select`, `a``b`", "`a``b`, e, `select`", "`select` DESC, e, `a``b` DESC", "`a``b`(2), `select`, e")
        tables = {f"k{number}": key for number, key in enumerate(keys)}
        rows = [(text, number, label) for text in ("a-long", "B-long", "c") for number in (-1, 9, 10) for label in "za"]
        for table, key in tables.items():
            self.origin(
                f"CREATE TABLE {table} (n int, `a``b` varchar(9), `select` int, e enum('z', 'a'), PRIMARY KEY ({key}))",
                f"INSERT INTO {table} VALUES {', '.join(str((number, *row)) for number, row in enumerate(rows))}",
            )
        self.check_keys(tables)

    def test_keys_that_are_equal_in_the_database(self):
        # Property: a key that changes only its case, accents or trailing spaces replaces its old form. Fails if both remain.
        self.origin("CREATE TABLE t (id varchar(9) COLLATE utf8mb4_general_ci PRIMARY KEY, n int)")
        self.origin("INSERT INTO t VALUES ('a', 1), ('b', 2), ('c', 3), ('e', 4)")
        self.capture("t")
        self.origin("UPDATE t SET id = 'A' WHERE n = 1; REPLACE t VALUES ('B', 5); UPDATE t SET id = 'c ' WHERE n = 3")
        self.origin("INSERT INTO t VALUES ('é', 6) ON DUPLICATE KEY UPDATE id = 'é'")
        self.assert_complete("t")

    def test_partly_zero_dates(self):
        # Property: a date that does not exist is reported to the readers of its column, and text_columns reads it. Fails if it
        # becomes NULL or another date, or stops the source.
        dates = ("2026-00-00", "2026-05-00", "0000-00-01", "2026-02-31")
        self.origin(
            "CREATE TABLE t (id int PRIMARY KEY, d date, at datetime); INSERT INTO t VALUES (0, '2026-01-01', '2026-01-01')"
        )

        def insert(first):
            rows = ", ".join(
                f"({first + i}, '{date}', NULL), ({first + 5 + i}, NULL, '{date} 01:02:03')" for i, date in enumerate(dates)
            )
            self.origin("SET sql_mode = 'ALLOW_INVALID_DATES'", f"INSERT INTO t VALUES {rows}")

        insert(10)
        self.capture("t")
        insert(20)
        self.assert_complete("t", "id")
        result = self.node.psql("SELECT * FROM db.t")
        self.assertEqual(result.stdout, "0|2026-01-01|2026-01-01 00:00:00\n")
        self.assertRegex(result.stderr, "skipped 16 .*text_columns")
        self.create_source("t", ", text_columns = 't.D, T.at'", verb="CREATE OR REPLACE")
        self.assert_complete("t")
        insert(30)
        self.assert_complete("t")

    def test_text_columns(self):
        # Property: a column of text_columns has the database's text on both paths. Fails if a long decimal loses digits.
        self.origin("CREATE TABLE t (id int PRIMARY KEY, n decimal(65,30), u bigint unsigned, d date, span time(3))")
        values = f"-{'9' * 35}.{'1' * 30}, {2**64 - 1}, '0000-00-00', '-100:00:00.5'"
        self.origin("SET sql_mode = ''", f"INSERT INTO t VALUES (1, {values})")
        self.capture("t", ", text_columns = 't.n, t.u, t.d, t.span'")
        self.origin("SET sql_mode = ''", f"INSERT INTO t VALUES (2, {values})")
        self.assert_complete("t")

    def test_large_values(self):
        # Property: rows of several packets arrive on both paths, also if they fill a packet exactly. Fails if a packet is taken
        # for a row or an event, or the empty packet after a full one is not read.
        self.origin("CREATE TABLE t (id int PRIMARY KEY, a longtext)")
        packet = 2**24 - 1
        # A row of the text protocol has the ID and a length of 4 bytes, and one of the binary protocol 10 bytes, before the
        # value.
        sizes = {1: packet + 2**20, 2: packet - 6, 3: packet - 10}

        def insert(key):
            self.origin(f"INSERT INTO t VALUES ({key}, concat('<', repeat('x', {sizes[key] - 2}), '>'))")

        def size_of_last_event():
            event = [line.split("|") for line in self.server.binlog_events() if "Write_rows" in line][-1]
            return int(event[4]) - int(event[1])

        for key in sizes:
            insert(key)
        overhead = size_of_last_event() - sizes[3]
        self.capture("t")
        sizes |= {4: packet + 2**20, 5: packet - 1 - overhead, 6: 2}  # an event follows a status byte
        for key in (4, 5, 6):
            insert(key)
        self.origin("UPDATE t SET id = 7 WHERE id = 4")
        sizes[7] = sizes.pop(4)
        digests = [f"{key}|{hashlib.md5(b'<' + b'x' * (size - 2) + b'>').hexdigest()}" for key, size in sizes.items()]
        self.eventually(lambda: self.status()["records"] >= 8, what=self.status)
        self.expect("SELECT id, md5(a) FROM db.t ORDER BY 1", digests)
