"""Classifies the outcomes of a call with extreme values."""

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
    r"|now|random|version|format_type|getdatabaseencoding|row_security_active|set_config"
)


class Verdict(StrEnum):
    """The last two fail the test."""

    EQUAL = "equal"
    OTHER_ERROR = "rejected by both with different codes"
    UNSUPPORTED = "unsupported by one server"
    DOCUMENTED = "documented"
    DEFECT = "known defect"
    MISMATCH = "mismatch"
    FAILURE = "failure"


def only_postgres_fails(state: str) -> Callable[[Outcome, Outcome], bool]:
    """Weir returns rows."""
    return lambda theirs, _: theirs.state == state


def both_succeed(theirs: Outcome, ours: Outcome) -> bool:
    """Only the rows differ."""
    return not theirs.state and not ours.state


def differ_by_one(theirs: Outcome, ours: Outcome) -> bool:
    """PostgreSQL's integer is the next after Weir's."""
    values = [row[0] for row in theirs.rows + ours.rows if row[0]]
    return len(values) == 2 and int(values[0]) == int(values[1]) + 1


def always(_theirs: Outcome, _ours: Outcome) -> bool:
    """The statement alone identifies the difference."""
    return True


STATISTICS = r"\b(corr|covar_\w+|regr_\w+|var\w+|stddev\w*)\("
# In addition to those of verdict.py. manual_coverage checks that the manual has each phrase.
EXTREME_DIFFERENCES = [
    Difference("also in intermediate results", "", rejected("22003", "value overflows numeric format")),
    Difference("38 digits, no NaN, no infinity", r"e-\d+'::text AS numeric", rejected("22P02")),
    Difference("the latest timestamp", "", lambda theirs, ours: bool(ours.state and re.search(r"\b2942[4-7]\d-", str(theirs)))),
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
    Difference("`width_bucket` just below its upper bound", r"width_bucket.*(e\d+|\d{19})'::float8", differ_by_one),
    Difference("NULL in a JSON path", r"::jsonb \?[&|] .*NULL", both_succeed),
]
# Weir is wrong in these cases. Each run reports them, but they do not fail it. A fix changes the rows of stored views, so it
# needs a rule in sql/planner_rules.h.
KNOWN_DEFECTS = [
    Difference(
        "a date after the latest timestamp cannot be compared with one",
        r" [<=>]+ ",
        rejected("22008", "date out of range for timestamp"),
    ),
    Difference("statistics of floats differ in overflow, infinity and rounding", STATISTICS, lambda _, ours: not ours.state),
    Difference("to_char formats a bigint as a float8", r"to_char\('-?\d{16,}'::int8", both_succeed),
    Difference("to_char differs for NaN and infinity", r"to_char\('(NaN|-?Infinity)'", both_succeed),
    Difference(
        "to_char of a number differs for EEEE, RN, TH, V and long patterns",
        r"(?i)to_char.*::(int\d|float\d|numeric), '.*(eeee|rn|th|v|\d{38})",
        always,
    ),
    Difference(
        "to_char accepts other fields of an interval", r"to_char.*::interval", lambda *both: any(one.state for one in both)
    ),
    Difference("to_date and to_timestamp read unusual fields differently", r"to_(date|timestamp)\('.*'::text", always),
    Difference(
        "results at the ends of the timestamp range are not checked",
        r"(date_trunc|AS timestamp).*'(4714|294247)-|'(4714|294247)-.* AS timestamp",
        lambda _, ours: not ours.state,
    ),
    Difference("an overflow or underflow is not an error", r"\b(overlay|radians|degrees)\(", only_postgres_fails("22003")),
    Difference("an interval as a time zone keeps fractions of a second", r"timezone\('[^']*seconds", always),
    Difference(
        "a table stores -0 in an array as 0",
        r"_float\d_\d",
        lambda theirs, ours: bool(ours.rows and "-0" in str(theirs)),
    ),
    Difference(
        "RANGE differs if its bound overflows or its offset has mixed signs",
        r" RANGE .*(::numeric|29424|5874897|4714-|1 month -28|214748364\d (months|days)|9223372036854775\d* mi)",
        always,
    ),
    Difference(
        "some extreme spellings of times and intervals are rejected", r"'::text AS (date|time|interval)", rejected("22007")
    ),
    Difference("a numeric series ends where a value needs over 38 digits", r"generate_series\(.*\d{19}'::numeric", both_succeed),
    Difference("LIKE does not check the escape string for NULL", r"NULL::text LIKE|LIKE text_", only_postgres_fails("22025")),
    Difference("a series of times ends without an error at an overflow", "generate_series", only_postgres_fails("22008")),
    Difference("parse_ident accepts invalid names", r"parse_ident", lambda _, ours: not ours.state),
]


def judge(statement: str, theirs: Outcome, ours: Outcome) -> tuple[Verdict, str]:
    """The verdict, and the phrase of the difference that explains it."""
    if same_rows(theirs, ours):
        return Verdict.EQUAL, ""
    if theirs.state and ours.state:
        return Verdict.OTHER_ERROR, ""
    if theirs.state.startswith((*UNDEFINED, *LIMITS, "0A")) or ours.state.startswith("0A"):
        return Verdict.UNSUPPORTED, ""
    if found := documented(statement, theirs, ours) or documented(statement, theirs, ours, EXTREME_DIFFERENCES):
        return Verdict.DOCUMENTED, found.phrase
    if found := documented(statement, theirs, ours, KNOWN_DEFECTS):
        return Verdict.DEFECT, found.phrase
    return Verdict.MISMATCH, ""
