"""The input, in four rounds that are an hour apart. The archives have rounds 0 and 1; the tests add rounds 2 and 3.

No window closes and no timer is due in the first 25 minutes after a round, so the results do not depend on the speed of a run.
"""

import socket
from datetime import UTC, datetime, timedelta

from support.waiting import WAIT_SECONDS, Failure

SOURCE_TOPICS = ["events", "items", "readings", "bulk", "avro_in", "protobuf_in", "json_in", "sensors"]
CONNECTOR_TOPICS = ["app_log", "shop.public.orders"]
JOURNALED_VALUES = ["in the segment", "only in the journal"]
BULK_KEYS = 4000
BULK_KEYS_PER_EPOCH = 200  # state spills only between epochs
WORDS = ["hat", "red shoes", None, "żółty pas", "scarf", "o'neil", "belt"]
# The change of each sensor's level in each round.
LEVELS = {
    "steady": (1, 1, 1, 1),
    "flapping": (2, -2, 2, 1),
    "brief": (None, 3, -3, None),
    "silent": (None, 4, None, None),
    "new": (None, None, 5, -5),
}


def time_of(round_, minutes=0):
    return datetime(2025, 3, 1, 12, 30, tzinfo=UTC) + timedelta(hours=round_, minutes=minutes)


def record(moment, value, key=None):
    return {"key": None if key is None else str(key), "value": value, "timestamp": int(moment.timestamp() * 1000)}


def row(id_, round_):
    seed = id_ * 7 + round_ * 11
    numbers = {"k": seed % 3, "s": id_ % 4, "n": seed % 47, "big": seed << 52, "price": seed / 4, "x": seed / 8}
    others = {"f": 1e9 + seed / 4, "t": WORDS[seed % 47 % 7], "b": seed % 5 < 3, "d": f"{seed} minutes", "a": [seed % 4, id_ % 3]}
    newer = {"r": seed / 2, "u": f"{seed:032x}", "y": f"\\x{seed:04x}", "clock": f"08:{seed % 60:02}:00", "j": {"seed": [seed]}}
    return {"id": id_, **numbers, **others, **newer, "day": f"2025-02-{seed % 28 + 1:02}"}


def events(round_):
    """From round 1 on, the first record is late for every window, and the second belongs to the previous round's window."""
    minutes = ({13: -3 * 24 * 60, 12: -75} if round_ else {}) | {i: i - 11 for i in range(12)}
    for i, minute in minutes.items():
        extra = {"at": time_of(round_, minute).isoformat(), "client": {"id": round_ + i % 2}}
        yield record(time_of(round_), row(20 * round_ + i, round_) | extra)


def items(round_):
    """Inserts rows, and updates and deletes some of each earlier round."""
    moment = time_of(round_, -6)
    for i in range(8):
        yield record(moment, row(20 * round_ + i, round_), 20 * round_ + i)
    for earlier in range(round_):
        id_ = 20 * earlier + round_
        yield record(moment, None, id_)
        yield record(moment, row(id_ + 4, round_), id_ + 4)


def readings(round_):
    """The last record advances the watermark past the others."""
    levels = [(i - 15, sensor, levels[round_]) for i, (sensor, levels) in enumerate(LEVELS.items()) if levels[round_]]
    for minute, sensor, level in [*levels, (0, "marker", 0)]:
        yield record(time_of(round_), {"sensor": sensor, "level": level, "at": time_of(round_, minute).isoformat()})


def bulk(round_):
    for key in range(round_, BULK_KEYS, 23 if round_ else 1):
        yield record(time_of(round_), None if round_ and key % 2 else {"n": key + 100 * round_}, key)


def encoded(round_):
    """Values after the prefix of a schema registry. All bytes are ASCII."""
    return {
        "avro_in": [f"\0\0\0\0\1{2 * round_:c}", f"\0\0\0\0\2{2 * round_:c}\4kg"],
        "protobuf_in": [f"\0\0\0\0\4\0\x08{round_ + 1:c}\x12\4\x0a\2kg"],
        "json_in": [f'\0\0\0\0\5{{"n":{round_}}}'],
    }


def publish(port, topic, payload):
    """MQTT 3.1.1 with QoS 1."""
    body = bytes([0, len(topic)]) + topic.encode() + b"\0\1" + payload.encode()
    exchanges = [(b"\x10\x0c\0\4MQTT\4\2\0\0\0\0", b"\x20\2\0\0"), (bytes([0x32, len(body)]) + body, b"\x40\2\0\1")]
    with socket.create_connection(("127.0.0.1", port), WAIT_SECONDS) as connection, connection.makefile("rb") as responses:
        for request, expected in exchanges:
            connection.sendall(request)
            if (response := responses.read(len(expected))) != expected:
                raise Failure(f"unexpected MQTT response: {response}")


def play(deployment, round_):
    node = deployment[0]
    # After a restart, an alert follows the wall clock until its next record, and would run ahead of this round.
    earlier = time_of(round_ - 1)
    node.produce("readings", [record(earlier, {"sensor": "marker", "level": 0, "at": earlier.isoformat()})])
    for prefix in ("v2_", "v3_", "v4_", ""):
        node.sql(f"REFRESH MATERIALIZED VIEW {prefix}reading_count")
    deployment.set_clock(time_of(round_))
    node.produce("items", items(round_))
    node.sql("REFRESH MATERIALIZED VIEW looked_up")  # its result depends on the order of its inputs
    node.produce("events", events(round_))
    node.produce("readings", readings(round_))
    records = list(bulk(round_))
    for first in range(0, len(records), BULK_KEYS_PER_EPOCH):
        node.produce("bulk", records[first : first + BULK_KEYS_PER_EPOCH])
        node.sql("REFRESH MATERIALIZED VIEW spilled_top")
    for topic, values in encoded(round_).items():
        node.produce(topic, [record(time_of(round_), value) for value in values])
    for payload in (f'{{"celsius": 2{round_}.5}}', f"invalid {round_}"):
        publish(node.mqtt_port, "sensors/kitchen", payload)
    node.sql(f"DELETE FROM notes WHERE round = {round_ - 2}; UPDATE notes SET word = 'old'")
    node.sql(f"INSERT INTO notes (round) VALUES ({round_}), ({round_}); INSERT INTO visits VALUES ({round_})")
    with (deployment.work / "files/app.log").open("a") as log:
        log.writelines(f"{round_} line {number}\n" for number in range(100))
    if round_:  # round 0 is the snapshot
        deployment.database.change(round_)
