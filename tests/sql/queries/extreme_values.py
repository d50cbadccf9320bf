"""Extreme values of each type, and of the strings that functions interpret: patterns, units and time zones."""

import re
from dataclasses import dataclass
from pathlib import Path
from random import Random

FUNCTIONS = Path(__file__).resolve().parents[3] / "src/weir/columnar/functions"
NULL_SHARE = 0.03
LONG = 400  # exceeds the digits of every type, and the exponent of a float8


@dataclass(frozen=True)
class Domain:
    """The values for one kind of argument."""

    name: str
    type: str
    values: tuple[str, ...]
    parts_max: int = 1  # how many values may be concatenated

    def literal(self, value: str) -> str:
        """A constant of the type."""
        return "'" + value.replace("'", "''") + f"'::{self.type}"

    def draw(self, rng: Random) -> str:
        """A random constant."""
        if rng.random() < NULL_SHARE:
            return f"NULL::{self.type}"
        return self.literal("".join(rng.choices(self.values, k=rng.choice((1, rng.randint(1, self.parts_max))))))


def signed(numbers: str) -> tuple[str, ...]:
    """Each number with both signs."""
    return tuple(sign + number for number in numbers.split() for sign in ("", "-"))


def listed(values: str) -> tuple[str, ...]:
    """Values that are separated by semicolons."""
    return tuple(values.split(";"))


def keywords(file: str) -> tuple[str, ...]:
    """The keywords in the tables of a pattern parser, in both cases."""
    words = re.findall(r'^ +\{"([^"]+)", ', (FUNCTIONS / file).read_text(encoding="utf-8"), re.MULTILINE)
    if not words:
        raise SystemExit(f"extremes: {file} has no table of keywords")
    return (*words, *map(str.lower, words))


def array_of(element: Domain) -> Domain:
    """Empty arrays, and arrays of each value with its neighbor."""
    items = ['"' + re.sub(r'(["\\])', r"\\\1", value) + '"' for value in element.values]
    pairs = (f"{{{first},{second}}}" for first, second in zip(items, [*items[1:], "NULL"], strict=True))
    return Domain(f"_{element.name}", f"{element.type}[]", (*("{}", "{NULL}") * (1 + len(items) // 8), *pairs))


INT2 = (*signed("0 1 2 12 38 64 32767"), "-32768")
INT4 = (*INT2, *signed("2147483646 2147483647"), "-2147483648", "55296", "294276")
INT8 = (*signed("0 1 2 33 2147483648 4294967296 9223372036854775806 9223372036854775807"), "-9223372036854775808")
NUMERIC = signed(
    f"0 1 2 0.5 2.5 1.000 1000 2147483647.5 9223372036854775808 {'9' * 38} 0.{'9' * 37} 0.{'0' * 36}1 {'9' * 19}.{'9' * 19}"
)
FLOAT4 = (*signed("0 1 0.5 2.5 1e-45 3.4028235e38 32767.5 2147483648 9223372036854775808 Infinity"), "NaN")
FLOAT8 = (*FLOAT4, *signed("5e-324 1.7976931348623157e308 710 9.2e12"))
DAYS = listed("4714-11-24 BC;0001-12-31 BC;0001-01-01;1969-12-31;2024-02-29;9999-12-31;200000-01-31;infinity;-infinity")
DATE = (*DAYS, "294246-12-31", "294247-01-09", "5874897-12-31")
MOMENTS = listed("1969-12-31 23:59:59.999999;2026-03-29 02:30;294246-12-31 23:59:59.999999;294247-01-09 23:59:59")
INTERVAL = (
    *(f"{count} {unit}" for count in (*signed("1 2147483647"), "-2147483648") for unit in ("months", "days")),
    *(f"{count} microseconds" for count in signed("1 9223372036854775807")),
    "-9223372036854775 milliseconds -808 microseconds",
    *listed("0;25 hours;1 year;1 month -28 days;2147483647 months 2147483647 days 9223372036854775807 microseconds"),
    "-2147483648 months -2147483648 days -9223372036854775 milliseconds -808 microseconds",
)
TEXT = (
    *listed("; ;a;a,b,,c;é😀ß;\\;';\";%;_;(;.*;(a*)*;\\1;g;{};{a,0};0;-2147483648;hex;base64;escape;UTF8;select;pg_class"),
    *listed("%s%I%L;%2147483648$s;%*s;%-32767s;%-2147483647s;\n"),
    "a" * LONG,
)
JSONB = (
    *listed('null;true;0;-0.0;"";"a";[];{};[null];[1,"a",[2]];{"":{}};{"a":[0,{"a":null}]};"\\ud83d\\ude00";2147483648'),
    *signed("9" * 38),
    "[" * 30 + "]" * 30,
)
SCALARS = [
    Domain(name, name, values)
    for name, values in {
        "bool": ("t", "f"),
        "int2": INT2,
        "int4": INT4,
        "int8": INT8,
        "numeric": NUMERIC,
        "float4": FLOAT4,
        "float8": FLOAT8,
        "text": TEXT,
        "bytea": ("", "\\x00", "\\xff", "\\xf09f", "abc", "\\x" + "80" * LONG),
        "uuid": ("0" * 32, "f" * 32),
        "date": DATE,
        "time": ("00:00", "12:00", "23:59:59.999999", "24:00"),
        "timestamp": (*DAYS, *MOMENTS),
        "timestamptz": (*DAYS[1:], "4714-11-24 00:00+00 BC", *(f"{moment}+00" for moment in MOMENTS)),
        "interval": INTERVAL,
        "jsonb": JSONB,
    }.items()
]
TYPES = {domain.name: domain for domain in (*SCALARS, *map(array_of, SCALARS))}

UNITS = listed(
    "microseconds;milliseconds;second;minute;hour;day;week;month;quarter;year;decade;century;millennium;"
    "epoch;dow;isodow;doy;isoyear;julian;timezone;timezone_hour;timezone_minute;"
)
UNIT = Domain("unit", "text", UNITS)
ZONE = Domain("zone", "text", listed("UTC;Europe/Berlin;Pacific/Kiritimati;America/Adak;+15:59;-15:59;UTC+2147483648;"))
TIME_PATTERN = Domain("time_pattern", "text", (*keywords("time_pattern.cc"), *listed('FM;FX;TM;TH;th; ;-;";\\;é;')), 3)
NUMBER_PATTERN = Domain(
    "number_pattern", "text", (*keywords("number_pattern.cc"), *listed('999;0.00;9.9;";\\;é;'), "9" * LONG, "." + "0" * LONG), 4
)
NUMBER_FIELDS = Domain("number_fields", "text", (*INT4, *listed(" ;-;.;1,234.50;<5>;12-;é1;"), "9" * LONG), 3)
TIME_FIELDS = Domain("time_fields", "text", (*INT4, *INT8[-3:], *listed(" ;-;,;Feb;Monday;PM;BC;XII;366;"), "0" * LONG), 3)
INPUT = Domain(
    "input",
    "text",
    (
        "294247-01-09 23:59-15",
        *listed("J0;J9999999999;4714.328 BC;9999999.366;Sat Dec 31 23:59 MSK 9999"),
        *(value for domain in SCALARS for value in domain.values),
        *(f"{number} {unit}" for number in (*INT8[-3:], "2147483647.9") for unit in UNITS[:13]),
        *(
            form.format(number)
            for number in ("2147483647", "-2147483648", *INT8[-3:], "9" * LONG)
            for form in listed("1e{};{}:00;0:{};{}-1;{}-01-01;P{}Y;PT{}S;{} days ago;{} us ago;2000-01-01 00:00+{};{{{}}}")
        ),
    ),
)
