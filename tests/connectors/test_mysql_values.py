"""Edge values of each type of MySQL and MariaDB, through the source's snapshot and through the binlog."""

from mysql_source_support import MysqlSourceTest
from support.mysql import IS_MARIADB


def same(*texts):
    return {f"'{text}'": text for text in texts}


def integers(bits, is_signed):
    limits = (-(2 ** (bits - 1)), -1, 2 ** (bits - 1) - 1) if is_signed else (0, 2 ** (bits - 1), 2**bits - 1)
    return same(*map(str, limits))


def labels(count):
    return ", ".join(f"'l{number}'" for number in range(1, count + 1))


POINT = "\\x000000000101000000000000000000f03f0000000000000040"  # SRID 0, then the WKB of POINT(1 2)
LATIN1_TEXTS = {"'größe'": "größe", "x'809FFF'": "€Ÿÿ", "x'81'": "\x81"}  # MySQL's latin1 is Windows-1252 without its gaps
# The type in the database, the type in Weir, and for each literal the text that psql must print.
TYPES = [
    ("tinyint", "smallint", integers(8, True)),
    # Whether a column has a flag for its sign depends on its type and the server, so these are between the integers.
    ("year", "smallint", {"1901": "1901", "2155": "2155", "0": "0"}),
    ("tinyint unsigned", "smallint", integers(8, False)),
    ("bit(1)", "boolean", {"0": "f", "1": "t"}),
    ("smallint", "smallint", integers(16, True)),
    ("smallint unsigned", "integer", integers(16, False)),
    ("mediumint", "integer", integers(24, True)),
    ("mediumint unsigned", "integer", integers(24, False)),
    ("int", "integer", integers(32, True)),
    ("int unsigned", "bigint", integers(32, False)),
    ("int(5) zerofill", "bigint", {"42": "42", "0": "0"}),
    ("bigint", "bigint", integers(64, True)),
    ("bigint unsigned", "numeric(20,0)", integers(64, False)),
    ("boolean", "smallint", {"true": "1", "7": "7"}),
    ("bit(9)", "bigint", {"b'100000001'": "257", "48": "48", "0": "0"}),
    ("bit(63)", "bigint", {str(2**63 - 1): str(2**63 - 1)}),
    ("bit(64)", "numeric(20,0)", {str(2**64 - 1): str(2**64 - 1), "1": "1"}),
    # The shortest texts that identify these floats. SELECT prints the first as 1234570.
    (
        "float",
        "real",
        {"1234567.875": "1.2345679e+06", "16777217": "1.6777216e+07", "-1.1": "-1.1", "3.4028234e38": "3.4028235e+38"},
    ),
    ("float(7,2)", "real", {"12345.67": "12345.67"}),
    ("double", "double precision", same("0.30000000000000004", "1.7976931348623157e+308", "5e-324", "-1e-07", "0")),
    ("decimal(10,2)", "numeric(10,2)", same("-0.50", "99999999.99", "-99999999.99", "0.00")),
    ("decimal(38,0)", "numeric(38,0)", same("9" * 38, "-1000000000", "0")),
    ("decimal(30,30)", "numeric(30,30)", same("0." + "0" * 29 + "1", "-0." + "9" * 30)),
    ("decimal(18,9)", "numeric(18,9)", same("-123456789.000000001", "1.000000000")),
    ("decimal(6,2) zerofill", "numeric(6,2)", {"1.5": "1.50"}),
    ("date", "date", same("0001-01-01", "1582-10-10", "2024-02-29", "9999-12-31") | {"'0000-00-00'": None}),
    ("datetime", "timestamp without time zone", same("1000-01-01 00:00:00", "2026-03-29 02:30:00") | {"0": None}),
    ("datetime(1)", "timestamp without time zone", same("1969-12-31 23:59:59.9")),
    ("datetime(3)", "timestamp without time zone", same("2026-01-02 03:04:05.006")),
    ("datetime(6)", "timestamp without time zone", same("9999-12-31 23:59:59.999999") | {"0": None}),
    # The session's offset is +05:30. The last two are the same local time in the server's zone.
    (
        "timestamp NULL",
        "timestamp with time zone",
        {
            "'1970-01-01 05:30:01'": "1970-01-01 00:00:01+00",
            "'2038-01-19 08:44:07'": "2038-01-19 03:14:07+00",
            "0": None,
            "'2026-10-25 06:00:00'": "2026-10-25 00:30:00+00",
            "'2026-10-25 07:00:00'": "2026-10-25 01:30:00+00",
        },
    ),
    ("timestamp(2) NULL", "timestamp with time zone", {"'2026-07-01 05:30:00.25'": "2026-07-01 00:00:00.25+00"}),
    ("timestamp(6) NULL", "timestamp with time zone", {"'2026-01-01 00:00:00.000001'": "2025-12-31 18:30:00.000001+00"}),
    ("time", "interval", same("838:59:59", "-838:59:59", "00:00:00", "-00:00:01", "24:00:00")),
    ("time(1)", "interval", same("-00:00:00.1", "-01:02:03.9", "01:02:03.5", "-00:00:01")),
    ("time(4)", "interval", same("-00:00:00.0001", "-100:00:59.9999", "00:00:00.1234")),
    ("time(6)", "interval", same("-00:00:00.000001", "-838:59:58.999999", "12:00:00.000001")),
    ("char(4)", "text", {"'a  '": "a", "' b'": " b", "''": "", "'😀😀😀😀'": "😀😀😀😀"}),
    ("char(255)", "text", same("ü" * 255, "x")),
    ("varchar(20)", "text", same("a  ", "", "NULL", 'a "b"\t\n\x01😀') | {r"'it''s \\'": "it's \\"}),
    ("point", "bytea", {"ST_GeomFromText('POINT(1 2)')": POINT}),  # between texts, because only MariaDB logs a charset for it
    ("varchar(300) CHARACTER SET latin1", "text", LATIN1_TEXTS),
    ("char(5) CHARACTER SET latin1", "text", LATIN1_TEXTS),
    ("text CHARACTER SET latin1", "text", LATIN1_TEXTS),
    ("varchar(9) CHARACTER SET cp1251", "text", same("привет")),
    ("varchar(9) CHARACTER SET ascii", "text", same("plain")),
    ("varchar(9) CHARACTER SET utf8mb3", "text", same("€")),
    ("varchar(9) COLLATE utf8mb4_bin", "text", same("ß")),
    ("tinytext", "text", same("t" * 255)),
    ("mediumtext", "text", {"repeat('é', 40000)": "é" * 40000}),
    ("longtext", "text", same("{not json")),
    ("enum('z', 'a,b', 'it''s', '2', 'ü')", "text", same("z", "a,b", "2", "ü") | {"3": "it's", "'absent'": ""}),
    ("enum('x', 'é') CHARACTER SET latin1", "text", same("é")),
    (f"enum({labels(300)})", "text", same("l1", "l256", "l300")),
    ("set('z', 'a', 'ö') CHARACTER SET latin1", "text", {"'a,z'": "z,a", "''": "", "'ö'": "ö"}),
    (f"set({labels(64)})", "text", same("l1,l33,l64", "l9")),
    ("binary(4)", "bytea", {"'a'": "\\x61000000", "''": "\\x00000000", "x'00ff2020'": "\\x00ff2020"}),
    ("varbinary(300)", "bytea", {"x'6100'": "\\x6100", "''": "\\x", "x'fffe'": "\\xfffe"}),
    ("tinyblob", "bytea", {"x'00'": "\\x00"}),
    ("blob", "bytea", {"x'c328'": "\\xc328"}),
    ("mediumblob", "bytea", {"repeat(x'fb', 70000)": "\\x" + "fb" * 70000}),
    ("longblob", "bytea", {"''": "\\x"}),
    ("geometry", "bytea", {"ST_GeomFromText('POINT(1 2)')": POINT}),
]
if IS_MARIADB:
    UUIDS = (
        "a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11",
        "123e4567-e89b-12d3-a456-426655440000",
        "00000000-0000-0000-0000-000000000000",
    )
    TYPES += [
        ("json", "text", same('{"b":1.50,  "a":[]}', "null")),
        ("uuid", "uuid", same(*UUIDS)),
        ("inet4", "text", same("192.0.2.0", "0.0.0.0", "255.255.255.255")),
        # Unlike RFC 5952, MariaDB also shortens a single group of zeros.
        ("inet6", "text", same("2001:db8::", "::", "::ffff:192.0.2.1", "2001:db8::1:1:1:1:1", "2001:db8::1:0:0:1")),
    ]
else:
    NUMBERS = "[-32768, 65535, -2147483648, 4294967295, -9223372036854775808, 18446744073709551615, 0.1, true, false, null]"
    LARGE = "{" + ", ".join(f'"k{number:04}": [{number * 70000}, "{"v" * 30}"]' for number in range(2000)) + "}"  # above 64 KiB
    TYPES += [
        ("json", "jsonb", same("null", '"12"', "-7", "{}", '{"": [], "b": {"ü": "😀"}, "aa": 1}', NUMBERS, LARGE)),
        (
            "json",
            "jsonb",
            {
                "JSON_ARRAY(CAST(-1.50 AS decimal(5,2)))": "[-1.50]",
                "JSON_ARRAY(DATE '2026-01-02')": '["2026-01-02"]',
                "JSON_ARRAY(TIMESTAMP '2026-01-02 03:04:05.6')": '["2026-01-02 03:04:05.600000"]',
                "JSON_ARRAY(TIME '-01:02:03')": '["-01:02:03.000000"]',
                "JSON_ARRAY(x'cafe')": '["base64:type15:yv4="]',
                "JSON_QUOTE(concat('\"', char(10 USING utf8mb4)))": '"\\"\\n"',
            },
        ),
    ]
ROWS = 1 + max(len(values) for _, _, values in TYPES)  # the last one has only NULLs


def padded(values, filler):
    return [*values, *[filler] * (ROWS - len(values))]


class Values(MysqlSourceTest):
    def insert_values(self, first_id):
        rows = zip(map(str, range(first_id, first_id + ROWS)), *(padded(values, "NULL") for *_, values in TYPES), strict=True)
        self.origin("SET sql_mode = '', time_zone = '+05:30'", *(f"INSERT INTO t VALUES ({', '.join(row)})" for row in rows))

    def wrong_values(self, relation, first_id):
        select = f"SELECT * FROM {relation} WHERE id BETWEEN {first_id} AND {first_id + ROWS - 1} ORDER BY id"
        result = self.node.psql("\\pset null <null>", "\\pset fieldsep_zero", "\\pset recordsep_zero", select)
        self.assertEqual(result.stderr, "")
        fields = [None if field == "<null>" else field for field in result.stdout.split("\0")[:-1]]
        return [
            f"{kind:.50}: {actual!r:.200} instead of {expected!r:.200}"
            for column, (kind, _, values) in enumerate(TYPES, 1)
            for actual, expected in zip(fields[column :: len(TYPES) + 1], padded(values.values(), None), strict=True)
            if actual != expected
        ]

    def test_types(self):
        # Property: each value is the expected one, and has the same JSON, in the snapshot, in an insert and in an update,
        # whatever the server's settings are. Fails if a FLOAT is rounded, a BINARY loses its padding, or a sign, zone or charset
        # is ignored.
        self.maxDiff = None
        self.origin(f"CREATE TABLE t (id int PRIMARY KEY, {', '.join(f'c{i} {kind}' for i, (kind, *_) in enumerate(TYPES))})")
        self.insert_values(0)
        self.server.query(
            "SET GLOBAL sql_mode = 'ANSI_QUOTES,NO_BACKSLASH_ESCAPES,PAD_CHAR_TO_FULL_LENGTH', sql_select_limit = 2"
        )
        self.addCleanup(self.server.query, "SET GLOBAL sql_mode = DEFAULT, sql_select_limit = DEFAULT")
        self.capture("t", ", snapshot_chunk_rows = 3")
        described = [line.split("|")[1] for line in self.node.query("\\d db.t")[1 : len(TYPES) + 1]]
        self.assertEqual(list(zip((kind for kind, *_ in TYPES), described, strict=True)), [one[:2] for one in TYPES])
        self.node.query("CREATE MATERIALIZED VIEW v AS SELECT * FROM db.t")
        self.insert_values(100)
        self.insert_values(200)
        self.origin("SET sql_mode = ''", "UPDATE t SET id = id + 100 WHERE id >= 200")
        self.expect("SELECT count(*) FROM v WHERE id >= 300", [str(ROWS)])
        for relation, first_id in (("db.t", 0), ("db.t", 100), ("v", 0), ("v", 300)):
            self.assertEqual(self.wrong_values(relation, first_id), [], f"{relation} from row {first_id}")
        rows = {event["after"].pop("id"): event["after"] for event in self.events("t") if event["after"]}
        self.assertEqual([rows[number] for number in range(ROWS)], [rows[100 + number] for number in range(ROWS)])
