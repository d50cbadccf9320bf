"""Steps for the types real, time, uuid and bytea: a table and a source, views that group, join and sort by each, and probes."""

import random
import re

from scenario import Kind, Step
from sorts import SORTS, Sort, quoted, split

OWN_SORTS = {
    "real": Sort(
        ("real", "float4"),
        split("0.5;1;-2.25;1024"),  # their sums are exact, in any order
        split("0;-0;0.1;1.1;16777217;50000012;1234567;1e-40;3.4e38;-3.4e38;1e-7;NaN;Infinity;-Infinity"),
    ),
    "clock": Sort(("time", "time without time zone"), split("00:00;09:30:00.25;23:59:59.999999;12:00;24:00"), split("2:05 PM")),
    "uuid": Sort(
        ("uuid",),
        (
            "00000000-0000-0000-0000-000000000000",
            "00010001-0001-0001-0001-000100010001",
            "a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11",
            "FFFFFFFFFFFFFFFFFFFFFFFFFFFFFFFF",
        ),
    ),
    "bytes": Sort(("bytea",), split(r"\x;\x00;\x0001;\x01;\xfe;weir"), split(r"\xc3a9;a\\b\000;\x" + "f1" * 60)),
}
ALL_SORTS = SORTS | OWN_SORTS
PROBES = """\
{own}::{text|real|float8|numeric|integer|time|interval|timestamp|uuid|bytea|jsonb}
{int|big|numeric|float|stamp|time|span|date|json}::{float4|time without time zone}
{real} {+|-|*|/|%|=|<|>=|IS DISTINCT FROM} {real|small|int|big|numeric|float}
{int|numeric|float} {+|/|=|<} {real}
{-|abs|round|sqrt|sign}({real})
{coalesce|nullif|greatest}({real|int|numeric|float}, {real|int|numeric|float})
{real|int} IN ({real|numeric}, {real|numeric})
{own} {=|<>|<|>=|IS NOT DISTINCT FROM} {own}
{coalesce|least|nullif}({own}, {own|stamp|text})
{clock} {+|-} {span|clock|date}
{date|span|stamp|time} {+|-} {clock}
extract({hour|minute|second|milliseconds|epoch|day} FROM {clock})
date_part('{hour|microseconds|epoch}', {clock})
to_char({clock}, '{HH24:MI:SS.US|HH12 AM}')
make_time({int}, {int}, {float})
localtime IS NULL
{length|octet_length|md5}({bytes})
concat({bytes} || {bytes}, {text} || {own})
substring({bytes}, {int}, {int})
substr({bytes}, {int})
position({bytes} IN {bytes})
get_byte({bytes}, {int})
set_byte({bytes}, {int}, {int})
encode({bytes}, '{hex|base64|escape|other}')
decode({text}, '{hex|base64|escape}')
convert_from({bytes}, 'UTF8')
convert_to({text}, 'UTF8')
ARRAY[{own}, NULL]::text
to_jsonb(ARRAY[{clock|uuid|bytes}])
""".splitlines()
VIEWS = [
    "SELECT C, count(*) AS n FROM typed GROUP BY C",
    "SELECT C, id % 2 AS odd, count(DISTINCT id) AS n FROM typed_events GROUP BY 1, 2",
    "SELECT t.id, e.C FROM typed t LEFT JOIN typed_events e ON t.C = e.C",
    "SELECT t.id, e.id AS other FROM typed t JOIN typed_events e ON t.C < e.C",
    "SELECT id, C, ARRAY[C] AS list FROM typed ORDER BY C DESC, id LIMIT 3",
    "SELECT id, C, rank() OVER (ORDER BY C) AS place, lag(C) OVER (ORDER BY id) AS previous FROM typed",
]
AGGREGATES = (
    "min(a_real) AS a, max(a_clock) AS b, sum(a_real) AS c, avg(a_real) AS d, sum(a_clock) AS e, "
    "array_agg(a_uuid ORDER BY a_uuid) AS f, string_agg(a_bytes, '\\x2c' ORDER BY a_bytes) AS g"
)
FRAMES = (
    "SELECT id, count(*) OVER (ORDER BY a_real RANGE 0.5 PRECEDING) AS a, "
    "count(*) OVER (ORDER BY a_clock RANGE BETWEEN INTERVAL '10 hours' PRECEDING AND INTERVAL '1 hour' FOLLOWING) AS b FROM typed"
)


def value_of(rng: random.Random, sort: str, *, has_edges: bool = False) -> str:
    """A literal of unknown type, sometimes NULL."""
    values = ALL_SORTS[sort].values + (ALL_SORTS[sort].edges if has_edges else ())
    return quoted(None if rng.random() < 0.1 else rng.choice(values))


def probe(rng: random.Random, pattern: str) -> str:
    """A query for the pattern. All {own} have the same type."""
    own = rng.choice(list(OWN_SORTS))

    def filled(placeholder: re.Match[str]) -> str:
        choices = placeholder[1].split("|")
        choice = rng.choice(choices)
        if not all(one == "own" or one in ALL_SORTS for one in choices):
            return choice
        sort = own if choice == "own" else choice
        return f"{value_of(rng, sort, has_edges=True)}::{ALL_SORTS[sort].spellings[0]}"

    return "SELECT " + re.sub(r"\{([^}]*)\}", filled, pattern)


def write_steps(rng: random.Random, ids: range) -> list[Step]:
    """New rows and records, an update and a delete, then the comparison of the views."""

    def rows() -> str:
        return ", ".join(f"({number}, {', '.join(value_of(rng, sort) for sort in OWN_SORTS)})" for number in ids)

    changed, condition = rng.sample(list(OWN_SORTS), 2)
    produce = f"INSERT INTO typed_events VALUES {rows()} RETURNING jsonb_build_object('value', typed_events)"
    return [
        Step(Kind.WRITE, f"INSERT INTO typed VALUES {rows()}"),
        Step(Kind.RECORDS, produce, "typed_events"),
        Step(Kind.WRITE, f"UPDATE typed SET a_{changed} = {value_of(rng, changed)} WHERE id % 3 = {rng.randrange(3)}"),
        Step(Kind.WRITE, f"DELETE FROM typed WHERE a_{condition} = {value_of(rng, condition)}"),
        Step(Kind.CHECK),
    ]


def type_steps(rng: random.Random) -> list[Step]:
    """The steps use no other object, so they can follow any scenario."""
    columns = ", ".join(f"a_{name} {rng.choice(sort.spellings)}" for name, sort in OWN_SORTS.items())
    source = f"typed_events (id integer, {columns})"
    queries = [re.sub(r"\bC\b", f"a_{sort}", view) for sort in OWN_SORTS for view in VIEWS]
    queries += [f"SELECT {AGGREGATES} FROM typed", f"SELECT {AGGREGATES} FROM typed_events", FRAMES]
    return [
        Step(Kind.WRITE, f"CREATE TABLE typed (id integer PRIMARY KEY, {columns})"),
        Step(Kind.TOPIC, "2", "typed_events"),
        Step(Kind.WRITE, f"CREATE SOURCE {source} WITH (topic = 'typed_events')", postgres=f"CREATE TABLE {source}"),
        *(Step(Kind.VIEW, query, f"typed_{number}") for number, query in enumerate(queries)),
        *write_steps(rng, range(8)),
        Step(rng.choice([Kind.STOP, Kind.KILL])),
        *write_steps(rng, range(8, 14)),
        *(Step(Kind.SORTED, f"SELECT id, a_{sort} FROM typed ORDER BY 2, 1") for sort in OWN_SORTS),
        *(Step(Kind.PROBE, probe(rng, pattern)) for pattern in PROBES for _ in range(8)),
    ]
