"""Random rows and random expressions over them, most of them well typed."""

from syntax import Number, has_column

COLUMNS = {
    "id": "integer",
    "small": "smallint",
    "whole": "integer",
    "big": "bigint",
    "amount": "numeric",
    "price": "numeric(10,2)",
    "ratio": "double precision",
    "word": "text",
    "other": "text",
    "digits": "text",
    "is_new": "boolean",
    "is_paid": "boolean",
    "day": "date",
    "moment": "timestamp with time zone",
    "local": "timestamp without time zone",
    "span": "interval",
    "doc": "jsonb",
}
VALUES = {
    "smallint": ["0", "1", "-1", "2", "7", "100", "32767", "-32768"],
    "integer": ["0", "1", "-1", "2", "3", "10", "65", "1000", "2147483647", "-2147483648"],
    "bigint": ["0", "1", "-7", "12", "5000000000", "9223372036854775807", "-9223372036854775808"],
    "numeric": ["0", "0.00", "1", "-2.5", "0.5", "2.50", "0.005", "1234.5678", "-0.001", "99999999999"],
    "numeric(10,2)": ["0.00", "0.50", "9.99", "-1.25", "129.90", "1.00", "99999999.99"],
    "double precision": [
        "0",
        "-0",
        "0.5",
        "1.5",
        "2.5",
        "-2.5",
        "0.1",
        "1e15",
        "123456.789",
        "1e300",
        "1e-300",
        "NaN",
        "Infinity",
        "-Infinity",
    ],
    "text": [
        "",
        " ",
        "view",
        "cart",
        "purchase",
        "View",
        "Żółw i łódź",
        "🐢 a",
        "a%b_c",
        "a\\b",
        "a,b,,c",
        "  x ",
        "aaa",
        "Straße",
        "ΑΒΓ δ",
        "a longer text of words",
    ],
    "boolean": ["t", "f"],
    "date": ["2026-03-29", "1999-12-31", "2024-02-29", "1970-01-01"],
    "timestamp with time zone": ["2026-03-29 01:00:00+00", "2026-03-29 00:59:59.999999+00", "1970-01-01 00:00:00+00"],
    "timestamp without time zone": ["2026-03-29 01:00:00", "2024-02-29 23:59:59.5", "1970-01-01 00:00:00"],
    "interval": ["00:00:00", "1 mon", "30 days", "-1 days", "01:02:03.5", "24:00:00", "1 year 2 mons 3 days"],
    "jsonb": [
        '{"a": "view", "b": [1, 2.50, {"c": null}], "d": true}',
        '{"a": 7, "b": {}}',
        "[]",
        '"text"',
        "null",
        "{}",
        "-1.50",
        '{"b": [1, 2.5, {"c": null}], "a": "Żółw \\"x\\"", "d": false}',
    ],
}
NOT_NUMERIC = ["1e300", "1e-300", "NaN", "Infinity", "-Infinity"]
DIGITS = ["0", "12", " 7 ", "-3", "+4", "1.5", "-2.50", "1e3", ".5", "5.", "x1", "", "999999999999", "true", "off", "t", "0x1F"]

NUMBERS = ["small", "whole", "big", "amount", "price", "ratio", "whole", "price"]
TIMES = ["day", "moment", "local", "span"]
MOMENTS = [
    ("day", "'2024-02-29"),
    ("moment", "'2026-03-29 01:00+00"),
    ("local", "'1970-01-01"),
    ("span", "'1 mon"),
    ("'30 days", "span"),
]
NUMBER_TYPES = ["smallint", "integer", "bigint", "numeric", "numeric(8,1)", "double precision"]
WORDS = ["'view", "'purchase", "'a longer text of words", "'a", "'", "',", "' ", "'Ż", "'ab", "'w i"]
PATTERNS = ["'%a%", "'a%", "'_", "'%", "'a\\%%", "'%A_", "'%w%", "'V%w", "'%%c", "word", "other"]
COMPARISONS = ["=", "<>", "<", "<=", ">", ">=", "is distinct from", "is not distinct from"]


def rows(random, count):
    """Each row is a list of strings; None is NULL."""
    made = []
    for number in range(1, count + 1):
        row = [str(number)]
        for name, kind in list(COLUMNS.items())[1:]:
            row.append(None if random.random() < 0.12 else random.choice(DIGITS if name == "digits" else VALUES[kind]))
        made.append(row)
    return made


def letters():
    """Every character up to the last one that has an uppercase and a lowercase form."""
    codes = [code for code in range(1, 0x1F000) if not 0xD800 <= code < 0xE000]
    texts = ["".join(map(chr, codes[i : i + 256])) for i in range(0, len(codes), 256)]
    return [[str(i), *(text if name == "word" else None for name in list(COLUMNS)[1:])] for i, text in enumerate(texts, 1)]


class Generator:
    def __init__(self, random):
        self.random = random

    def pick(self, *choices):
        return self.random.choice(choices)

    def any(self, depth):
        return self.pick(self.number, self.text, self.truth)(depth)

    def call(self, *parts):
        """PostgreSQL would fold a call without columns in advance, and then report errors that no row causes."""
        parts = list(parts)
        if not has_column(parts):
            parts[1] = self.pick("word", "other") if isinstance(parts[1], str) else self.pick(*NUMBERS)
        return parts

    def count(self):
        return self.pick(
            ["%", "small", Number("5")], Number("0"), Number("1"), Number("2"), Number("3"), Number("-1"), Number("-2")
        )

    def number(self, depth):
        n, kind = (lambda: self.number(depth - 1)), self.random.randrange(22 if depth > 0 else 3)
        if kind < 2:
            return self.pick(*NUMBERS)
        if kind == 2:
            return self.pick(
                None, "'5", "'-2", *map(Number, ["0", "1", "2", "10", "-1", "0.5", "2.50", "100", "5000000000", "1e2"])
            )
        if kind < 9:
            return self.call(self.pick("+", "-", "*", "/", "%", "+", "-", "*", "/"), n(), n())
        if kind < 12:
            name = self.pick("abs", "sign", "round", "trunc", "ceil", "floor", "-", "sqrt", "ln", "log", "exp")
            return self.call(name, self.pick("ratio", ["%", "price", Number("9")]) if name == "exp" else n())
        if kind == 12:
            return self.call(self.pick("round", "trunc"), self.pick("amount", "price", ["cast", n(), "numeric"]), self.count())
        if kind == 13:
            return self.call("power", self.pick("whole", "ratio", ["%", "price", Number("10")], Number("2")), self.count())
        if kind < 16:
            return self.call(self.pick("length", "octet_length", "ascii"), self.text(depth - 1))
        if kind == 16:
            return self.call("strpos", self.text(depth - 1), self.pick(*WORDS))
        if kind < 19:
            return ["cast", self.call("coalesce", self.pick("digits", *NUMBERS)), self.pick(*NUMBER_TYPES)]
        return self.mixed(self.number, depth)

    def text(self, depth):
        t, kind = (lambda: self.text(depth - 1)), self.random.randrange(20 if depth > 0 else 3)
        if kind < 2:
            return self.pick("word", "other", "word", "digits")
        if kind == 2:
            return self.pick(None, ["->>", "doc", "'a"], ["#>>", "doc", "'{b,1}"], *WORDS)
        if kind < 5:
            return self.call(self.pick("lower", "upper", "initcap", "trim", "ltrim", "rtrim", "reverse", "md5"), t())
        if kind < 7:
            return self.call(self.pick("left", "right", "substr", "repeat", "lpad", "rpad"), t(), self.count())
        if kind == 7:
            return self.call("substring", t(), self.count(), self.count())
        if kind == 8:
            return self.call("split_part", t(), self.pick(*WORDS), self.count())
        if kind == 9:
            return self.call("replace", t(), self.pick(*WORDS), self.pick(*WORDS))
        if kind == 10:
            return self.call(self.pick("btrim", "ltrim", "rtrim"), t(), self.pick(*WORDS))
        if kind == 11:
            return self.call(self.pick("lpad", "rpad"), t(), Number("12"), self.pick(*WORDS))
        if kind < 14:
            return self.call("||", self.pick("word", "other", t()), self.pick(self.any(depth - 1), *TIMES))
        if kind == 14:
            return self.pick(["concat", self.any(depth - 1), *TIMES], ["concat_ws", "',", t(), self.any(depth - 1), "is_new"])
        if kind < 17:
            return ["cast", self.call("coalesce", self.pick("is_new", *NUMBERS, *TIMES)), "text"]
        return self.mixed(self.text, depth)

    def truth(self, depth):
        b, kind = (lambda: self.truth(depth - 1)), self.random.randrange(20 if depth > 0 else 3)
        if kind < 2:
            return self.pick("is_new", "is_paid")
        if kind == 2:
            return self.pick("is_new", None, True, False, "'t")
        if kind < 8:
            if kind == 7:
                return [self.pick(*COMPARISONS), *self.pick(*MOMENTS, self.random.choices(TIMES[:3], k=2))]
            of = self.pick(self.number, self.text, self.number, self.text, self.truth)
            return self.call(self.pick(*COMPARISONS), of(depth - 1), of(depth - 1))
        if kind < 11:
            return [self.pick("and", "or"), b(), b(), *([b()] if self.random.random() < 0.3 else [])]
        if kind == 11:
            return self.call(self.pick("not", "is true", "is not true", "is false", "is not false", "is unknown"), b())
        if kind == 12:
            return self.call(self.pick("is null", "is not null"), self.any(depth - 1))
        if kind < 15:
            return self.call(self.pick("~~", "!~~", "~~*", "!~~*"), self.text(depth - 1), self.pick(*PATTERNS))
        if kind == 15:
            return self.call("starts_with", self.text(depth - 1), self.pick(*WORDS))
        if kind == 16:
            return ["cast", self.pick("digits", "whole"), "boolean"]
        if kind < 19:
            value, member = self.pick((self.number, self.number), (self.text, lambda _: self.pick(None, *WORDS)))
            return self.call("in", value(depth - 1), *(member(0) for _ in range(self.random.randrange(1, 12))))
        return self.mixed(self.truth, depth)

    def mixed(self, of, depth):
        """A call that accepts values of any type."""
        one, two = of(depth - 1), of(depth - 1)
        return self.pick(
            ["case", self.truth(depth - 1), one, two],
            ["case", self.truth(depth - 1), one],
            self.call("coalesce", one, two),
            self.call("nullif", one, two),
            self.call("greatest", one, two),
            self.call("least", one, two, of(0)),
            ["case", self.truth(depth - 1), one, self.truth(depth - 1), two, of(0)],
        )
