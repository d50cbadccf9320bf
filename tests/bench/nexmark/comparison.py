"""Compares rows from engines that print numbers and times differently."""

import datetime
import re
from collections import Counter


def comparable(value):
    text = r"\N" if value is None else str(value)
    if re.fullmatch(r"-?\d+\.\d+", text):
        return round(float(text), 3) if float(text) % 1 else int(float(text))
    if re.fullmatch(r"\d{4}-\d\d-\d\d[ T]\d\d:[\d:.]+(Z|\+00)?", text):
        return datetime.datetime.fromisoformat(text).replace(tzinfo=None)
    return int(text) if re.fullmatch(r"-?\d+", text) else text


def row_counts(rows):
    return Counter(tuple(map(comparable, row)) for row in rows)
