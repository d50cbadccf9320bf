"""Writes this folder's files for src/weir/lake/parquet/parquet_reader_test.cc, with pyarrow and Apache Iceberg's Java library.

PYTHONPATH=tests python3 tests/connectors/parquet/generate.py
"""

import datetime
import json
import subprocess
import uuid
from decimal import Decimal
from pathlib import Path

from support.iceberg_catalog import JAVA, iceberg_classpath
from support.pins import require_pinned

HERE = Path(__file__).resolve().parent
ROWS = 160  # more than a block of the delta encodings
START = datetime.datetime(1969, 12, 1, microsecond=1, tzinfo=datetime.UTC)


def list_of(element, element_id, is_required):
    return {"type": "list", "element": element, "element-id": element_id, "element-required": is_required}


def moment(n):
    return START + datetime.timedelta(seconds=100_003 * n)


# The name, the Iceberg type and the value in row n. The field IDs count from 1.
COLUMNS = [
    ("id", "int", lambda n: [n, -(2**31), 2**31 - 1][n % 3]),
    ("flag", "boolean", lambda n: n % 3 == 0 or n > 100),
    ("big", "long", lambda n: [n, -(2**63), 2**63 - 1][n % 3] if n < 40 else n * n),
    ("single", "float", lambda n: n % 9 - 4.25),
    ("wide", "double", lambda n: n + 0.1),
    ("d9", "decimal(9, 2)", lambda n: Decimal(f"{n - 80}.05")),
    ("d18", "decimal(18, 2)", lambda n: Decimal(f"{(-n) ** 5}.50")),
    ("d38", "decimal(38, 0)", lambda n: Decimal([10**38 - 1, 1 - 10**38][n % 2] if n < 5 else n - 90)),
    ("day", "date", lambda n: moment(n).date()),
    ("time", "time", lambda n: moment(n).time()),
    ("local", "timestamp", lambda n: moment(n).replace(tzinfo=None)),
    ("utc", "timestamptz", moment),
    ("uuid", "uuid", lambda n: uuid.UUID(int=3 ** (70 + n % 10))),
    ("text", "string", lambda n: f"é{n}" * (n % 3)),
    ("bytes", "binary", lambda n: b"\0\xff" * (n % 3)),
    ("numbers", list_of("long", 101, False), lambda n: [n, None, -n][: n % 4]),
    ("words", list_of("string", 102, True), lambda n: ["a", "bc"][: n % 3]),
    ("nothing", "string", lambda _: None),
]
REQUIRED = {"id", "words"}


def postgres_text(value):
    match value:
        case None:
            return "NULL"
        case bool():
            return "ft"[value]
        case bytes():
            return "\\x" + value.hex()
        case list():
            return "{" + ",".join(map(postgres_text, value)) + "}"
    return str(value).replace("+00:00", "+00")


def write_with_pyarrow(schema, columns):
    import pyarrow
    import pyarrow.parquet
    from pyiceberg.schema import Schema

    uuids = [value and value.bytes for value in columns["uuid"]]
    table = pyarrow.table(columns | {"uuid": uuids}, Schema.model_validate_json(schema).as_arrow())
    nested = pyarrow.array([{"a": 1, "b": [2]}] * ROWS)
    with_struct = table.add_column(0, pyarrow.field("nested", nested.type, metadata={"PARQUET:field_id": "50"}), nested)

    def write(name, rows, **options):
        pyarrow.parquet.write_table(rows, HERE / f"{name}.parquet", store_schema=False, write_statistics=False, **options)

    write("pyarrow_snappy", table, compression="snappy", row_group_size=100, write_page_checksum=True)
    # The dictionaries overflow, so later pages are PLAIN.
    small = {"write_batch_size": 50, "data_page_size": 1, "dictionary_pagesize_limit": 100}
    write("pyarrow_pages", with_struct, compression="gzip", data_page_version="2.0", **small)
    encodings = dict.fromkeys(["id", "big", "d9", "day", "local", "numbers.list.element"], "DELTA_BINARY_PACKED")
    encodings |= dict.fromkeys(["text", "d38", "nothing"], "DELTA_BYTE_ARRAY") | {"bytes": "DELTA_LENGTH_BYTE_ARRAY"}
    encodings |= dict.fromkeys(["single", "wide", "time", "uuid"], "BYTE_STREAM_SPLIT") | {"flag": "RLE"}
    write(
        "pyarrow_delta", table, compression="none", use_dictionary=False, column_encoding=encodings, store_decimal_as_integer=True
    )
    write("brotli", table.select(["id"])[:1], compression="brotli")
    write("int96", table.select(["local"])[:1], use_deprecated_int96_timestamps=True)
    write("millis", table.select(["local"])[1:2], coerce_timestamps="ms", allow_truncated_timestamps=True)
    write("no_ids", pyarrow.table({"id": [1]}))


def main():
    require_pinned("pyarrow", "pyiceberg")
    fields, columns = [], {}
    for number, (name, kind, value) in enumerate(COLUMNS, 1):
        fields.append({"id": number, "name": name, "type": kind, "required": name in REQUIRED})
        columns[name] = [value(n) if name in REQUIRED or (n + number) % 11 else None for n in range(ROWS)]
    rows = zip(*columns.values(), strict=True)
    (HERE / "rows.txt").write_text("".join("|".join(map(postgres_text, row)) + "\n" for row in rows))
    schema = json.dumps({"type": "struct", "fields": fields})
    write_with_pyarrow(schema, columns)
    subprocess.run([*JAVA, "-cp", iceberg_classpath(), "Rewrite.java", schema], cwd=HERE, check=True)


if __name__ == "__main__":
    main()
