"""The types of generated columns and expressions, by their short names in the pattern files, with values of each."""

import random
from dataclasses import dataclass


@dataclass(frozen=True)
class Sort:
    """A type. Its `values` are few and small, so that rows match and nothing overflows; `edges` are for single calls."""

    spellings: tuple[str, ...]  # the first is used in casts
    values: tuple[str, ...]
    edges: tuple[str, ...] = ()
    element: str = ""  # of an array


def split(values: str) -> tuple[str, ...]:
    """Values between semicolons."""
    return tuple(values.split(";"))


SORTS = {
    "bool": Sort(("boolean", "bool"), split("true;false")),
    "small": Sort(("smallint", "int2"), split("0;1;2;-3;7"), split("32767;-32768")),
    "int": Sort(("integer", "int", "int4"), split("0;1;2;3;4;7;-1"), split("2147483647;-2147483648;31;32;100;-100;2026")),
    "big": Sort(("bigint", "int8"), split("0;1;2;-5;5000000000"), split("9223372036854775807;-9223372036854775808;64")),
    "numeric": Sort(
        ("numeric", "decimal", "numeric(10,2)"),
        split("0.50;1.00;1.25;-2.50;2.00;10.75"),
        split("0;0.000;1;-1;2.5;-0.5;0.0001;12345.6789;99999999999.995;1000000"),
    ),
    "float": Sort(
        ("double precision", "float8", "float"),
        split("0.5;1;-2.25;2;1024"),
        split("0;-0;0.1;-1;2.5;1e15;1e-7;1e300;-1e300;1e-300;NaN;Infinity;-Infinity"),
    ),
    "text": Sort(
        ("text", "varchar"),
        split(';a;b;mug;Berlin;x y;zażółć;it\'s;"q",{z}'),
        split("%;_;a%;\\;a\\b; a ;1;-12;1.5;t;NULL;null;2026-03-29;1 day;{1,2};[1];A-b_c d;(;ß;😀;a\nb;aaa;,"),
    ),
    "date": Sort(("date",), split("2020-02-29;2020-03-01;2019-12-31"), split("0001-01-01;0044-03-15 BC;9999-12-31;2021-01-03")),
    "stamp": Sort(
        ("timestamp",),
        split("2020-03-01 00:00:00;2020-03-01 10:02:00;2020-01-31 23:59:59.5"),
        split("0001-01-01 00:00:00;1969-12-31 23:59:59.999999;9999-12-31 12:00:00;0044-03-15 12:00:00 BC"),
    ),
    "time": Sort(
        ("timestamptz", "timestamp with time zone"),
        split("2020-03-01 00:00:00+00;2020-03-01 10:02:00+00;2020-03-01 10:47:30+00;2020-03-01 13:00:00+02"),
        split("1970-01-01 00:00:00+00;1900-02-28 23:59:59.25+00;2024-12-30 00:30:00+05:30"),
    ),
    "span": Sort(
        ("interval",),
        split("90 minutes;1 month 2 days;-3 days;00:00:01.5"),
        split("0;30 days;1 month;24 hours;-23 hours -10 minutes;1 year -1 day;-14 months;100 hours;1 day -1 second"),
    ),
    "json": Sort(
        ("jsonb",),
        split('{"a": 1, "b": [1, 2, null]};{"a": 2};[1, "x"];"mug";3;null;{}'),
        split('[];true;1.50;[[1, [2]], {"a": null}];{"b": {"c": "\\u00e9\\n"}, "aa": 1e2};""'),
    ),
    "ints": Sort(("integer[]", "int4[]"), split("{1,2,3};{};{3,NULL,1};{2}"), split("{NULL};{2147483647,0}"), "int"),
    "texts": Sort(("text[]",), split('{mug,a};{};{a,NULL,"x y"};{b}'), split('{""};{"NULL",NULL};{b,0};{a,-1}'), "text"),
    "bigs": Sort(("bigint[]",), split("{5000000000,1};{};{NULL,2}"), (), "big"),
    "bools": Sort(("boolean[]",), split("{t,f};{};{NULL,t}"), (), "bool"),
    "numerics": Sort(("numeric[]",), split("{1.25,0.50};{};{NULL,2.00}"), (), "numeric"),
    "floats": Sort(("float8[]",), split("{0.5,1024};{};{NULL,2}"), split("{NaN,-Infinity}"), "float"),
    "dates": Sort(("date[]",), split("{2020-02-29,2019-12-31};{};{NULL}"), (), "date"),
    "times": Sort(("timestamptz[]",), split('{"2020-03-01 10:02:00+00",NULL};{}'), (), "time"),
    "spans": Sort(("interval[]",), split('{"90 minutes","-3 days"};{};{NULL}'), (), "span"),
}
ARRAY_OF = {sort.element: name for name, sort in SORTS.items() if sort.element}
WEIGHTS = [{"int": 10, "text": 8, "numeric": 4}.get(name, 0.6 if sort.element else 2) for name, sort in SORTS.items()]


def any_sort(rng: random.Random) -> str:
    """A type; the common ones more often."""
    return rng.choices(list(SORTS), WEIGHTS)[0]


def quoted(value: str | None) -> str:
    """A literal of unknown type."""
    return "NULL" if value is None else "'" + value.replace("'", "''") + "'"


def literal(sort: str, value: str | None) -> str:
    """A literal of a type."""
    if sort == "bool" and value is not None:
        return value
    if sort == "int" and value is not None:
        return f"({value})" if value.startswith("-") else value
    return f"{quoted(value)}::{SORTS[sort].spellings[0]}"


def any_value(rng: random.Random, sort: str, *, has_edges: bool = False) -> str | None:
    """A value as text, or None for NULL."""
    return None if rng.random() < 0.12 else rng.choice(SORTS[sort].values + (SORTS[sort].edges if has_edges else ()))
