"""The expected results of demo/shop.sql, computed from the events, and their comparison with what a cluster has produced."""

import collections
import datetime
import decimal
import json
import re

DELAY_SECONDS = 20
TICK_SECONDS = 1  # firings within this time of a boundary may go either way
SINKS = """
CREATE SINK purchases AS SELECT user_id, product_id, at FROM events WHERE event = 'purchase';
CREATE SINK clicks AS SELECT user_id, product_id, at FROM events WHERE event = 'click' WITH (transactional = true);
CREATE SINK view_counts FROM views_per_user;
"""


def seconds(text):
    return datetime.datetime.fromisoformat(text).timestamp()


def read_topic(client, topic):
    lines = client.command("consume", topic, "--read-committed").splitlines()
    return [json.loads(line, parse_float=decimal.Decimal) for line in lines if line]


def expected_views(events):
    views, products, items, worth = collections.Counter(), collections.defaultdict(set), {}, collections.Counter()
    hourly = collections.defaultdict(collections.Counter)
    for event in events:
        user, kind = event["user_id"], event["event"]
        hourly[int(seconds(event["at"])) // 3600][kind] += 1
        if kind == "view":
            views[user] += 1
            products[user].add(event["product_id"])
        elif kind in ("cart", "remove", "purchase"):
            quantity = event["quantity"] if kind == "cart" else -event["quantity"]
            items[user] = items.get(user, 0) + quantity
            worth[user] += quantity * event["price"]
    return {
        "SELECT user_id, views, products FROM views_per_user": [[user, views[user], len(products[user])] for user in views],
        "SELECT user_id, items, (worth * 100)::bigint FROM carts": [[user, items[user], worth[user] * 100] for user in items],
        "SELECT items FROM all_carts": [[sum(items.values())]],
        "SELECT extract(epoch FROM window_start)::bigint / 3600, views, clicks, carts, purchases FROM conversion": [
            [hour, *(counts[kind] for kind in ("view", "click", "cart", "purchase"))] for hour, counts in hourly.items()
        ],
    }


def expected_mails(events):
    """The (user, product) pairs that must get a mail, and those that may."""
    views, fifth_view, purchase = collections.Counter(), {}, {}
    for event in events:
        pair = event["user_id"], event["product_id"]
        views[pair] += event["event"] == "view"
        if views[pair] == 5:
            fifth_view.setdefault(pair, seconds(event["at"]))
        if event["event"] == "purchase":
            purchase.setdefault(pair, seconds(event["at"]))
    waited = {pair: purchase.get(pair, float("inf")) - at for pair, at in fifth_view.items()}
    return (
        {pair for pair, time in waited.items() if time > DELAY_SECONDS + TICK_SECONDS},
        {pair for pair, time in waited.items() if time > DELAY_SECONDS - TICK_SECONDS},
    )


def received_mails(messages):
    """The Message-IDs of the mails to each (user, product) pair."""
    ids = collections.defaultdict(list)
    for mail in messages:
        product = re.search(rb"STILL-(\d+)", mail.get_payload(decode=True))[1]
        ids[int(re.search(r"\d+", mail["To"])[0]), int(product)].append(mail["Message-ID"])
    return ids


def differences(members, client, events):
    """What is wrong or not there yet. `client` runs commands against the brokers."""
    found = []
    for query, rows in expected_views(events).items():
        found += [f"{query} at {one.name}" for one in members.running() if sorted(one.sql(query)["rows"]) != sorted(rows)]
    for topic, kind in (("purchases", "purchase"), ("clicks", "click")):
        wanted = sorted((one["user_id"], one["product_id"], seconds(one["at"])) for one in events if one["event"] == kind)
        written = sorted((one["user_id"], one["product_id"], seconds(one["at"])) for one in read_topic(client, topic))
        if written != wanted:
            found.append(f"topic {topic} has {len(written)} rows, expected {len(wanted)}")
    history = collections.defaultdict(list)
    for row in read_topic(client, "view_counts"):
        history[row["user_id"]].append(row["views"])
    counts = collections.Counter(event["user_id"] for event in events if event["event"] == "view")
    if {user: values[-1] for user, values in history.items()} != counts:
        found.append("topic view_counts does not end with the rows of its view")
    if any(values != sorted(set(values)) for values in history.values()):
        found.append("topic view_counts repeats a row or goes back")
    required, allowed = expected_mails(events)
    mails = received_mails(members.mail.messages)
    if required - mails.keys() or mails.keys() - allowed:
        found.append(f"mails: {len(required - mails.keys())} are missing, {len(mails.keys() - allowed)} are unexpected")
    if any(len(set(ids)) > 1 for ids in mails.values()):
        found.append("a shopper got a mail again with another Message-ID")
    return found
