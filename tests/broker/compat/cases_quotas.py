"""Quotas and client telemetry, compared with Kafka: configuration, throttling and pushed metrics."""

import re
import time
import urllib.request

import wire
from harness import LONG_MS, case
from support.waiting import WAIT_SECONDS


def alter(t, entity, validate=False, version=1, **quotas):
    """Sets the quotas of an entity {type: name} and returns its result. None is the default name, or removes a value."""
    ops = [{"Key": key, "Value": float(value or 0), "Remove": value is None} for key, value in quotas.items()]
    answer = t.call(
        "AlterClientQuotas",
        version,
        {
            "ValidateOnly": validate,
            "Entries": [{"Entity": [{"EntityType": kind, "EntityName": name} for kind, name in entity.items()], "Ops": ops}],
        },
    )
    return answer["Entries"][0]


def described(t, components, strict=False, version=1):
    """{entity: quotas} for the filter components (type, match type, name)."""
    answer = t.call(
        "DescribeClientQuotas",
        version,
        {
            "Strict": strict,
            "Components": [{"EntityType": kind, "MatchType": how, "Match": name} for kind, how, name in components],
        },
    )
    if answer["ErrorCode"]:
        return answer["ErrorCode"], bool(answer["ErrorMessage"]), answer["Entries"]
    return sorted(
        (
            sorted((part["EntityType"], part["EntityName"] or "") for part in entry["Entity"]),
            sorted((value["Key"], value["Value"]) for value in entry["Values"]),
        )
        for entry in answer["Entries"]
    )


@case()
def quotas_set_and_described(t):
    """Each entity type and quota is accepted or rejected as in Kafka, and found by every kind of filter."""
    mine = t.topic_name("c")
    tries = {
        "bytes": ({"client-id": mine}, {"producer_byte_rate": 1000}),
        "fraction of a byte": ({"client-id": mine}, {"producer_byte_rate": 0.5}),
        "nothing": ({"client-id": mine}, {"producer_byte_rate": 0}),
        "percent": ({"client-id": mine}, {"request_percentage": 12.5}),
        "unknown quota": ({"client-id": mine}, {"speed": 1}),
        "quota of addresses": ({"client-id": mine}, {"connection_creation_rate": 1}),
        "user and client": ({"user": "u", "client-id": mine}, {"consumer_byte_rate": 7}),
        "any user": ({"user": None, "client-id": mine}, {"consumer_byte_rate": 8}),
        "address": ({"ip": "10.1.2.3"}, {"connection_creation_rate": 9}),
        "bytes of an address": ({"ip": "10.1.2.3"}, {"producer_byte_rate": 9}),
        "no address": ({"ip": "not an address"}, {"connection_creation_rate": 9}),
        "address and user": ({"ip": "10.1.2.3", "user": "u"}, {"connection_creation_rate": 9}),
        "unknown type": ({"group": "g"}, {"producer_byte_rate": 9}),
        "empty name": ({"client-id": ""}, {"producer_byte_rate": 9}),
        "no entity": ({}, {"producer_byte_rate": 9}),
        "removed and absent": ({"client-id": mine}, {"controller_mutation_rate": None}),
    }
    for label, (entity, quotas) in tries.items():
        answer = alter(t, entity, **quotas)
        t.note(label, (answer["ErrorCode"], bool(answer["ErrorMessage"])))
    t.note("validated only", alter(t, {"client-id": mine}, validate=True, producer_byte_rate=5)["ErrorCode"])
    t.until(lambda: len(described(t, [("client-id", 0, mine)])) == 3 and described(t, [("ip", 0, "10.1.2.3")]))
    for label, components in {
        "by name": [("client-id", 0, mine)],
        "address": [("ip", 0, "10.1.2.3")],
        "any address": [("ip", 1, None)],
        "both": [("client-id", 0, mine), ("user", 2, None)],
        "default user": [("client-id", 0, mine), ("user", 1, None)],
        "name without one": [("client-id", 0, None)],
        "default with a name": [("client-id", 1, "x")],
        "twice": [("user", 2, None), ("user", 2, None)],
        "unknown type": [("group", 2, None)],
        "unknown match": [("user", 3, None)],
        "address and user": [("ip", 2, None), ("user", 2, None)],
    }.items():
        t.note(f"found {label}", described(t, components))
        t.note(f"found {label}, strictly", described(t, components, strict=True, version=0))
    alter(t, {"client-id": mine}, producer_byte_rate=None, request_percentage=None)
    alter(t, {"user": "u", "client-id": mine}, consumer_byte_rate=None)
    alter(t, {"user": None, "client-id": mine}, consumer_byte_rate=None)
    alter(t, {"ip": "10.1.2.3"}, connection_creation_rate=None)
    t.until(lambda: not described(t, [("client-id", 0, mine)]))


@case()
def quotas_bytes_and_rests(t):
    """A producer and a consumer over their quota get the throttle time immediately and are muted for it; others are served."""
    name = t.topic()
    busy, stalled, other = map(t.topic_name, ("busy", "stalled", "other"))
    for client, rate in ((busy, 10_000), (stalled, 100)):
        assert alter(t, {"client-id": client}, producer_byte_rate=rate, consumer_byte_rate=rate)["ErrorCode"] == 0
    t.await_metadata()
    connection = t.connect(client_id=busy)
    body = {
        "Acks": -1,
        "TimeoutMs": LONG_MS,
        "TransactionalId": None,
        "TopicData": [{"Name": name, "PartitionData": [{"Index": 0, "Records": wire.batch([(None, b"x" * 109_000)])}]}],
    }
    began = time.monotonic()
    throttle_ms = connection.call("Produce", 9, body)["ThrottleTimeMs"]
    t.note("producer rests", round(throttle_ms, -2))
    connection.call("ApiVersions", 0, {})
    assert (time.monotonic() - began) * 1000 > 0.9 * throttle_ms, "the connection was not muted"
    # A response that waited for this throttle time would hang.
    assert t.connect(client_id=stalled).call("Produce", 9, body)["ThrottleTimeMs"] > LONG_MS
    assert t.fetch(name, {0: 0}, connection=t.connect(client_id=stalled))["ThrottleTimeMs"] > LONG_MS
    t.note("one that is not charged", t.connect(client_id=other).call("Produce", 9, body)["ThrottleTimeMs"])
    consumer = t.connect(client_id=busy)
    answer = t.fetch(name, {0: 0}, connection=consumer)
    t.note("consumer rests", round(answer["ThrottleTimeMs"], -2))
    t.note("with records", bool(answer["Responses"]), differs="they would be read twice")
    t.until(lambda: answer["Responses"] or t.fetch(name, {0: 0}, connection=consumer)["Responses"])


@case(settings=("controller.quota.window.size.seconds=1000",))  # the quota hardly refills during the case
def quotas_changes_of_metadata(t):
    """Topics over controller_mutation_rate are rejected from version 6; older clients succeed and are throttled."""
    busy = t.topic_name("busy")
    assert alter(t, {"client-id": busy}, controller_mutation_rate=0.002)["ErrorCode"] == 0
    t.await_metadata()

    def create(version, *names):
        answer = t.connect(client_id=busy).call(
            "CreateTopics",
            version,
            {
                "TimeoutMs": LONG_MS,
                "ValidateOnly": False,
                "Topics": [{"Name": t.topic_name(one), "NumPartitions": 12, "ReplicationFactor": 1} for one in names],
            },
        )
        return sorted(one["ErrorCode"] for one in answer["Topics"]), answer["ThrottleTimeMs"]

    codes, rest = create(7, "a", "b", "c")  # the burst is 22 partitions, and 24 are created
    t.note("strict", codes)
    assert 0 < rest <= 1_000_000, rest
    codes, rest = create(5, "d")
    t.note("permissive", codes)
    assert 6_000_000 < rest <= 7_000_000, rest
    gone = t.connect(client_id=busy).call("DeleteTopics", 6, {"TimeoutMs": LONG_MS, "Topics": [{"Name": t.topic_name("a")}]})
    t.note("deletion", [one["ErrorCode"] for one in gone["Responses"]])


@case(smoke=False)
def java_configs_quotas(t):
    """kafka-configs.sh sets, shows and removes client and IP quotas; the Java producer reports its throttle time."""
    client = t.topic_name("c")
    name = t.topic()
    for kind, entity, quota in (
        ("clients", client, "producer_byte_rate=20000"),
        ("ips", "10.9.8.7", "connection_creation_rate=5"),
    ):
        changed = t.java("ConfigCommand", "--alter", "--entity-type", kind, "--entity-name", entity, "--add-config", quota)
        t.note(f"alter {kind}", changed.out.replace(client, "CLIENT").strip())
        shown = t.java("ConfigCommand", "--describe", "--entity-type", kind, "--entity-name", entity)
        t.note(f"describe {kind}", shown.out.replace(client, "CLIENT").strip())
    done = t.java(
        "ProducerPerformance",
        "--topic",
        name,
        "--num-records",
        300,
        "--record-size",
        1000,
        "--throughput",
        -1,
        "--print-metrics",
        "--command-property",
        f"client.id={client}",
        f"bootstrap.servers={t.bootstrap}",
        bootstrap=False,
    )
    most = re.search(r"produce-throttle-time-max:\{[^}]*\}\s*:\s*([0-9.]+)", done.out)
    assert most, done.out[-2000:]
    t.note("throttled", float(most.group(1)) > 0)
    t.java(
        "ConfigCommand", "--alter", "--entity-type", "clients", "--entity-name", client, "--delete-config", "producer_byte_rate"
    )
    shown = t.java("ConfigCommand", "--describe", "--entity-type", "clients", "--entity-name", client)
    t.note("gone", shown.out.strip())


def rows_of_clients(t, client):
    """A client's series in /metrics."""
    with urllib.request.urlopen(f"http://{t.host}:{t.port + 2}/metrics", timeout=WAIT_SECONDS) as answer:
        lines = answer.read().decode().splitlines()
    return [line for line in lines if line.startswith("kafka_client_") and f'"{client}"' in line]


@case(smoke=False)
def java_client_metrics(t):
    """kafka-client-metrics.sh subscribes, the Java producer pushes the requested metrics, and /metrics shows them."""
    client, name = t.topic_name("c"), t.topic()
    made = t.java(
        "ClientMetricsCommand",
        "--alter",
        "--name",
        client,
        "--metrics",
        "org.apache.kafka.producer.",
        "--interval",
        500,
        "--match",
        f"client_id={client},client_software_name=apache-kafka-j.*",
    )
    t.note("made", made.out.replace(client, "CLIENT").strip())
    t.note("shown", sorted(t.java("ClientMetricsCommand", "--describe", "--name", client).out.replace(client, "CLIENT").split()))
    producer = [
        "ProducerPerformance",
        "--topic",
        name,
        "--num-records",
        40,
        "--record-size",
        10,
        "--throughput",
        10,
        "--command-property",
        f"client.id={client}",
        f"bootstrap.servers={t.bootstrap}",
    ]
    if not t.is_kafka:  # Kafka needs a plugin to receive them
        t.java(*producer, bootstrap=False)
        rows = rows_of_clients(t, client)
        assert any(row.startswith("kafka_client_producer_connection_creation_total") for row in rows), rows
    t.java("ClientMetricsCommand", "--delete", "--name", client)
    t.note("left", client in t.java("ClientMetricsCommand", "--list").out)
