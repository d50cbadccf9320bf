"""The records of the upgrade test, in four rounds. The released version reads rounds 0 and 1, the build under test 2 and 3.

Every time is fixed. Changing a record means writing the archives and the expected results again.
"""

from datetime import UTC, datetime, timedelta

# The clock of the node that writes the archives starts here.
WRITTEN_AT = datetime(2025, 3, 1, 12, tzinfo=UTC)
PRODUCTS = ["hat", "red shoes", "scarf", "żółty pas", "blue suede shoes"]
# The first minute of each round, counted from WRITTEN_AT.
BEGINS = [-55, -25, 60, 420]


def time_at(minutes):
    return WRITTEN_AT + timedelta(minutes=minutes)


def record(minutes, value, key=None, partition=0):
    """An envelope for POST /topics/NAME."""
    timestamp = int(time_at(minutes).timestamp() * 1000)
    return {"key": key, "value": value, "partition": partition, "timestamp": timestamp, "headers": {"from": "test"}}


def item(number, version, minutes):
    """A row of orders or carts. `version` changes every column but the id."""
    n = number * 7 + version * 11
    return {
        "id": number,
        "customer": n % 6 + 1,
        "product": PRODUCTS[n % 5],
        "quantity": None if n % 13 == 5 else n % 8,
        "small": n % 9 - 4,
        "price": n * 37 % 4000 / 100,
        "ratio": [1, 0.5, 0.125][n % 3],
        "weight": n % 17 / 4,
        "paid": None if n % 11 == 3 else n % 4 != 0,
        "day": f"2025-02-{n % 28 + 1:02}",
        "took": f"{n % 50} minutes",
        "details": {"n": n % 3, "tags": ["new", "sale", "gift"][: n % 4]},
        "local": f"2025-01-{n % 28 + 1:02} 08:{n % 60:02}:00",
        "at": time_at(minutes).isoformat(),
    }


def orders(round_):
    first = round_ * 12
    rows = [item(first + i + 1, 0, BEGINS[round_] + i) for i in range(12)]
    return [record(BEGINS[round_] + i, row, f"order {row['id']}", i % 2) for i, row in enumerate(rows)]


def carts(round_):
    """New rows, then updates and deletions of rows that earlier rounds wrote."""
    minutes = BEGINS[round_]
    written = [*range(round_ * 8 + 1, round_ * 8 + 9), *range(round_, round_ * 8, 3)]
    deleted = range(round_ + 1, round_ * 8, 4)
    return [record(minutes, item(n, round_ + 1, minutes), str(n), n % 2) for n in written] + [
        record(minutes, None, str(n), n % 2) for n in deleted
    ]


def customers(round_):
    changes = [{1: "Oslo", 2: "Lima", 3: "Oslo", 9: "Pune"}, {2: "Pune", 3: None, 4: "Lima"}, {1: None, 3: "Lima", 4: "Oslo"}]
    changes.append({2: None, 5: "Oslo", 9: None})
    return [
        record(BEGINS[round_], city and {"customer": n, "name": f"customer {n}", "city": city}, str(n))
        for n, city in changes[round_].items()
    ]


def stock(round_):
    changes = [
        [(1, "hat", 4), (2, "hat", 9), (1, "scarf", 12), (1, "gloves", 2)],
        [(2, "hat", None), (2, "red shoes", 7)],
        [(1, "scarf", None), (1, "hat", 8)],
        [(1, "gloves", None), (2, "scarf", 15), (2, "red shoes", 1)],
    ]
    return [
        record(BEGINS[round_], n and {"shop": shop, "product": name, "amount": n}, f'{{"shop":{shop},"product":"{name}"}}')
        for shop, name, n in changes[round_]
    ]


def clicks(round_):
    """Round 0 spans four days, so its first windows are closed. Later rounds end with a record for one of those."""
    times = range(-4 * 1440, -60, 250) if round_ == 0 else [*range(BEGINS[round_], BEGINS[round_] + 5), -4 * 1440]
    return [
        record(
            max(t, BEGINS[round_]), {"page": f"/{i % 2}", "visitor": (i + round_) % 5, "at": int(time_at(t).timestamp() * 1000)}
        )
        for i, t in enumerate(times)
    ]


def readings(round_):
    events = [
        # Two keys fire and enter their cooldown, two begin their delay, and one e-mail is delivered.
        [("cool a", 1), ("cool b", 1), ("delay a", 1), ("delay b", 1), ("mail-sent", 1)],
        # The mail server defers this e-mail.
        [("cool a", -1), ("cool b", -1), ("mail-pending", 2)],
        # "cool a" returns within its cooldown and waits; "cool c" is new and fires; "delay b" is removed in time.
        [("cool a", 1), ("delay b", -1), ("cool c", 1)],
        # The cooldown and the delay have expired.
        [("cool b", 1)],
    ]
    return [
        record(BEGINS[round_] + i, {"sensor": sensor, "level": level, "at": time_at(BEGINS[round_] + i).isoformat()})
        for i, (sensor, level) in enumerate([*events[round_], ("clock", 0)])
    ]


def sizes(round_):
    """Round 1 is more than the memory limit of the node that writes the archives."""
    count, size = (40, 40_000) if round_ == 1 else (3, 10)
    return [record(BEGINS[round_], {"id": round_ * 100 + i, "bytes": size}) for i in range(count)]


def notes(round_):
    return [record(BEGINS[round_], {"author": f"author {i}", "word": "word"}) for i in range(round_ + 1)]


TOPICS = {make.__name__: make for make in (orders, carts, customers, stock, clicks, readings, sizes, notes)}
