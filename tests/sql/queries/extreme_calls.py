"""The calls that `extremes` makes: the functions of Weir's pg_proc, the operators of the manual, and all casts."""

import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from enum import Enum, auto
from pathlib import Path
from random import Random

from extreme_values import INPUT, NUMBER_FIELDS, NUMBER_PATTERN, SCALARS, TIME_FIELDS, TIME_PATTERN, TYPES, UNIT, ZONE, Domain
from wire import Connection

MANUAL = Path(__file__).resolve().parents[3] / "docs/sql-functions.md"
NOT_CALLED = {"pg_sleep", "pg_sleep_for", "pg_cancel_backend", "pg_terminate_backend"}  # they would look like a hang or a crash
GROUP_ROWS = 3
ORDERED_SET = {"mode", "percentile_cont", "percentile_disc"}
TIME_WINDOWS = {"tumble": 1, "hop": 2, "cumulate": 2, "session": 1}  # with their number of intervals
# The position of an argument that must be a constant.
CONSTANT_AT = {
    "ntile": 0,
    "lag": 1,
    "lead": 1,
    "nth_value": 1,
    "percentile_cont": 0,
    "percentile_disc": 0,
    "approx_percentile": 1,
}
ALIASES = {"name": "text", "bpchar": "text", "json": "jsonb", "oid": "int4", "regclass": "int4", "pg_node_tree": "text"}
ELEMENTS = {"anyelement", "anynonarray", "anycompatible"}
ARRAYS = {"anyarray", "anycompatiblearray"}
NUMBERS = ("int2", "int4", "int8", "numeric", "float4", "float8")
MODIFIED_TYPES = ("numeric(38,0)", "numeric(38,38)", "numeric(1,0)", "varchar(1)")
# The text arguments that have a syntax, by function and position.
INTERPRETED = {
    **{(name, 0): UNIT for name in ("date_part", "date_trunc", "extract")},
    **{(name, 0): TIME_FIELDS for name in ("to_date", "to_timestamp")},
    **{(name, 1): TIME_PATTERN for name in ("to_date", "to_timestamp", "to_char")},
    ("to_number", 0): NUMBER_FIELDS,
    ("to_number", 1): NUMBER_PATTERN,
    **dict.fromkeys((("date_trunc", 2), ("timezone", 0), ("make_timestamptz", 6)), ZONE),
}
# Syntax that is in no catalog.
SPECIAL_FORMS = {
    "{} BETWEEN {} AND {}": "anyelement anyelement anyelement",
    "{} IN ({}, {})": "anyelement anyelement anyelement",
    "{} IS DISTINCT FROM {}": "anyelement anyelement",
    "{} = ANY ({})": "anyelement anyarray",
    "{} < ALL ({})": "anyelement anyarray",
    "{} LIKE {} ESCAPE {}": "text text text",
    "{} ILIKE {}": "text text",
    "{} SIMILAR TO {}": "text text",
    "({})[{}]": "anyarray int4",
    "({})[{}][{}]": "jsonb text int4",
    "{} BETWEEN SYMMETRIC {} AND {}": "anyelement anyelement anyelement",
    "concat_ws({}, VARIADIC {})": "text anyarray",
    "CAST({} AS interval day to minute)": "interval",
    "({})[{}:{}]": "anyarray int4 int4",
    "ARRAY[{}, {}]": "anyelement anyelement",
    "CASE WHEN {} AND NOT {} OR {} IS NULL THEN {} END": "bool bool any any",
}
RANGE_OFFSETS = {
    **{name: name for name in NUMBERS},
    **dict.fromkeys(("date", "time", "timestamp", "timestamptz", "interval"), "interval"),
}


class Kind(Enum):
    """Decides the statements in which a call can occur."""

    SCALAR = auto()
    SET = auto()
    AGGREGATE = auto()
    WINDOW = auto()
    QUERY = auto()  # a whole query over the table t, which is not compared


@dataclass(frozen=True)
class Call:
    """An expression with a {} for each argument."""

    name: str
    template: str
    arguments: tuple[Domain, ...]
    kind: Kind = Kind.SCALAR
    is_function: bool = False

    def columns(self) -> dict[str, Domain]:
        """Each argument has a column of its own in the table t."""
        return {f"{one.name}_{self.arguments[:place].count(one)}": one for place, one in enumerate(self.arguments)}

    def text(self, **replacements: str) -> str:
        """The expression over its columns, some of which may be replaced."""
        return self.template.format(*(replacements.get(name, name) for name in self.columns()))

    def group_rows(self) -> int:
        """The number of consecutive rows that form one input."""
        return GROUP_ROWS if self.kind in (Kind.AGGREGATE, Kind.WINDOW) else 1

    def query(self, expression: str, condition: str = "true") -> str:
        """Selects the number k of each input, and the result x."""
        grouping = " GROUP BY 1" if self.kind == Kind.AGGREGATE else ""
        return f"SELECT id / {self.group_rows()} AS k, {expression} AS x FROM t WHERE {condition}{grouping}"


def domains_of(types: Sequence[str], rng: Random) -> tuple[Domain, ...] | None:
    """Chooses types for the polymorphic arguments. None if Weir lacks one of the types."""
    element = rng.choice(SCALARS).name
    chosen = ALIASES | dict.fromkeys(ELEMENTS, element) | dict.fromkeys(ARRAYS, f"_{element}")
    names = [rng.choice((element, "float8", rng.choice(list(TYPES)))) if one == "any" else chosen.get(one, one) for one in types]
    return tuple(TYPES[name] for name in names) if all(name in TYPES for name in names) else None


def function_call(name: str, kind: Kind, domains: tuple[Domain, ...], rng: Random) -> Call:
    """Quotes the names that otherwise have a special syntax."""
    arguments = [INTERPRETED.get((name, place), one) if one.name == "text" else one for place, one in enumerate(domains)]
    if name == "to_char" and domains[0].name in NUMBERS:
        arguments[1] = NUMBER_PATTERN
    places = ["{}"] * len(arguments)
    if (place := CONSTANT_AT.get(name, len(places))) < len(places):
        del arguments[place]
        places[place] = constant("int4", rng) if kind == Kind.WINDOW else rng.choice(("0", "0.5", "1", constant("float8", rng)))
    callee = f'"{name}"' if name in ("extract", "position") else name
    if name in ORDERED_SET:
        template = f"{callee}({', '.join(places[:-1])}) WITHIN GROUP (ORDER BY {{}})"
    elif kind == Kind.AGGREGATE:
        template = f"{callee}({', '.join(places) or '*'}{' ORDER BY id' if name.endswith('_agg') else ''})"
    else:
        template = f"{callee}({', '.join(places)}){' OVER (ORDER BY id)' if kind == Kind.WINDOW else ''}"
    return Call(name, template, tuple(arguments), kind, is_function=True)


def functions(weir: Connection, postgres: Connection, rng: Random) -> Iterator[Call]:
    """Where Weir's catalog does not state the types, PostgreSQL's signatures of the same function supply them."""
    type_names = dict(postgres.run("SELECT oid, typname FROM pg_type").rows)
    query = "SELECT proname, prokind, proretset, proargtypes, provariadic FROM pg_proc WHERE prosrc <> ''"
    ours = weir.run(query).rows
    if not ours:
        raise SystemExit("extremes: pg_proc lists no functions")
    names = {row[0] for row in ours} - NOT_CALLED - set(TIME_WINDOWS)
    for name, letter, returns_set, oids, variadic in sorted({*ours, *postgres.run(query).rows}):
        types = [type_names[oid] for oid in oids.split()]
        if variadic != "0":
            types[-1:] = [type_names[variadic]] * rng.randint(1, 4)
        if name in names and (domains := domains_of(types, rng)) is not None:
            kind = {"a": Kind.AGGREGATE, "w": Kind.WINDOW}.get(letter, Kind.SET if returns_set == "t" else Kind.SCALAR)
            yield function_call(name, kind, domains, rng)


def operators(postgres: Connection, rng: Random) -> Iterator[Call]:
    """Weir's pg_operator is empty, so the manual supplies the names and PostgreSQL the operand types."""
    section = MANUAL.read_text(encoding="utf-8").split("## Operators")[1].split("\n## ")[0]
    names = set(re.findall(r"`([^`]+)`", section.replace("\\|", "|")))
    query = """SELECT oprname, l.typname, r.typname FROM pg_operator
               LEFT JOIN pg_type l ON l.oid = oprleft JOIN pg_type r ON r.oid = oprright ORDER BY 1, 2, 3"""
    for name, left, right in postgres.run(query).rows:
        if name in names and (domains := domains_of([left, right] if left else [right], rng)):
            yield Call(name, f"{{}} {name} {{}}" if left else f"{name} {{}}", domains)
    for template, types in SPECIAL_FORMS.items():
        yield Call(template, template, domains_of(types.split(), rng))


def casts() -> Iterator[Call]:
    """Between all scalar types, and between text and arrays."""
    for target in (*(one.type for one in SCALARS), *MODIFIED_TYPES):
        for source in (*SCALARS, INPUT):
            yield Call(f"::{target}", f"CAST({{}} AS {target})", (source,))
    for element in SCALARS:
        yield Call("::text", "CAST({} AS text)", (TYPES[f"_{element.name}"],))
        yield Call("::array", f"CAST({{}} AS {element.type}[])", (INPUT,))


def constant(type_name: str, rng: Random) -> str:
    """For clauses that accept no columns. Most of them also reject casts of integers, and negative values."""
    domain = TYPES[type_name]
    value = min(rng.sample(domain.values, 2), key=lambda one: one.startswith("-"))
    return {"int4": value, "int8": value, "interval": f"INTERVAL '{value}'"}.get(type_name, domain.literal(value))


def frames(rng: Random) -> Iterator[Call]:
    """Window frames with extreme offsets."""
    modes = [("RANGE", *types) for types in RANGE_OFFSETS.items()] + [("GROUPS", "int4", "int8"), ("ROWS", "int4", "int8")]
    for mode, key, offset in modes:
        sides = sorted(rng.choices(("PRECEDING", "FOLLOWING"), k=2), reverse=True)
        first, last = (f"{constant(offset, rng)} {side}" for side in sides)
        order = rng.choice(("ASC", "DESC")) + (", id" if mode == "ROWS" else "")
        yield Call(mode, f"count(*) OVER (ORDER BY {{}} {order} {mode} BETWEEN {first} AND {last})", (TYPES[key],), Kind.WINDOW)


def clauses(rng: Random) -> Iterator[Call]:
    """Time windows and limits."""
    for name, count in TIME_WINDOWS.items():
        for time in ("timestamp", "timestamptz"):
            sizes = ", ".join(constant("interval", rng) for _ in range(count + rng.randint(0, 1)))
            query = f"SELECT window_start, window_end, count(*) FROM {name}(t, {{}}, {sizes}) GROUP BY 1, 2"
            yield Call(name, query, (TYPES[time],), Kind.QUERY)
    for domain in TYPES.values():
        limits = f"LIMIT {constant('int8', rng)} OFFSET {constant('int8', rng)}"
        yield Call("LIMIT", f"SELECT DISTINCT {{}} FROM t ORDER BY 1 {limits}", (domain,), Kind.QUERY)


def all_calls(weir: Connection, postgres: Connection, rng: Random) -> list[Call]:
    """Each call once, in random order."""
    calls = list(
        dict.fromkeys((*functions(weir, postgres, rng), *operators(postgres, rng), *casts(), *frames(rng), *clauses(rng)))
    )
    rng.shuffle(calls)
    return calls
