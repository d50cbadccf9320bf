"""The input, in four rounds that are an hour apart. The archives have rounds 0 and 1; the tests add rounds 2 and 3."""

import contextlib
import json
import struct
import time

from broker.crash.protocol import Connection, array, string
from broker.tier.tiered import wait_until_tiered
from definitions import HELD_UNITS, LATER_SCHEMAS, RECREATED_TABLES, rebuilt_sinks
from release.released.a1ebaf20.rounds import events, items, readings, record, time_of
from release.released.common.generating import load, register
from support.cluster import retry

COMPACTED_TOPICS = ["items", "shop.public.orders", "shop.public.prices", "ledger.public.accounts"]
SOURCE_TOPICS = ["events", "readings", "avro_in", "protobuf_in"]
MIRRORED_TOPICS = ["remote", "copied", "promoted"]
TIERED_TOPICS = ["tiered", "tiered_output"]
ALTER_CONFIGS, BROKER = 33, 4
KEPT_OPTIONS = ("weir.balance.auto", "min.insync.replicas")
CUT_SECONDS = 1.1  # an alert that catches up sees one cut of each second


def numbered(round_):
    return [record(time_of(round_), {"id": 10 * round_ + i}) for i in range(3)]


def encoded(round_):
    """One record of each version so far, after the prefix of a schema registry. All bytes are ASCII."""
    for version in range(3 if round_ >= 2 else 2):
        value = 10 * round_ + version + 1
        yield "avro_in", f"\0\0\0\0{2 * version + 1:c}{2 * value:c}"
        yield "protobuf_in", f"\0\0\0\0{2 * version + 2:c}\0\x08{value:c}"


def cluster_options(node):
    entries = map(json.loads, node.command("config", "get", "broker", "", "--json").splitlines())
    return {entry["option"]: entry["value"] for entry in entries}


def replace_cluster_options(node):
    """AlterConfigs removes every cluster-wide option that it does not list, but must keep the state that is stored among them."""
    kept = [string(name) + string(value) for name, value in cluster_options(node).items() if name in KEPT_OPTIONS]
    resource = struct.pack("b", BROKER) + string("") + array(kept)
    with contextlib.closing(Connection(node.port)) as connection:
        return connection.call(ALTER_CONFIGS, 0, array([resource]) + b"\0").take("8xh")


def wait_for_capture(deployment, source, query):
    expected = sorted(deployment.database.query(query.format("public")))
    retry(lambda: sorted(deployment[0].query(query.format(source))), expected, what=query)


def reopen(deployment):
    """Statements whose effect depends on what earlier rounds have stored."""
    node = deployment[0]
    retry(lambda: replace_cluster_options(node), 0, what="AlterConfigs")
    for name, columns in RECREATED_TABLES.items():
        deployment.notices[name] = node.psql(f"CREATE TABLE {name} {columns}").stderr
    for name, text in rebuilt_sinks("id, n, fee, tax").items():
        deployment.notices[name] = node.request(f"/sql?unit={name}", text)
    for subject, schema in LATER_SCHEMAS:
        register(node, subject, schema)
    node.sql("ALTER SOURCE ledger RESUME")
    node.sql("ALTER ALERT overdrawn RESUME")
    retry(lambda: node.firings("overdrawn"), what="the firing that the paused alert has missed")


def overdraw_briefly(deployment):
    """The paused alert can find this state only by the number of the last cut that it has read."""
    deployment[0].sql("ALTER ALERT overdrawn PAUSE")
    for credit in (-1, 20):
        time.sleep(CUT_SECONDS)
        deployment.database.query(f"UPDATE limits SET credit = {credit} WHERE id = 1")
        wait_for_capture(deployment, "shop", "SELECT * FROM {}.limits")


def play(deployment, round_):
    node, database = deployment[0], deployment.database
    # After a restart, an alert follows the wall clock until its next record, and would run ahead of this round.
    earlier = time_of(round_ - 1)
    node.produce("readings", [record(earlier, {"sensor": "marker", "level": 0, "at": earlier.isoformat()})])
    node.sql("REFRESH MATERIALIZED VIEW reading_count")
    if round_ == 1:
        load(node, rebuilt_sinks("id, n, fee"))
    if round_ == 2:
        reopen(deployment)
    deployment.set_clock(time_of(round_))

    paused = () if round_ else ("shop", "ledger")  # they will read large values from tables that then have later ones
    for source in paused:
        node.sql(f"ALTER SOURCE {source} PAUSE")
    database.change(round_)
    for source in paused:
        node.sql(f"ALTER SOURCE {source} RESUME")
    if round_ < 2:  # a migration or a pause follows
        wait_for_capture(deployment, "shop", "SELECT id, md5(memo) FROM {}.prices")
        wait_for_capture(deployment, "ledger", "SELECT id, balance, md5(memo) FROM {}.accounts")
    if round_ == 1:
        retry(lambda: node.objects()["stocked"]["warnings"], what="shop.stock to stop")
        load(node, HELD_UNITS)
    node.produce("items", items(round_))
    node.sql("REFRESH MATERIALIZED VIEW looked_up")  # its result depends on the order of its inputs
    node.produce("events", events(round_))
    node.produce("readings", readings(round_))
    for topic, value in encoded(round_):
        node.produce(topic, [record(time_of(round_), value)])
    invalid = [] if round_ else [{"id": "invalid"}] * 2
    payments = [*invalid, *({"id": 10 * round_ + i, "n": i, "fee": 1, "tax": 2} for i in range(3))]
    node.produce("payments", [record(time_of(round_), value) for value in payments])
    node.sql(f"INSERT INTO widened (id) VALUES ({round_}); INSERT INTO emptied VALUES ({round_})")
    node.produce("tiered", numbered(round_))
    for topic in MIRRORED_TOPICS:
        (node if topic == "promoted" and round_ else deployment.mirror_peer).produce(topic, numbered(round_))
    if round_ < 3:  # the mirror copies offsets only every five seconds
        deployment.mirror_peer.command("group", "reset", "readers", "--topic", "copied", "--to-latest", "--execute")

    if round_ == 0:
        database.migrate()
        database.query("UPDATE prices SET price = price", "UPDATE accounts SET balance = balance WHERE id = 1")
        node.command("mirror", "promote", "upstream", "--topics", "promoted")
    if round_ == 1:
        overdraw_briefly(deployment)
        node.sql("ALTER SOURCE ledger PAUSE")  # so that its readers have only the cut in the archive
    wait_until_tiered(deployment, "tiered")
