"""The records that test_manual.py gives to the examples of the SQL reference, and the results that follow from them.

The records are from 2026-03-29, a day of 23 hours in Berlin. Rows are written as psql prints them.
"""

from datetime import UTC, datetime, timedelta
from typing import NamedTuple

HOUR = timedelta(hours=1)


class Effect(NamedTuple):
    """A query that shows the effect of a statement, and its rows."""

    query: str
    rows: list[str]


def at(clock, day=29):
    return datetime(2026, 3, day, *map(int, clock.split(":")), tzinfo=UTC)


def shown(moment):
    return f"{moment:%Y-%m-%d %H:%M:%S}+00"


def t(clock, day=29):
    return shown(at(clock, day))


def record(moment, value, **fields):
    return {"timestamp": int(moment.timestamp()) * 1000, "value": value, **fields}


def event(moment, kind, user, product, price, quantity=1):
    value = {"event": kind, "user_id": user, "product": product, "price": price, "quantity": quantity}
    return record(moment, {**value, "at": moment.isoformat()})


def payment(moment, name, amount, currency, customer, card):
    value = {"id": name, "amount": amount, "currency": currency, "details": {"customer": customer, "card": card}}
    return record(moment, {**value, "paid_at": int(moment.timestamp()) * 1000})


def shipment(moment, grams, country, scanned=None):
    scan = scanned and {"depot": "north", "at": scanned.isoformat()}
    return record(moment, {"parcel": {"id": 1, "grams": grams, "destination": {"country": country}}, "scan": scan})


def policy_of(topic):
    return "compact" if topic == "list_prices" else "delete"


TOPICS = {
    "shop.events": [
        event(at("09:00"), "view", 7, "shoes", 100),
        event(at("09:10"), "view", 7, "hat", 20),
        event(at("09:20"), "cart", 7, "shoes", 100),
        event(at("09:25"), "purchase", 7, "shoes", 90, 12),
        event(at("09:30"), "purchase", 4, "HAT", 20),
        event(at("09:40"), "view", 8, "hat", 20),
        event(at("09:45"), "cart", 8, "hat", 20),
        event(at("10:30"), "view", 7, "hat", 20),
        event(at("10:35"), "view", 7, "shoes", 100),
        event(at("10:50"), "purchase", 8, "hat", 15, 8),
        event(at("10:55"), "purchase", 6, "sticker", 0),
        event(at("12:30"), "view", 5, "boots", 150),
    ],
    "payments": [
        payment(at("22:30", 28), "p1", 100, "EUR", "ann", "x"),
        payment(at("23:15", 28), "p2", 1500, "EUR", "bob", "x"),
        payment(at("11:00"), "p3", 200, "USD", "cy", "z"),
        payment(at("22:30"), "p4", 30, "EUR", "ann", "y"),
    ],
    "shipments": [
        shipment(at("10:05"), 1500, "DE", at("09:50")),
        shipment(at("10:10"), 250, "DE", at("09:55")),
        shipment(at("10:15"), 4000, "FR"),
    ],
    "shop.goods": [
        record(at("08:00"), {"product": product, "kind": "headwear" if product == "hat" else "footwear", "price": price})
        for product, price in (("socks", 5), ("shoes", 100), ("boots", 150), ("sandals", 40), ("hat", 20))
    ],
    "list_prices": [record(at(clock), {"price": price}, key="shoes") for clock, price in (("08:00", 100), ("10:00", 110))],
}
# It is produced during SUBSCRIBE, so only the examples after that see it.
LATER_PAYMENT = payment(at("23:00"), "p5", 30, "USD", "cy", "z")
SALES = [(at("09:25"), 1080), (at("09:30"), 20), (at("10:50"), 120)]


def sales(start, end):
    return sum(amount for moment, amount in SALES if start <= moment < end)


# The select list for views whose columns are approximate or have no fixed scale.
COLUMNS = {
    "shipped_weight": "window_start, country, kilograms::numeric(10,2)",
    "payment_summary": "currency, largest, round(p99 / 100), cards",
}

# The rows of each materialized view when it has been created.
VIEWS = {
    "views_per_user": [f"7|4|{t('10:35')}", f"8|1|{t('09:40')}", f"5|1|{t('12:30')}"],
    "shipped_weight": [f"{t('09:00')}|DE|1.75", f"{t('10:00')}|FR|4.00"],
    "revenue": ["EUR|1630.00|3|1|2", "USD|200.00|1|0|1"],
    "good_customers": ["7|1080.00|gold", "8|120.00|silver"],
    "products_sold": ["shoes", "hat", "sticker"],
    "sales_per_kind": ["footwear|1080.00", "headwear|140.00"],
    "users_without_purchases": ["5|1|"],
    "activity_per_user": ["7|4|1080.00", "8|1|120.00", "5|1|", "4||20.00"],
    "bought_after_view": ["7|shoes|00:25:00"],
    "abandoned_carts": ["8|hat"],
    "last_view_before_purchase": ["7|shoes|hat", "8|hat|hat"],
    "discounts": [f"7|{t('09:00')}|0.00", f"7|{t('09:20')}|0.00", f"7|{t('09:25')}|10.00", f"7|{t('10:35')}|10.00"],
    "largest_purchase": ["7|4|shoes|1080.00", "8|1|hat|120.00", "5|1||"],
    "sales_with_subtotals": [
        *("shoes|7|0|1080.00", "hat|4|0|20.00", "hat|8|0|120.00"),
        *("shoes||1|1080.00", "hat||1|140.00", "||3|1220.00"),
    ],
    "sales_per_hour": [f"{t('09:00')}|2|1100.00", f"{t('10:00')}|1|120.00"],
    "sales_last_hour": [
        f"{shown(end)}|{sales(end - HOUR, end)}.00"
        for end in (at("09:00") + step * HOUR / 12 for step in range(48))
        if sales(end - HOUR, end)
    ],
    "sales_so_far_today": [
        f"{t('23:00', 28)}|{t(f'{hour}:00')}|{sales(at('00:00'), at(f'{hour}:00'))}.00" for hour in range(10, 23)
    ],
    "sales_per_week": [f"{t('23:00', 22)}|1220.00"],
    "user_sessions": [
        f"7|{t('09:00')}|{t('09:55')}|4",
        f"7|{t('10:30')}|{t('11:05')}|2",
        f"8|{t('09:40')}|{t('10:15')}|2",
        f"8|{t('10:50')}|{t('11:20')}|1",
        f"4|{t('09:30')}|{t('10:00')}|1",
        f"6|{t('10:55')}|{t('11:25')}|1",
        f"5|{t('12:30')}|{t('13:00')}|1",
    ],
    "sales_per_minute": [f"{shown(moment)}|1" for moment, _ in SALES],
    "product_of_the_hour": [f"{t('10:00')}|shoes|1080.00", f"{t('11:00')}|hat|120.00"],
    "active_users": ["0"],
    "silent_users": ["4", "5", "6", "7", "8"],
    "best_sellers": ["shoes|1080.00", "hat|140.00"],
    "latest_view": [f"7|shoes|{t('10:35')}", f"8|hat|{t('09:40')}", f"5|boots|{t('12:30')}"],
    "top_per_kind": ["footwear|boots|150.00", "footwear|shoes|100.00", "footwear|sandals|40.00", "headwear|hat|20.00"],
    "payment_pace": ["p1||100.00", "p2|00:45:00|1600.00", "p3||200.00", "p4|23:15:00|30.00"],
    "recent_customers": [f"7|1|{t('09:25')}", f"4|1|{t('09:30')}", f"8|1|{t('10:50')}"],
    "daily_payments": [f"{t('23:00', 27)}|100.00", f"{t('23:00', 28)}|1700.00", f"{t('22:00')}|60.00"],
    "payment_summary": ["EUR|p2|15|2", "USD|p3|2|1"],
}

REVENUE = [
    ("EUR", '{"currency":"EUR","total":1630.00,"payments":3,"large_payments":1,"customers":2}'),
    ("USD", '{"currency":"USD","total":230.00,"payments":2,"large_payments":0,"customers":1}'),
]
LINES = ["p1;100.00;EUR", "p2;1500.00;EUR", "p3;200.00;USD", "p4;30.00;EUR", "p5;30.00;USD"]
# The topic of each sink, and the keys and values of its records.
SINKS = {
    "revenue_out": ("shop.revenue", REVENUE),
    "large_payments": ("large_payments", [(None, '{"id":"p2","amount":1500.00}')]),
    "payment_lines": ("payment_lines", [(None, line) for line in LINES]),
    "revenue_atomic": ("revenue_atomic", REVENUE),
}

PRODUCTS = "SELECT id, name, price FROM products"


def absent(*names):
    return Effect(f"SELECT relname FROM pg_class WHERE relname IN ({', '.join(map(repr, names))})", [])


# The other statements, by their first words: their rows in order, a regular expression for their output, or their effect.
RESULTS = {
    "INSERT INTO products": Effect(PRODUCTS, ["1|red shoes|59.90", "2|hat|0.00"]),
    "INSERT INTO notes": Effect("SELECT * FROM notes", ["shop|hat"]),
    "UPDATE products": Effect(PRODUCTS, ["1|red shoes|53.91", "2|hat|0.00"]),
    "DELETE FROM products": Effect(PRODUCTS, ["1|red shoes|53.91"]),
    "CREATE OR REPLACE VIEW purchases": Effect("SELECT * FROM products_sold", ["shoes", "hat"]),
    "SELECT user_id, views FROM views_per_user": ["7|4"],
    "SELECT _partition, _offset": ["0|8|100.00", "0|7|20.00", "0|3|90.00", "0|2|100.00", "0|1|20.00"],
    "SELECT 1 + 1": r"^2\|PostgreSQL 15",
    "SELECT u.user_id": ["7|4|shoes"],
    "SELECT * FROM revenue AS OF": r"^(EUR\|1600.00\|2\|1\|2\n?|USD\|200.00\|1\|0\|1\n?){2}$",
    "SHOW VIEWS": r"(?m)^purchases\b",
    "SHOW CREATE revenue": r"HAVING sum\(amount\) > 0",
    "SELECT code FROM ranking": ["USD", "EUR"],
    "SELECT jsonb_agg(t)": ['[{"total": 1630.00, "currency": "EUR"}, {"total": 200.00, "currency": "USD"}]'],
    "SELECT net(119)": ["100.00|100.00"],
    "DROP FUNCTION net": Effect("SHOW FUNCTIONS", ["net(numeric, integer)"]),
    "DESCRIBE events": r"(?m)^price numeric\(10,2\)",
    "DROP SINK revenue_out": Effect("SELECT currency FROM topics.shop.revenue GROUP BY 1", ["EUR", "USD"]),
    "DROP TABLE notes": Effect("SELECT author, word FROM topics.notes", ["shop|hat"]),
    "DROP MATERIALIZED VIEW good_customers": absent("good_customers", "products_sold", "customers_by_class"),
    "DROP SOURCE shipments CASCADE": absent("shipments", "shipped_weight"),
    "EXPLAIN ANALYZE SELECT": r"group by currency",
    "EXPLAIN ANALYZE MATERIALIZED VIEW": r"group by currency",
    "SHOW STATISTICS FOR revenue": r"group by currency",
    "SELECT table_name": r"(?m)^events\|at\|timestamp with time zone$",
    "SELECT relname": r"(?m)^revenue\|\s*SELECT currency",
}
