"""The input, in four rounds that are an hour apart. The archives have rounds 0 and 1; the tests add rounds 2 and 3."""

import hashlib
import hmac
import json

from definitions import ACLS, ACLS_OF_GRANTS, EDITS, GRANTS, TEAM_LOADS, USERS
from nodes import SECRET
from release.released.a1ebaf20.rounds import BULK_KEYS_PER_EPOCH, bulk, events, items, readings, record, time_of
from release.released.common.generating import delete_records, load
from support.cluster import retry

COMPACTED_TOPICS = ["items", "shop.public.stock", "store.store.carts", "store.store.coupons"]
SOURCE_TOPICS = ["events", "readings", "orders", "bulk", "dated"]
# Their records expire after half an hour, and each round begins a segment.
HELD_TOPICS = {"held": "billing", "backlog": "weir-sql.slow_*"}


def orders(round_):
    amounts = [("north", 600), ("north", 40), ("south", 7)]
    return [{"id": 10 * round_ + i, "shop": shop, "amount": amount + round_} for i, (shop, amount) in enumerate(amounts)]


def change_events(round_):
    def event(op, id_):
        row = {"id": id_, "n": round_}
        value = {"op": op, "before": row if op == "d" else None, "after": None if op == "d" else row}
        return record(time_of(round_), value, json.dumps({"id": id_}))

    earlier = [event("u", 10 * round_ - 10), event("d", 10 * round_ - 9)] if round_ else []
    return [*earlier, event("c", 10 * round_), event("c", 10 * round_ + 1)]


def grant_access(node):
    """Neither a backup of 0.5.0 nor a mirror has the users, and the backup lacks the permissions too."""
    for user in USERS:
        node.add_user(user)
    for statement in GRANTS:
        if statement not in ACLS_OF_GRANTS:
            node.sql(statement.replace("CREATE ROLE", "CREATE ROLE IF NOT EXISTS"))
        for user, operation, name in ACLS_OF_GRANTS.get(statement, ()):
            node.command("acl", "allow", user, operation, "topic", name)
    for words in ACLS:
        node.command("acl", *words)


def delete_orders(node, rounds):
    """The view of the removed user is paused, and reads no further."""
    stored = "SELECT min(committed_offset) FROM weir.consumer_lag WHERE topic = 'orders' AND group_id <> 'weir-sql.carols_total'"
    retry(lambda: node.sql(stored)["rows"], [[rounds * len(orders(0))]], what="the readers to store their offsets")
    delete_records(node, ["orders"], ())


def edit_views(node):
    delete_orders(node, 1)
    for unit, (_, *files) in EDITS.items():
        for text in files:
            load(node, {unit: text})
            node.sql(f"REFRESH MATERIALIZED VIEW {unit}" if unit != "dropped" else "SELECT 1")
    node.sql("ALTER MATERIALIZED VIEW accepted ACCEPT")


def write_tables(node, round_):
    inserts = [
        f"products VALUES ({round_}, 'title {round_}', {round_} + 5000000000, 'note {round_}')",
        f"prices VALUES ({round_}, 1000)",
        f"uploads VALUES ({round_ // 2}, 'round {round_}')",
        f"recreated VALUES ({round_})",
        f"redefined VALUES ({round_})",
        f"account_events VALUES ('ann', {round_}, 10.5), ('ben', {round_}, -1)",
        *(f"{schema}.invoices VALUES ({round_}, {10**place})" for place, schema in enumerate(TEAM_LOADS)),
    ]
    for insert in inserts:
        node.sql(f"INSERT INTO {insert}")
    node.sql("UPDATE products SET stock = stock + 1 WHERE id = 100")


def call_endpoints(node, round_):
    """Repeating these calls has no effect."""
    retry(lambda: node.endpoints.call("/liked", {"round": round_}, user="ann")[0], 200)
    body = json.dumps({"id": round_})
    signature = {"X-Hub-Signature-256": "sha256=" + hmac.new(SECRET.encode(), body.encode(), hashlib.sha256).hexdigest()}
    retry(lambda: node.endpoints.call("/hook", body, headers=signature)[0], 200)


def play(deployment, round_):
    node = deployment[0]
    # After a restart, an alert follows the wall clock until its next record, and would run ahead of this round.
    earlier = time_of(round_ - 1)
    node.produce("readings", [record(earlier, {"sensor": "marker", "level": 0, "at": earlier.isoformat()})])
    node.sql("REFRESH MATERIALIZED VIEW reading_count")
    if round_ == 1:
        edit_views(node)
    if round_ == 3:
        node.sql("ALTER MATERIALIZED VIEW slow_reader RESUME")
    deployment.set_clock(time_of(round_))

    def produce(topic, values):
        node.produce(topic, [record(time_of(round_), value) for value in values])

    deployment.database.change(round_)
    deployment.store.change(round_)
    node.produce("items", items(round_))
    node.sql("REFRESH MATERIALIZED VIEW looked_up")  # its result depends on the order of its inputs
    node.produce("events", events(round_))
    node.produce("readings", readings(round_))
    node.produce("debezium_in", change_events(round_))
    produce("orders", orders(round_))
    produce("dated", [{"day": f"2025-01-0{round_ // 2 + 1}Z"}, *([] if round_ else [{"day": "invalid"}])])
    records = list(bulk(round_))
    for first in range(0, len(records), BULK_KEYS_PER_EPOCH):
        node.produce("bulk", records[first : first + BULK_KEYS_PER_EPOCH])
        node.sql("REFRESH MATERIALIZED VIEW spilled_top")
    for topic in HELD_TOPICS:
        produce(topic, [{"id": round_}])
    if round_ != 2:  # so the offset in the archive holds the records in round 2
        since = time_of(round_ - 1).isoformat()
        node.command("group", "reset", "billing", "--topic", "held", "--to-datetime", since, "--execute")
    write_tables(node, round_)
    call_endpoints(node, round_)
    if round_ == 1:  # a reverted version is saved only if it could not be computed again
        delete_orders(node, 2)
        node.sql("ALTER MATERIALIZED VIEW reverted REVERT")
