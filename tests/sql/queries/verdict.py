"""Whether Weir's outcome of a statement agrees with PostgreSQL's, and the documented differences."""

import math
import re
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from decimal import Decimal

from sorts import ARRAY_OF
from wire import Outcome, Row

NUMERIC, FLOAT8, JSONB, TEXT, VARCHAR = 1700, 701, 3802, 25, 1043
NUMERIC_ARRAY, FLOAT8_ARRAY, TEXT_ARRAY, VARCHAR_ARRAY = 1231, 1022, 1009, 1015
WITH_NUMERIC = {NUMERIC, JSONB, NUMERIC_ARRAY}
WITH_NUMBERS = WITH_NUMERIC | {FLOAT8, FLOAT8_ARRAY}
NUMBER = re.compile(r"-?\d+(\.\d+)?(e[-+]?\d+)?")


def by_value(outcome: Outcome) -> list[Row]:
    """The rows with each number in one form: of equal values, 1.0 and 1.00, a group may show either."""

    def plain(number: re.Match[str]) -> str:
        return f"{Decimal(number[0]):.37e}" if Decimal(number[0]) else "0"

    def cell(value: str | None, oid: int) -> str | None:
        return NUMBER.sub(plain, value) if value is not None and oid in WITH_NUMBERS else value

    return [tuple(map(cell, row, outcome.types, strict=True)) for row in outcome.rows]


def same_types(theirs: Outcome, ours: Outcome) -> bool:
    """varchar is text in Weir."""
    return [{VARCHAR: TEXT, VARCHAR_ARRAY: TEXT_ARRAY}.get(oid, oid) for oid in theirs.types] == ours.types


def same_rows(theirs: Outcome, ours: Outcome, *, is_sorted: bool = False, is_exact: bool = False) -> bool:
    """The same SQLSTATE, or the same types and rows."""
    if theirs.state or ours.state:
        return theirs.state == ours.state
    rows = [outcome.rows if is_exact else by_value(outcome) for outcome in (theirs, ours)]
    return same_types(theirs, ours) and (
        rows[0] == rows[1] if is_sorted else sorted(rows[0], key=str) == sorted(rows[1], key=str)
    )


@dataclass(frozen=True)
class Difference:
    """A difference that the manual states. `phrase` must occur in the SQL reference or docs/sql-differences.md."""

    phrase: str
    statement: str  # a regular expression
    applies: Callable[[Outcome, Outcome], bool]  # to PostgreSQL's outcome and Weir's


def rejected(state: str, message: str = "") -> Callable[[Outcome, Outcome], bool]:
    """Weir returns this error."""
    return lambda _, ours: ours.state == state and re.search(message, ours.message) is not None


def accepted(*states: str) -> Callable[[Outcome, Outcome], bool]:
    """PostgreSQL rejects the statement for its types; Weir accepts the types."""
    return lambda theirs, ours: theirs.state in states and ours.state[:2] in ("", "22")


def close(digits: int) -> Callable[[Outcome, Outcome], bool]:
    """Both return one number, and the numbers agree in the first digits."""

    def applies(theirs: Outcome, ours: Outcome) -> bool:
        values = [str(value) for outcome in (theirs, ours) for row in outcome.rows for value in row]
        if not same_types(theirs, ours) or len(values) != 2 or not all(map(NUMBER.fullmatch, values)):
            return False
        return math.isclose(float(values[0]), float(values[1]), rel_tol=10.0**-digits)

    return applies


def has_wide_number(theirs: Outcome, _: Outcome) -> bool:
    """PostgreSQL returns a numeric, also inside jsonb or an array, that Weir's numeric cannot hold."""
    values = [value for row in theirs.rows for value, oid in zip(row, theirs.types, strict=True) if value and oid in WITH_NUMERIC]
    is_wide = any(len(re.sub(r"^-?0*|\.", "", number[0])) > 38 for value in values for number in NUMBER.finditer(value))
    return is_wide or any("NaN" in value or "Infinity" in value for value in values)


IRREGULAR_TIME = re.compile(r'"(-?[\d.]+|[\[{].*|%|_|,|\(|\d+-\d+-\d+.*)"')
UNTYPED = r"'(?:[^']|'')*'(?!::)|NULL(?!::)"
ARRAY = r"\[\]|a_(" + "|".join(ARRAY_OF.values()) + r")\b"
DIFFERENCES = [
    Difference("38 digits, no NaN, no infinity", "", has_wide_number),
    Difference("The last digit can differ", r"\b(cbrt|exp|ln|log|log10|power|pow)\(|\^", close(14)),
    Difference("`stddev` of large numbers", r"stddev", close(9)),
    Difference("`width_bucket` just below its upper bound", r"width_bucket.*e-?300", lambda *both: all(one.rows for one in both)),
    Difference("`variance` and `stddev` of `double precision`", r"(var_pop|stddev).*double precision", close(9)),
    Difference(
        "a percentile of an empty set", r"percentile", lambda theirs, ours: theirs.state == "22003" and ours.rows == [(None,)]
    ),
    Difference("an array of fractions", r"percentile_cont\([^)]*\[\]", rejected("42883")),
    Difference(
        "a malformed date or interval",
        r"date|interval",
        lambda theirs, ours: (
            theirs.state[:2] in ("", "22") and ours.state == "22007" and IRREGULAR_TIME.search(ours.message) is not None
        ),
    ),
    Difference("| `text` | `varchar`, `char` |", r"pg_typeof", lambda theirs, ours: theirs.rows == [("character varying",)]),
    Difference(
        "arrays without a common element type", ARRAY, lambda theirs, ours: (theirs.state, ours.state) == ("42846", "42804")
    ),
    Difference(
        "an invalid literal after a constant in `coalesce`",
        r"coalesce\(",
        lambda theirs, ours: theirs.state[:2] == "22" and not ours.state,
    ),
    Difference("`\\b` in a regular expression", r"SIMILAR TO .*\\b", lambda *both: all(one.rows for one in both)),
    Difference("a pattern that ends in its escape character", "LIKE", rejected("22025")),
    Difference("`jsonb` is the only JSON type", r"json_strip_nulls", lambda theirs, ours: bool(theirs.rows and ours.rows)),
    Difference("an untyped literal or NULL where PostgreSQL cannot choose a type", UNTYPED, accepted("42725", "42804")),
    Difference("a NULL of another type as an argument", r"NULL::", accepted("42883", "42846")),
    Difference("an array where text or jsonb is expected", ARRAY, accepted("42883", "42846")),
    Difference(
        "a string or an array of any type as a JSON path",
        r"jsonb_(set|insert|exists|delete)|_path|#>|#-|\?[|&]",
        accepted("42883"),
    ),
    Difference("the flag `g` in `regexp_match`", r"regexp_(match|like|split_to_\w+)\(.*'gi?'\)", accepted("22023")),
    Difference(
        "NULL in a JSON path", r"(jsonb_set|jsonb_insert|#-|#>|_path).*(NULL|a_texts)", lambda theirs, _: theirs.state == "22004"
    ),
    Difference("`AM` in `to_char` from the 24th hour on", r"to_char\('24:00'", lambda _, ours: ours.rows == [("12 PM",)]),
    Difference("`right(text, -2147483648)`", r"right\(.*-2147483648", lambda _, ours: ours.rows == [("",)]),
    Difference("PostgreSQL 15 lets the fields wrap around", r"make_interval", rejected("22008")),
]


def documented(statement: str, theirs: Outcome, ours: Outcome, among: Sequence[Difference] = DIFFERENCES) -> Difference | None:
    """The documented difference that explains two outcomes."""
    return next((one for one in among if re.search(one.statement, statement, re.DOTALL) and one.applies(theirs, ours)), None)
