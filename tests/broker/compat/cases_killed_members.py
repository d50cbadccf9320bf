"""Killed members in all three group types, using Kafka's verifiable consumers."""

import wire
from cases_ecosystem import Program
from cases_frameworks import streams_smoke
from cases_groups import committed, coordinator_ready
from cases_shares import begin_early
from harness import PEER, case
from support.server import pause_process

PARTITIONS = 4
SHORT_SESSIONS = (
    "group.consumer.min.session.timeout.ms=6000",
    "group.consumer.session.timeout.ms=8000",
    "group.share.min.session.timeout.ms=6000",
    "group.share.session.timeout.ms=8000",
)


class Numbers:
    """A topic with consecutive numbers in several partitions."""

    def __init__(self, t):
        self.t, self.name, self.count = t, t.topic(partitions=PARTITIONS), 0

    def write(self, count):
        for partition in range(PARTITIONS):
            rows = [
                (None, b"%d" % number) for number in range(self.count, self.count + count) if number % PARTITIONS == partition
            ]
            assert self.t.produce(self.name, wire.batch(rows), partition=partition)["ErrorCode"] == 0
        self.count += count


def values(program):
    return {int(row["value"]) for row in program.told("record_data")}


def has_partitions(program):
    return any(row["partitions"] for row in program.told("partitions_assigned"))


def consumer_killed(t, *words):
    topic, group = Numbers(t), t.topic_name("g")
    coordinator_ready(t, group)
    line = [
        PEER,
        "tool",
        "VerifiableConsumer",
        "--bootstrap-server",
        t.bootstrap,
        "--topic",
        topic.name,
        "--group-id",
        group,
        "--verbose",
        "--reset-policy",
        "earliest",
        *words,
    ]
    with Program(t, line) as one, Program(t, line) as two:

        def read():
            return values(one) | values(two)

        def stored():
            return sum(committed(t, group, topic.name, index)[0] for index in range(PARTITIONS))

        topic.write(200)
        two.until("both have partitions", lambda: all(has_partitions(program) for program in (one, two)))
        two.until("the first records", lambda: len(read()) == topic.count and stored() == topic.count)
        topic.write(200)
        one.process.kill()
        one.wait()
        topic.write(200)
        two.until("the other reads the remaining records", lambda: len(read()) == topic.count)
        two.until("everything is committed", lambda: stored() == topic.count)
        two.stop()
        twice = values(one) & values(two)
        assert all(number >= 200 for number in twice), f"committed and read again: {sorted(twice)[:5]}"
        t.note("read and committed", (len(read()), stored()))


@case(smoke=False, settings=SHORT_SESSIONS)
def java_verifiable_consumer_killed(t):
    """One of two VerifiableConsumers is killed: the other resumes its partitions from the committed offsets."""
    consumer_killed(t, "--session-timeout", "8000")


@case(smoke=False, settings=SHORT_SESSIONS)
def java_verifiable_consumer_killed_in_consumer_protocol(t):
    """The same with group.protocol=consumer."""
    consumer_killed(t, "--group-protocol", "CONSUMER")


def acknowledged(program):
    """The (partition, offset) pairs whose acknowledgement was confirmed to the member."""
    return [
        (part["partition"], offset)
        for row in program.told("offsets_acknowledged")
        if row["success"]
        for part in row["partitions"]
        for offset in part["offsets"]
    ]


@case(smoke=False, settings=SHORT_SESSIONS)
def java_verifiable_share_consumer_killed(t):
    """One of two VerifiableShareConsumers is killed with acquired records: each record is accepted once or redelivered."""
    topic, group = Numbers(t), t.topic_name("g")
    begin_early(t, group, share_record_lock_duration_ms=15000)
    line = [
        PEER,
        "tool",
        "VerifiableShareConsumer",
        "--bootstrap-server",
        t.bootstrap,
        "--topic",
        topic.name,
        "--group-id",
        group,
        "--acknowledgement-mode",
        "sync",
        "--verbose",
    ]
    with Program(t, line) as one, Program(t, line) as two:
        topic.write(400)
        two.until("both have accepted some", lambda: topic.write(40) or all(acknowledged(program) for program in (one, two)))
        pause_process(one.process.pid)  # its pending fetch acquires the next records
        topic.write(400)
        one.process.kill()
        one.wait()
        topic.write(400)
        two.until("nothing is left", lambda: lag(t, group, topic.name) == 0)
        two.stop()
        twice = set(acknowledged(one)) & set(acknowledged(two))
        assert not twice, f"accepted twice: {sorted(twice)[:5]}"
        assert values(one) | values(two) == set(range(topic.count)), "some were never delivered"
        t.note("nothing is left", True)


def over_restarts(t, tool, is_done, *words):
    """Runs one member while its broker is stopped, killed and restarted. `is_done(group, topic)`: the group has no lag."""
    topic, group = Numbers(t), t.topic_name("g")
    begin_early(t, group)
    line = [
        PEER,
        "tool",
        tool,
        "--bootstrap-server",
        t.bootstrap,
        "--topic",
        topic.name,
        "--group-id",
        group,
        "--verbose",
        *words,
    ]
    with Program(t, line) as program:
        topic.write(400)
        program.until("the first records", lambda: len(values(program)) == topic.count)
        for kill in (False, True):
            topic.write(400)
            t.restart(kill=kill)
            t.await_topic(topic.name, PARTITIONS)
            topic.write(400)
            program.until("records after a restart", lambda: len(values(program)) == topic.count)
        coordinator_ready(t, group)
        program.until("nothing is left", lambda: is_done(group, topic))
        program.stop()
        t.note("delivered", len(values(program)))


@case(smoke=False)
def java_verifiable_share_consumer_over_restarts(t):
    """VerifiableShareConsumer while its broker is stopped, killed and restarted: every record is delivered and accepted."""
    over_restarts(
        t, "VerifiableShareConsumer", lambda group, topic: lag(t, group, topic.name) == 0, "--acknowledgement-mode", "async"
    )


@case(smoke=False)
def java_verifiable_consumer_over_restarts_in_consumer_protocol(t):
    """VerifiableConsumer with group.protocol=consumer in the same way: every record is read, and committed."""

    def is_committed(group, topic):
        return sum(committed(t, group, topic.name, index)[0] for index in range(PARTITIONS)) == topic.count

    over_restarts(t, "VerifiableConsumer", is_committed, "--group-protocol", "CONSUMER", "--reset-policy", "earliest")


def lag(t, group, topic):
    """The share group's lag; a large number if it has not started."""
    asked = {"GroupId": group, "Topics": [{"TopicName": topic, "Partitions": list(range(PARTITIONS))}]}
    answer = t.call("DescribeShareGroupOffsets", 1, {"Groups": [asked]})["Groups"][0]
    assert answer["ErrorCode"] == 0, answer
    return sum(part["Lag"] if part["Lag"] >= 0 else 1 << 30 for part in answer["Topics"][0]["Partitions"])


@case(smoke=False)
def streams_protocol_smoke(t):
    """Kafka Streams' smoke test with group.protocol=streams and exactly_once_v2. A second instance joins, then the first instance
    and the broker are killed; each record is processed exactly once."""
    lines = streams_smoke(t, ((20, "join"), (40, "app"), (70, True)), "exactly_once_v2", protocol="streams")
    assert "SUCCESS" in lines, lines[-20:]
    t.note("verdict", "SUCCESS")
