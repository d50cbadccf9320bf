"""The queries that every Python client runs, and the JSON form of their results.

See tests/broker/compat/sql_shop.py for the data.
"""

import datetime
import decimal
import json
import sys
import threading
from collections.abc import Callable
from typing import Any

HOST, PORT = sys.argv[1], int(sys.argv[2])

EVERY_TYPE = "SELECT * FROM every_type"
# Each has one error; the result is its SQLSTATE.
MISTAKES = [
    "SELECT nothing FROM per_customer",
    "SELECT * FROM nothing",
    "SELECT nothing(1)",
    "SELEC 1",
    "SELECT 1 / 0",
    "SELECT 'x'::integer",
    "SELECT 99999999999::integer",
    "SELECT 1::nothing",
    "SELECT customer FROM per_customer GROUP BY sales",
    "SELECT customer FROM sales AS a, sales AS b",
    "SELECT (SELECT id FROM sales)",
]
# A tenfold cross join of ten sales, which never finishes in time.
LONG = "SELECT sum(a + b + c) FROM generate_series(1, 9999) a, generate_series(1, 9999) b, generate_series(1, 9999) c"
COPY = "COPY (SELECT customer, worth, NULL AS nothing FROM per_customer ORDER BY 1) TO STDOUT WITH (FORMAT csv, HEADER)"


def plain(value: Any) -> Any:
    """Converts values that JSON cannot represent."""
    if isinstance(value, datetime.datetime) and value.tzinfo is not None:
        return value.astimezone(datetime.UTC).isoformat()
    if isinstance(value, datetime.date):
        return value.isoformat()
    if isinstance(value, datetime.timedelta):
        return value.total_seconds()
    if isinstance(value, decimal.Decimal):
        return str(value)
    return list(value)


def until_over(cancel: Callable[[], object]) -> Callable[[], None]:
    """Cancels repeatedly until the result is called, because the first cancel may arrive before the query starts."""
    over = threading.Event()

    def body() -> None:
        while not over.wait(0.2):
            cancel()

    def stop() -> None:
        over.set()
        thread.join()  # a cancel in flight would end the next query

    thread = threading.Thread(target=body, daemon=True)
    thread.start()
    return stop


def tell(answers: dict[str, Any]) -> None:
    print(json.dumps(answers, default=plain))
