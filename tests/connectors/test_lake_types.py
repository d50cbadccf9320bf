"""The values and the statistics in the files of a lake sink, as pyiceberg, pyarrow and DuckDB read them."""

import json
import math
import operator
from datetime import UTC, date, datetime, time
from decimal import Decimal
from uuid import UUID

from lake_support import LakeTest, data_files, open_duckdb
from support.node import IS_LONG

LONG = "é" * 40
# SQL type, Iceberg type, and four ascending values.
COLUMNS = {
    "flag": ("boolean", "boolean", [False, False, True, True]),
    "small": ("smallint", "int", [-(2**15), -1, 0, 2**15 - 1]),
    "whole": ("integer", "int", [-(2**31), -1, 0, 2**31 - 1]),
    "big": ("bigint", "long", [-(2**63), -1, 0, 2**63 - 1]),
    "single": ("real", "float", [-(2.0**127), -0.0, 2.0**-149, 1.5]),
    "twice": ("float8", "double", [-1.7976931348623157e308, 5e-324, 0.1, math.inf]),
    "d9": ("numeric(9,2)", "decimal(9, 2)", ["-9999999.99", "-1.28", "1.28", "9999999.99"]),
    "d18": ("numeric(18,0)", "decimal(18, 0)", ["-" + "9" * 18, "-129", "0", "9" * 18]),
    "d19": ("numeric(19,4)", "decimal(19, 4)", ["-" + "9" * 15 + ".9999", "-0.0001", "0.0255", "9" * 15 + ".9999"]),
    "d38": (
        "numeric(38,10)",
        "decimal(38, 10)",
        ["-" + "9" * 28 + "." + "9" * 10, "-1.0000000000", "0.0000000001", "9" * 28 + "." + "9" * 10],
    ),
    "exact": ("numeric", "string", ["-" + "9" * 38, "0." + "0" * 36 + "1", "1.50", "9" * 38]),
    "words": ("text", "string", ["", "a" + LONG, "z" + "\U0010ffff" * 20, LONG + "x"]),
    "raw": ("bytea", "binary", [b"", b"\x00" * 70, b"\x7f" + b"\xff" * 70, b"\xff" * 70]),
    "token": ("uuid", "uuid", [UUID(int=0), UUID(int=2**127 - 1), UUID(int=2**127 + 1), UUID(int=2**128 - 1)]),
    "on_day": ("date", "date", [date.min, date(1969, 12, 31), date(1970, 1, 1), date.max]),
    "clock": ("time", "time", [time.min, time(0, 0, 0, 1), time(12), time.max]),
    "wall": (
        "timestamp",
        "timestamp",
        [datetime.min, datetime(1969, 12, 31, 23, 59, 59, 999999), datetime(2026, 3, 29), datetime.max],
    ),
    "instant": ("timestamptz", "timestamptz", [datetime(year, 1, 2, 3, 4, 5, 6, UTC) for year in (1, 1969, 2026, 9999)]),
    "span": ("interval", "string", ["-1 days", "00:00:00.000001", "1 year 2 mons 3 days 04:05:06", "30 days"]),
    "doc": ("jsonb", "string", ['"é"', "[]", "null", '{"a": 1.50}']),
}
# Each value is a pair of the SQL input and what readers return.
LISTS = {
    "numbers": ("integer[]", "list<int>", [("{}", []), ("{NULL}", [None]), ("{1,NULL,-3}", [1, None, -3]), ("{4}", [4])]),
    "names": ("text[]", "list<string>", [('{"",NULL,"a,b"}', ["", None, "a,b"]), ("{}", []), ("{é}", ["é"]), ("{}", [])]),
    "flags": ("boolean[]", "list<boolean>", [("{t,f,NULL}", [True, False, None]), ("{f}", [False]), ("{}", []), ("{t}", [True])]),
    "amounts": ("numeric[]", "list<string>", [("{1.50}", ["1.50"]), ("{}", []), ("{}", []), ("{0.1,2}", ["0.1", "2"])]),
}


def literal(value):
    if isinstance(value, tuple):
        value = value[0]
    return "'\\x" + value.hex() + "'" if isinstance(value, bytes) else f"'{value}'"


def expected_values(column):
    _, iceberg, values = {**COLUMNS, **LISTS}[column]
    return [Decimal(value) if "decimal" in iceberg else value[1] if isinstance(value, tuple) else value for value in values]


class Types(LakeTest):
    def insert(self, *commits):
        """Each commit is a list of rows in SQL."""
        stored = 0
        for rows in commits:
            self.node.sql("INSERT INTO t VALUES " + ", ".join(f"({row})" for row in rows))
            stored += len(rows)
            self.wait_for_rows(stored)

    def test_edge_values(self):
        """Property: all readers return each value exactly, and filters that use the statistics select the same rows as a full
        scan. Fails for a wrong encoding, logical type or bound."""
        import pyarrow.dataset
        import pyarrow.parquet
        from pyiceberg.expressions import And, EqualTo, GreaterThan, IsNull

        columns = {**COLUMNS, **LISTS}
        self.node.sql(f"CREATE TABLE t (id int, {', '.join(f'{name} {column[0]}' for name, column in columns.items())})")
        self.create_sink("FROM t")
        rows = [", ".join([str(i), *(literal(column[2][i]) for column in columns.values())]) for i in range(4)]
        nulls = ", ".join(["4"] + ["NULL"] * len(columns))
        self.insert(rows[:2], [rows[3], nulls, rows[2]], [nulls])

        table = self.table()
        types = {field.name: str(field.field_type) for field in table.schema().fields}
        self.assertEqual(types, {"id": "int"} | {name: column[1] for name, column in columns.items()})
        dataset = pyarrow.dataset.dataset(data_files(table))
        duckdb = open_duckdb()
        duckdb.execute("SET TimeZone = 'UTC'")
        duckdb.read_parquet(data_files(table)).create_view("t")
        readers = {
            "pyiceberg": table.scan().to_arrow(),
            "pyarrow": pyarrow.parquet.read_table(data_files(table)),
            "DuckDB": duckdb.execute("SET arrow_lossless_conversion = true; SELECT * FROM t").to_arrow_table(),
        }
        for reader, result in readers.items():
            found = sorted(result.to_pylist(), key=operator.itemgetter("id"))
            for name in columns:
                with self.subTest(reader=reader, column=name):
                    self.assertEqual([row[name] for row in found], [*expected_values(name), None, None])

        def scanned(condition):
            return sorted(table.scan(condition, ("id",)).to_arrow()["id"].to_pylist())

        for name in COLUMNS:
            values = expected_values(name)
            for value in values:
                with self.subTest(column=name, value=value):
                    for symbol, holds in (("<", operator.lt), ("=", operator.eq), (">", operator.gt)):
                        found = duckdb.execute(f"SELECT id FROM t WHERE {name} {symbol} ? ORDER BY 1", [value]).fetchall()
                        self.assertEqual([row[0] for row in found], [i for i in range(4) if holds(values[i], value)], symbol)
                    if name == "token":  # pyarrow cannot compare UUIDs
                        continue
                    equal = [i for i in range(4) if values[i] == value]
                    scalar = pyarrow.scalar(value, dataset.schema.field(name).type)
                    self.assertEqual(
                        sorted(dataset.to_table(["id"], pyarrow.dataset.field(name) == scalar)["id"].to_pylist()), equal
                    )
            if name not in ("token", "flag"):
                self.assertEqual(len(list(table.scan(GreaterThan(name, values[2])).plan_files())), 1, f"bounds of {name}")
        # A wrong bound of any column would skip the file.
        for i in range(4):
            self.assertEqual(scanned(And(*(EqualTo(name, expected_values(name)[i]) for name in COLUMNS if name != "token"))), [i])
        self.assertEqual(scanned(And(*map(IsNull, COLUMNS))), [4, 4])
        self.assertEqual(duckdb.execute("SELECT min(words), max(words) FROM t").fetchone(), ("", LONG + "x"))
        self.assertTrue(all(part.metadata.row_group(0).column(0).statistics.has_min_max for part in dataset.get_fragments()))

    def test_special_values(self):
        """Property: filters find NaN, dates keep their full range, and a time that Iceberg lacks is reported. Fails if bounds hid
        a NaN, or 24:00:00 were written."""
        from pyiceberg.expressions import IsNaN

        self.node.sql("CREATE TABLE t (x float8, d date, clock time)")
        self.create_sink("FROM t", "on_error = 'stop'")
        self.insert(["1, '0044-03-15 BC', NULL", "'NaN', '5874897-12-31', NULL"])
        self.assertEqual(self.table().scan(IsNaN("x")).to_arrow().num_rows, 1)
        found = open_duckdb().read_parquet(data_files(self.table())).project("x > 2, d::text").order("1")
        self.assertEqual(found.fetchall(), [(False, "0044-03-15 (BC)"), (True, "5874897-12-31")])
        self.assertEqual(len(open_duckdb().read_parquet(data_files(self.table())).filter("x > 2")), 1)
        self.node.sql("INSERT INTO t VALUES (0, NULL, '24:00:00')")
        self.wait_for_status('cannot store the time 24:00:00 of column "clock"')

    def test_many_pages(self):
        """Property: a column of many pages with scattered NULLs is read back. Fails if levels and values diverge at the end of a
        batch or a page."""
        rows = [
            {"n": n, "note": None if n % 7 == 0 else f"{n:090}", "odd": n % 2 == 1 if n % 5 else None, "list": [n, None][: n % 3]}
            for n in range(100_000 if IS_LONG else 10_000)
        ]
        self.node.produce_lines("events", map(json.dumps, rows))
        self.node.sql("CREATE SOURCE wide (n bigint, note text, odd boolean, list bigint[]) WITH (topic = 'events')")
        self.create_sink("FROM wide", interval="10 minutes")
        self.wait_for_rows(len(rows))
        self.assertTrue(sorted(self.rows(), key=operator.itemgetter("n")) == rows)

    def test_partitions(self):
        """Property: each file has one day in UTC, and filters skip the other days, also after manifests were merged. Fails for a
        wrong partition value, such as before 1970, or a wrong summary in the manifest list."""
        from pyiceberg.expressions import EqualTo, IsNull

        self.node.sql("CREATE TABLE t (at timestamptz)")
        self.create_sink("FROM t", "partition_by = 'day(at)'")
        first = ["'1969-12-31 23:59:59Z'", "'1970-01-01 00:30+01'", "NULL", "'1970-01-01 00:00Z'"]
        self.insert(first, *([f"'2026-01-{day:02} 00:00Z'"] for day in range(1, 17)))
        table = self.table()
        self.assertEqual(len(table.current_snapshot().manifests(table.io)), 2)
        days = {task.file.partition[0]: task.file.record_count for task in table.scan().plan_files()}
        self.assertEqual(days, {-1: 2, None: 1, 0: 1} | {20454 + day: 1 for day in range(16)})
        for condition in (IsNull("at"), EqualTo("at", "1969-12-31T23:30:00+00:00"), EqualTo("at", "2026-01-15T00:00:00+00:00")):
            self.assertEqual(table.scan(condition).to_arrow().num_rows, 1, condition)
