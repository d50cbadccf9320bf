"""Unmodified PostgreSQL drivers, each run by a small program in clients/sql, clients/pgx or clients/tokio.

All query the same data (sql_shop.py) and cover every type, parameters, paging, COPY, errors, an aborted transaction, query
cancellation, and reuse of the connection afterwards. Kafka has no equivalent.
"""

import json
import os

from harness import HERE, case
from sql_shop import COPIED, EVERY_TYPE, IDS, PAGES, RELATIONS, STATES, TYPES, same, shop

ROW = [*EVERY_TYPE.values()]
# The text form, for clients that do not convert values.
WORDS = [
    "7",
    "70000",
    "9007199254740993",
    "-0.0012",
    "2.50",
    "1.5",
    "it's żółć",
    "t",
    None,
    "2026-03-29",
    "2026-03-29 01:30:00.25",
]
WORDS += ["2026-03-29 01:00:00+00", "1 day 02:00:00", '{"a": [1, null]}', "{1,NULL,3}", '{a,"b,\\"c"}']
LINES = "ann\t30.00\nbob\t37.50\ncleo\t45.00\ndan\t25.00\n"


def ask(t, line, **environment):
    """The results of one program."""
    with shop(t) as (host, port):
        done = t.run([*line, host, port], env={**os.environ, "TZ": "UTC", **environment})
    return json.loads(done.out)


def ask_python(t, name):
    return ask(t, [t.clients.get("python"), os.path.join(HERE, "clients", "sql", f"with_{name}.py")])


@case(needs="python")
def sql_psycopg3(t):
    """psycopg 3: text and binary rows, parameters, a savepoint, COPY, server-side cursors, errors, cancel."""
    if t.is_kafka:
        return
    by_least = [[["ann"], ["bob"], ["cleo"], ["dan"]], [["ann"], ["bob"], ["cleo"], ["dan"]], [["bob"], ["cleo"]], []]
    wanted = {
        "names": [*EVERY_TYPE],
        "every type": ROW,
        "every type, binary": ROW,
        "parameters": [["ann", "30.00"], ["cleo", "45.00"]],
        "again": by_least * 2,
        "text": ["it's; DROP VIEW per_customer --", True],
        "array": [["bob"], ["dan"]],
        "mistakes": STATES,
        "aborted": ["22012", "25P02", "INERROR"],
        "savepoint": ["goes on"],
        "copy": COPIED,
        "pages": [*PAGES, []],
        "cancelled": "57014",
        "afterwards": [10],
    }
    same(ask_python(t, "psycopg3"), wanted)


@case(needs="python")
def sql_asyncpg(t):
    """asyncpg: binary format, inferred parameter types, cursors, COPY, a pool that resets its sessions."""
    if t.is_kafka:
        return
    binary = {**EVERY_TYPE, "document": '{"a": [1, null]}'}
    del binary["numbers"]  # asyncpg looks their type up with WITH RECURSIVE
    wanted = {
        "every type": [*binary.values()],
        "types of parameters": ["int8", "numeric", "timestamptz", "text"],
        "types of columns": [TYPES[name].replace("_text", "text[]") for name in binary],
        "parameters": ["ann"],
        "array": ["bob", "dan"],
        "values": ['{"a": 1}', "-12345.678", 0.1, None],
        "mistakes": STATES,
        "aborted": ["22012", "25P02"],
        "one by one": IDS,
        "pages": [*PAGES, []],
        "copy": COPIED,
        "cancelled": "and goes on",
        "afterwards": 10,
    }
    same(ask_python(t, "asyncpg"), wanted)


@case(smoke=False, needs="python")
def sql_psycopg2(t):
    """psycopg 2: client-side parameters, COPY, a named cursor, errors, cancel."""
    if t.is_kafka:
        return
    wanted = {
        "every type": ROW,
        "parameters": [["ann", "30.00"], ["cleo", "45.00"], ["dan", "25.00"]],
        "text": ["it's; DROP VIEW per_customer --", True],
        "array": [["bob"], ["dan"]],
        "mistakes": STATES,
        "aborted": ["22012", "25P02"],
        "copy": COPIED,
        "one by one": IDS,
        "cancelled": "57014",
        "afterwards": [10],
    }
    same(ask_python(t, "psycopg2"), wanted)


@case(smoke=False, needs="python")
def sql_sqlalchemy(t):
    """SQLAlchemy 2 over both psycopgs: the inspector, table reflection, stream_results."""
    if t.is_kafka:
        return
    kinds = "SMALLINT INTEGER BIGINT NUMERIC NUMERIC(12,_2) DOUBLE_PRECISION TEXT BOOLEAN TEXT DATE TIMESTAMP TIMESTAMP INTERVAL"
    kinds += " JSONB ARRAY ARRAY"
    wanted = {
        "dialect": ["postgresql", "public"],
        "schemas": True,
        "views": sorted(RELATIONS),
        "tables": [],
        "has": [True, False],
        "columns": [[name, kind.replace("_", " "), True] for name, kind in zip(EVERY_TYPE, kinds.split(), strict=True)],
        "keys": [[], [], []],
        "definition": True,
        "every type": ROW,
        "parameters": [["cleo", "45.00"]],
        "total": "137.50",
        "pages": PAGES,
        "mistake": 'column "nothing" does not exist',
        "afterwards": 10,
    }
    found = ask_python(t, "sqlalchemy")
    for driver in ("psycopg2", "psycopg"):
        found[driver]["views"] = [name for name in found[driver]["views"] if name in RELATIONS]
        same(found[driver], wanted)


@case(smoke=False, needs="python")
def sql_pandas(t):
    """pandas: read_sql with parameters, read_sql_table, a chunked result, to_sql that replaces a table."""
    if t.is_kafka:
        return
    wanted = {
        "sales": [6, 112.5, "2026-03-29T10:00:00+00:00"],
        "types": ["str", "int64", "float64", "datetime64[us, UTC]"],
        "table": [["ann", 2, 30.0], ["bob", 3, 37.5], ["cleo", 3, 45.0], ["dan", 2, 25.0]],
        "parts": PAGES,
        "replaced": [[[1]], [[2]], [["many", 2026]]],
    }
    same(ask_python(t, "pandas"), wanted)


@case(smoke=False, needs="python")
def sql_odbc(t):
    """psqlODBC, as office applications use it: table and column lists, parameters, UseDeclareFetch, errors, cancel."""
    if t.is_kafka:
        return
    wanted = {
        "tables": [[name, "VIEW"] for name in sorted(RELATIONS)],
        "columns": [[name, kind, 1] for name, kind in TYPES.items()],
        "keys": [],
        "foreign keys": [[], []],
        "indexes": [],
        "types": True,
        "every type": [*ROW[:7], "1", *ROW[8:11]],
        "parameters": [["ann", "30.00"], ["cleo", "45.00"]],
        "mistakes": STATES,
        "aborted": ["22012", "none"],  # the driver rolls back to a savepoint
        "one by one": IDS[2:],
        "cancelled": "57014",
        "afterwards": 10,
    }
    found = ask_python(t, "odbc")
    found["tables"] = [row for row in found["tables"] if row[0] in RELATIONS]
    same(found, wanted)


@case(smoke=False, needs="jdbc")
def sql_jdbc(t):
    """pgjdbc: DatabaseMetaData, a statement repeated until it uses binary rows, fetchSize, COPY, savepoints, cancel."""
    if t.is_kafka:
        return
    found = ask(t, t.clients.get("jdbc"))
    found["relations"] = [row for row in found["relations"] if row[0] in RELATIONS]
    found["columns"] = [row[:2] for row in found["columns"]]
    wanted = {
        "product": "PostgreSQL 15",
        "schemas": ["public"],
        "relations": [[name, "VIEW"] for name in sorted(RELATIONS)],
        "views": ["per_customer"],
        "columns": [[*one] for one in TYPES.items()],
        "keys": [],
        "indexes": [],
        "foreign keys": [],
        "procedures": [],
        "types": True,
        "every type": WORDS,
        "every type, binary": [*WORDS[:-2], '{"1",NULL,"3"}', '{"a","b,\\"c"}'],  # the driver formats arrays itself
        "parameters": [["ann"], ["cleo"]],
        "parameters known": "date",
        "text": [["it's; DROP VIEW per_customer --", "2026-03-29"]],
        "pages": [[str(number)] for number in IDS],
        "copy": LINES,
        "states": ["22012", "25P02", "42703", "none"],
        "cancelled": "57014",
        "afterwards": [["10"]],
    }
    same(found, wanted)


@case(smoke=False, needs="node")
def sql_node(t):
    """node-postgres: named statements, multiple statements, pg-cursor outside a transaction, statement_timeout."""
    if t.is_kafka:
        return
    found = ask(t, ["node", os.path.join(HERE, "clients", "sql", "with_node.js")], NODE_PATH=t.clients.get("node"))
    changed = {"big": "9007199254740993", "day": "2026-03-29T00:00:00.000Z", "local": "2026-03-29T01:30:00.250Z"}
    changed |= {"moment": "2026-03-29T01:00:00.000Z", "length": {"days": 1, "hours": 2}}
    wanted = {
        "every type": [*{**EVERY_TYPE, **changed}.values()],
        "parameters": [["ann", "30.00"], ["cleo", "45.00"]],
        "again": [["bob", "37.50"], ["cleo", "45.00"]],
        "text": [["it's; --", {"a": [1]}, None]],
        "several": [{"a": 1}, {"b": 2}],
        "aborted": ["22012", "25P02"],
        "pages": [[str(number) for number in page] for page in PAGES],
        "afterwards": "10",
        "out of time": ["57014", "none"],
    }
    same(found, wanted)


@case(smoke=False, needs="go-pgx")
def sql_pgx(t):
    """pgx in each of its five modes, a batch, COPY, cancel."""
    if t.is_kafka:
        return
    found = ask(t, [t.clients.get("go-pgx")])
    every = {name: value for name, value in EVERY_TYPE.items() if name not in ("exact", "price", "length")}
    every |= {"day": "2026-03-29T00:00:00Z", "local": "2026-03-29T01:30:00.25Z", "moment": "2026-03-29T01:00:00Z"}
    one = {"every type": every, "decimals": ["-0.0012", "2.50"], "parameters": ["ann", "cleo"], "aborted": ["22012", "25P02"]}
    wanted = dict.fromkeys(("cache_statement", "cache_describe", "describe_exec", "exec", "simple_protocol"), one)
    same(found, {**wanted, "copy": LINES, "batch": [0, 2, 4], "cancelled": "57014", "afterwards": 10})


@case(smoke=False, needs="rust-tokio")
def sql_tokio(t):
    """tokio-postgres: binary format, a portal fetched in pages, COPY, cancel."""
    if t.is_kafka:
        return
    wanted = {
        "types": [*TYPES.values()],
        "every type": [value for name, value in EVERY_TYPE.items() if name not in ("day", "local", "moment", "length")],
        "types of parameters": ["int8", "numeric", "_text"],
        "parameters": ["ann", "cleo"],
        "pages": [*PAGES, []],
        "aborted": ["22012", "25P02"],
        "copy": LINES,
        "cancelled": "57014",
        "afterwards": 10,
    }
    same(ask(t, [t.clients.get("rust-tokio")]), wanted)
