"""Classifies the outcomes of a call with extreme values."""

import math
import re
from collections.abc import Callable
from enum import StrEnum

from verdict import Difference, documented, rejected, same_rows
from wire import Outcome

UNDEFINED = ("42883", "42846")  # no such function or cast
LIMITS = ("53", "54", "57")  # the SQLSTATE classes of exceeded limits, which differ between the servers
# These depend on the server, the session or the time, or have the type json, which is jsonb in Weir.
NOT_COMPARED = re.compile(
    r"(has_|pg_(?!size_pretty)|to_reg|inet_|current_|json_|txid_).*|.*(_description|to_json)|(clock|statement|transaction)_timestamp"
    r"|now|random|gen_random_uuid|version|format_type|getdatabaseencoding|row_security_active|set_config"
)


class Verdict(StrEnum):
    """The last two fail the test."""

    EQUAL = "equal"
    OTHER_ERROR = "rejected by both with different codes"
    UNSUPPORTED = "unsupported by one server"
    DOCUMENTED = "documented"
    MISMATCH = "mismatch"
    FAILURE = "failure"


def only_postgres_fails(state: str) -> Callable[[Outcome, Outcome], bool]:
    """Weir returns rows."""
    return lambda theirs, _: theirs.state == state


def both_succeed(theirs: Outcome, ours: Outcome) -> bool:
    """Only the rows differ."""
    return not theirs.state and not ours.state


def differ_by_one(theirs: Outcome, ours: Outcome) -> bool:
    """PostgreSQL's integer is the next after Weir's, and wraps around after the largest."""
    values = [row[0] for row in theirs.rows + ours.rows if row[0]]
    return len(values) == 2 and (int(values[0]) - int(values[1])) % 2**32 == 1


def are_close(theirs: Outcome, ours: Outcome) -> bool:
    """All numbers agree in their first 12 digits."""
    left, right = ([cell or "nan" for row in sorted(one.rows) for cell in row] for one in (theirs, ours))
    return len(left) == len(right) and all(
        a == b or math.isclose(float(a), float(b), rel_tol=1e-12) for a, b in zip(left, right, strict=True)
    )


def both_are_finite(theirs: Outcome, ours: Outcome) -> bool:
    """The rows that differ have only finite numbers."""
    different = set(theirs.rows) ^ set(ours.rows)
    return both_succeed(theirs, ours) and all(cell and math.isfinite(float(cell)) for row in different for cell in row)


def differ_in_sign_of_zero(theirs: Outcome, ours: Outcome) -> bool:
    """The rows are equal if -0 is read as 0."""
    left, right = (sorted(str(row).replace("-0", "0") for row in one.rows) for one in (theirs, ours))
    return left == right


def postgres_truncates(theirs: Outcome, ours: Outcome) -> bool:
    """PostgreSQL's text is the start of Weir's."""
    return len(theirs.rows) == len(ours.rows) == 1 and str(ours.rows[0][-1]).startswith(str(theirs.rows[0][-1]))


def always(_theirs: Outcome, _ours: Outcome) -> bool:
    """The statement alone identifies the difference."""
    return True


STATISTICS = r"\b(corr|covar_\w+|regr_\w+|var\w+|stddev\w*)\("
FROM_TEXT = r"(?i)to_(date|timestamp)\((?=.*::text)"
EXACT = "a result that PostgreSQL rejects as out of range"
# In addition to those of verdict.py. manual_coverage checks that the manual has each phrase.
EXTREME_DIFFERENCES = [
    Difference("also in intermediate results", "", rejected("22003", "value overflows numeric format")),
    Difference("38 digits, no NaN, no infinity", r"e-\d+'::text AS numeric", rejected("22P02")),
    Difference("the latest timestamp", "", lambda theirs, ours: bool(ours.state and re.search(r"\b2942[4-7]\d-", str(theirs)))),
    Difference(
        "a zone's offset moves past the latest",
        r"'294247-[^']*'::timestamp|timestamp(tz)?_\d [<=>]+ timestamp",
        rejected("22008", "^timestamp out of"),
    ),
    Difference(
        "time arithmetic that exceeds 64 bits",
        r"9223372036854775\d* mi.*::time|::time.*9223372036854775\d* mi"
        r"|80[78] microseconds'::interval AS time| - '[^']*-808 micro",
        always,
    ),
    Difference("time arithmetic that exceeds 64 bits", r"'2942\d\d-", rejected("22008", "interval out of range")),
    Difference("time arithmetic that exceeds 64 bits", "date_bin", only_postgres_fails("22008")),
    Difference(
        "`sum` and `avg` of floating-point numbers and intervals",
        r"\b(sum|avg)\((float|interval)",
        lambda _, ours: not ours.state,
    ),
    Difference("`age`, or `extract`", r"\bage\(.*infinity", rejected("22008")),
    Difference("a `RANGE` bound beyond the range of its type", " RANGE ", only_postgres_fails("22008")),
    Difference("an infinite offset in `RANGE`", r" RANGE .*Infinity'::float\d [PF]", rejected("22013")),
    Difference("days or months in the `RANGE` offset of a `time`", r"BY time_.* RANGE .*(day|month|year)", always),
    Difference("an unknown unit or time zone in a constant", r"infinity|NULL", rejected("22023", "not recognized")),
    Difference("the flag `g` in `regexp_match`", r"regexp_.*'g'::text\)", only_postgres_fails("22023")),
    Difference("`width_bucket` just below its upper bound", r"width_bucket.*(e-?\d+|\d{19})'::(float8|numeric)", differ_by_one),
    Difference("NULL in a JSON path", r"(::jsonb \?[&|] |jsonb_exists_).*NULL", both_succeed),
    Difference("a date after the latest timestamp", r" [<=>]+ | RANGE ", rejected("22008", "date out of range for timestamp")),
    Difference("a malformed date or interval", r"'[%.\\][^']*'::text AS interval", rejected("22007")),
    Difference("May differ in the last digits", STATISTICS, are_close),
    Difference("where large terms cancel", r"\b(corr|covar_\w+|regr_\w+)\(.*(\de-?\d|\d{5}|FROM t)", both_are_finite),
    Difference("if another input is NaN or infinite", STATISTICS + ".*(NaN|Infinity)", only_postgres_fails("22003")),
    Difference(
        "if another input is NaN or infinite",
        STATISTICS,
        lambda theirs, ours: theirs.state == "22003" and "NaN" in str(ours.rows),
    ),
    Difference("a `jsonb` key in `jsonb_object_agg`", r"jsonb_object_agg\(jsonb", only_postgres_fails("22023")),
    Difference("`min` and `max` of `0` and `-0`", r"\b(min|max)\(float", differ_in_sign_of_zero),
    Difference("`*` as a width in `format`", r"format\(", rejected("22023", r'specifier "\*"')),
    Difference("Keeps its spelling", r"\de-?\d{6,}'::text AS jsonb", only_postgres_fails("22003")),
    Difference(EXACT, r"overlay\(.*'214748364\d'|radians\('-?5e-324", only_postgres_fails("22003")),
    Difference(EXACT, r"generate_series.*::interval|(date_trunc.*|CAST\(|timestamptz\()'4714-", only_postgres_fails("22008")),
    Difference(EXACT, r"'J0'::text AS timestamptz", only_postgres_fails("22008")),
    Difference(EXACT, r"regr_avg[xy]\(.*float8", only_postgres_fails("22003")),
    Difference(EXACT, r"(?i)to_char.*::(int\d|numeric), '.*(rn|v)", only_postgres_fails("22003")),
    Difference("an interval as a time zone", r"timezone\('[^']*seconds", always),
    Difference("an invalid `ESCAPE` string", r"NULL::text LIKE|LIKE text_", only_postgres_fails("22025")),
    Difference("`-0` in an array column", r"_float\d_\d", differ_in_sign_of_zero),
    Difference("calendar fields in `to_char` of an interval", r"to_char.*::interval", rejected("22007", "for an interval")),
    Difference("`TZM` in `to_char` of an interval", r"(?i)to_char.*::interval.*tzm", only_postgres_fails("22007")),
    Difference("a year without the comma", FROM_TEXT + ".*y,yyy", only_postgres_fails("22007")),
    Difference("ISO and Gregorian fields", FROM_TEXT, lambda theirs, _: "combination of date conventions" in theirs.message),
    Difference("`AM` in `to_char` from the 24th hour on", r"(?i)to_char.*(25 hours|807 micro).*[ap]\.?m", both_succeed),
    Difference("a negative offset in `RANGE`", r" RANGE .*-\d.* (PRECEDING|FOLLOWING)", rejected("22013")),
    Difference("a frame that ends before it starts", r"\b0 (PRECEDING|FOLLOWING)", rejected("42P20")),
    Difference("Counted in UTC", r"BY timestamptz_.* RANGE .*1 month -28.*'2026-03-29", both_succeed),
    Difference("the smallest interval", r"'-9223372036854775808 \w+'::text AS interval", rejected("22007")),
    Difference("`V` in `to_number` twice", r"(?i)to_number.*, '.*v", both_succeed),
    Difference("`to_number` with more than 1,000 positions", r"to_number", only_postgres_fails("22023")),
    Difference("`TH` without a digit", r"(?i)to_char.*th", only_postgres_fails("22P02")),
    Difference("`EEEE` with `FM`", r"(?i)to_char.*eeee", only_postgres_fails("42601")),
    Difference("positions that get no digit", r"(?i)to_char.*(\d|numeric), '.*([.d]|sg)", postgres_truncates),
    Difference("invalid or contradictory fields", FROM_TEXT, rejected("22008", "field value out of range")),
    Difference("invalid or contradictory fields", FROM_TEXT, rejected("22007", 'conflicting|"J"')),
    Difference("a fraction with more digits than its field", FROM_TEXT + r".*\d{4}.*(ms|us|ff)", only_postgres_fails("22008")),
]


def judge(statement: str, theirs: Outcome, ours: Outcome) -> Verdict:
    """Compares PostgreSQL's outcome with Weir's."""
    if same_rows(theirs, ours):
        return Verdict.EQUAL
    if theirs.state and ours.state:
        return Verdict.OTHER_ERROR
    if theirs.state.startswith((*UNDEFINED, *LIMITS, "0A")) or ours.state.startswith("0A"):
        return Verdict.UNSUPPORTED
    if documented(statement, theirs, ours) or documented(statement, theirs, ours, EXTREME_DIFFERENCES):
        return Verdict.DOCUMENTED
    return Verdict.MISMATCH
