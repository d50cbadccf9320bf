"""What stands on top of Kafka, unmodified, against either broker: Streams, Connect, MirrorMaker 2."""

import collections
import contextlib
import http.client
import json
import os
import time
from pathlib import Path

import wire
from cases_ecosystem import Program, properties, read_all
from cases_groups import commit, committed, coordinator_ready
from cases_shares import group_tool
from cases_transactions import visible, visible_batches
from harness import HERE, LONG_MS, PEER, Kafka, case, need_transactions
from support.ports import free_ports
from support.waiting import WAIT_SECONDS


def of_set(t, jars, name, *words, **environment):
    return Program(t, [PEER, "run", jars, name, *map(str, words)], **environment)


def lines_of(path):
    try:
        with open(path, encoding="utf-8") as file:
            return file.read().splitlines()
    except OSError:
        return []


# -- Kafka Streams


INPUT = "streams-plaintext-input"
REPARTITIONED = "streams-wordcount-KSTREAM-AGGREGATE-STATE-STORE-0000000003-repartition"
WORD_COUNT = "org.apache.kafka.streams.examples.wordcount.WordCountDemo"


class WordCount:
    """Kafka Streams' WordCount example, with topics of its own, and what it is to count."""

    def __init__(self, t, **settings):
        self.t, self.counted, self.wanted = t, {}, collections.Counter()
        for topic in (INPUT, "streams-wordcount-output"):
            t.call("DeleteTopics", 6, {"TimeoutMs": LONG_MS, "Topics": [{"Name": topic}]})     # of a case before
            t.await_gone(topic)
            made = t.call("CreateTopics", 7, {"TimeoutMs": LONG_MS, "Topics": [{"Name": topic, "NumPartitions": 2, "ReplicationFactor": 1}]})
            assert made["Topics"][0]["ErrorCode"] == 0, made
            t.await_topic(topic, 2)
        self.config = properties(t, "app", bootstrap__servers=t.bootstrap, state__dir=os.path.join(t.folder, f"{t.side.name}-{t.name}"),
                                 **settings)

    def run(self):
        return of_set(self.t, "streams", WORD_COUNT, self.config)

    def write(self, text):
        for number, line in enumerate(text.splitlines()):
            assert self.t.produce(INPUT, wire.batch([(None, line.encode())]), partition=number % 2)["ErrorCode"] == 0
            self.wanted.update(line.split())

    def is_right(self):
        for partition in range(2):
            for row in read_all(self.t, "streams-wordcount-output", partition):
                self.counted[row[2].decode()] = int.from_bytes(row[3], "big")
        return self.counted == dict(self.wanted)

    def is_committed(self):
        return all(committed(self.t, "streams-wordcount", topic, index)[0] == self.t.list_offset(topic, -1, partition=index)["Offset"]
                   for topic in (INPUT, REPARTITIONED) for index in range(2))


def wordcount(t, **settings):
    words = WordCount(t, **settings)
    for text in ("all streams lead to kafka\nhello kafka streams", "join kafka summit\nall streams"):
        with words.run() as program:
            words.write(text)
            program.until("the words are counted", words.is_right)
            program.stop()
    t.note("counts", sorted(words.counted.items()))
    topics = [line for line in t.topics_tool("--list").out.split() if line.startswith("streams-wordcount-")]
    t.note("its topics", topics)
    described = t.topics_tool("--describe", "--topic", [name for name in topics if name.endswith("changelog")][0]).out
    t.note("the changelog is compacted", "cleanup.policy=compact" in described)
    t.java("StreamsResetter", "--application-id", "streams-wordcount", "--input-topics", INPUT, "--force")
    t.until(lambda: not [line for line in t.topics_tool("--list").out.split() if line.endswith(("changelog", "repartition"))])
    t.note("reset", [committed(t, "streams-wordcount", INPUT, index)[0] for index in range(2)])


@case(smoke=False)
def streams_wordcount(t):
    """Kafka Streams' WordCount example: right counts, also after it is stopped and started again; then its reset tool."""
    wordcount(t)


@case(smoke=False)
def streams_protocol_wordcount(t):
    """The same with group.protocol=streams: the broker shares out the tasks and makes the topics."""
    wordcount(t, group__protocol="streams")


@case(smoke=False)
def streams_groups_tool(t):
    """kafka-streams-groups.sh lists, describes, resets and deletes, while the application runs and after it."""
    words, tool = WordCount(t, group__protocol="streams", commit__interval__ms=200), ("StreamsGroupCommand", "streams-wordcount", INPUT)
    group = ("--group", "streams-wordcount")
    reset = ("--reset-offsets", *group, "--input-topic", INPUT, "--to-earliest")
    with words.run() as program:
        words.write("all streams lead to kafka\nhello kafka streams")
        program.until("the words are counted", words.is_right)
        t.note("listed with its state", group_tool(t, *tool, "--list", "--state"))
        t.note("members", group_tool(t, *tool, "--describe", *group, "--members"))
        t.note("state", group_tool(t, *tool, "--describe", *group, "--state"))
        program.until("all is committed", words.is_committed)
        t.note("offsets while it runs", group_tool(t, *tool, "--describe", *group))
        t.note("reset refused", group_tool(t, *tool, *reset, "--execute"))
        t.note("delete refused", group_tool(t, *tool, "--delete", *group))
        program.stop()
    t.until(lambda: group_tool(t, *tool, "--list", "--state", "Empty")[1:] != [])
    t.note("listed", group_tool(t, *tool, "--list"))
    t.note("offsets", group_tool(t, *tool, "--describe", *group))
    t.note("reset planned", group_tool(t, *tool, *reset, "--dry-run"))
    t.note("reset", group_tool(t, *tool, *reset, "--execute"))
    t.note("offsets after", group_tool(t, *tool, "--describe", *group, "--offsets"))
    t.note("offsets deleted", group_tool(t, *tool, "--delete-offsets", *group, "--input-topic", INPUT))
    t.note("deleted", group_tool(t, *tool, "--delete", *group))
    t.note("deleted again", group_tool(t, *tool, "--delete", *group))


SMOKE_TOPICS = "echo data min min-suppressed min-raw max sum sws-raw sws-suppressed dif cnt avg wcnt tagg fk".split()


def delete_smoke_topics(t):
    """Kafka's drivers have fixed topic names, so an earlier case on this broker may have created them."""
    def known():
        return [topic["Name"] for topic in t.call("Metadata", 12, {"Topics": None})["Topics"]
                if topic["Name"] in SMOKE_TOPICS or topic["Name"].startswith("SmokeTest-")]
    for name in known():
        t.call("DeleteTopics", 6, {"TimeoutMs": LONG_MS, "Topics": [{"Name": name}]})
    t.until(lambda: not known())


def streams_smoke(t, disturb, guarantee="at_least_once", protocol="classic"):
    """What the driver of Kafka Streams' smoke test printed. `disturb`: after so many seconds the broker stops (False) or is killed
    (True), another instance of the application joins ("join"), or the oldest is killed ("app"); there is always one."""
    delete_smoke_topics(t)
    coordinator_ready(t, "SmokeTest")
    t.until(lambda: t.call("DeleteGroups", 2, {"GroupsNames": ["SmokeTest"]})["Results"][0]["ErrorCode"] in (0, 69))
    for topic in SMOKE_TOPICS:
        made = t.call("CreateTopics", 7, {"TimeoutMs": LONG_MS, "Topics": [{"Name": topic, "NumPartitions": 5, "ReplicationFactor": 1}]})
        assert made["Topics"][0]["ErrorCode"] == 0, made
    t.await_topic("tagg", 5)
    smoke = "org.apache.kafka.streams.tests.StreamsSmokeTest"

    def config(place):
        return properties(t, f"app-{place}", bootstrap__servers=t.bootstrap, state__dir=os.path.join(t.folder, f"{t.side.name}-{t.name}-{place}"),
                          num__stream__threads=2, processing__guarantee=guarantee, group__protocol=protocol, replication__factor=1, acks="all",
                          auto__offset__reset="earliest")
    if guarantee == "exactly_once_v2":
        command = (os.path.join(HERE, "clients", "java", "ExactlyOnceDriver.java"), t.bootstrap)
    else:
        command = (smoke, config(0), "run")
    with of_set(t, "streams-tests", *command) as driver, contextlib.ExitStack() as running:
        def start(place):
            return place, running.enter_context(of_set(t, "streams-tests", smoke, config(place), "process"))
        apps, begin, waiting = [start(0)], time.monotonic(), list(disturb)
        while driver.process.poll() is None:
            for _, app in apps:
                assert app.process.poll() is None, f"the application ended: {app.lines[-3:]} {app.errors[-8:]}"
            assert t.left() > 5, f"{driver.lines[-5:]} {apps[0][1].errors[-3:]}"
            if waiting and time.monotonic() - begin > waiting[0][0]:
                what = waiting.pop(0)[1]
                if what == "join":
                    apps.append(start(len(apps)))
                elif what == "app":
                    place, killed = apps.pop(0)
                    killed.process.kill()
                    apps = apps or [start(place)]
                else:
                    t.restart(kill=what)
            time.sleep(1)
        driver.wait()
        for _, app in apps:
            app.stop()
        return driver.lines


@case(smoke=False)
def streams_smoke_driver(t):
    """Kafka Streams' self-checking smoke test with at_least_once: windows, joins, aggregates; its driver judges the results."""
    lines = streams_smoke(t, ())
    verdict = [line for line in lines if line in ("SUCCESS", "FAILURE")]
    assert verdict == ["SUCCESS"], lines[-20:]
    t.note("verdict", verdict)


@case(smoke=False)
def streams_smoke_over_restarts(t):
    """The same while the broker stops and is killed: nothing is lost, though some records may count twice with at_least_once."""
    lines = streams_smoke(t, ((40, False), (65, True)))
    said = [word for line in lines for word in ("ALL-RECORDS-DELIVERED", "PROCESSED-MORE-THAN-GENERATED") if word in line]
    assert said and "SUCCESS" in lines or "PROCESSED-MORE-THAN-GENERATED" in said, lines[-20:]
    t.note("nothing is lost", bool(said))


@case(smoke=False)
def streams_smoke_exactly_once(t):
    """The same with exactly_once_v2 while the application and the broker are killed: each record counts once."""
    need_transactions(t)
    lines = streams_smoke(t, ((30, "app"), (60, True)), "exactly_once_v2")
    assert "SUCCESS" in lines, lines[-20:]


@case(smoke=False)
def streams_eos_driver(t):
    """Kafka Streams' exactly-once system test: while its driver writes, one of two applications is killed and begun again, and the
    broker is killed; its verifier finds each result once, and none of a transaction that did not end."""
    need_transactions(t)
    delete_smoke_topics(t)
    # the application insists on three replicas where it makes a topic itself
    states = [f"EosTest-KSTREAM-AGGREGATE-STATE-STORE-{number:010}-changelog" for number in (3, 7, 14, 18)]
    for topic in [*states, *"data echo min sum repartition max cnt".split()]:
        made = t.call("CreateTopics", 7, {"TimeoutMs": LONG_MS, "Topics": [{"Name": topic, "NumPartitions": 5, "ReplicationFactor": 1, "Configs": [
            {"Name": "cleanup.policy", "Value": "compact" if topic in states else "delete"}]}]})
        assert made["Topics"][0]["ErrorCode"] == 0, made
    t.await_topic("cnt", 5)
    main, apps = "org.apache.kafka.streams.tests.StreamsEosTest", contextlib.ExitStack()

    def config(number):
        return properties(t, f"app{number}", bootstrap__servers=t.bootstrap, state__dir=os.path.join(t.folder, f"{t.side.name}-{t.name}-{number}"),
                          processing__guarantee="exactly_once_v2", replication__factor=1, acks="all", auto__offset__reset="earliest")

    def begin(number):
        app = apps.enter_context(of_set(t, "streams-eos", main, config(number), "process-complex"))
        app.until("the application runs", lambda: any("-> RUNNING" in line for line in list(app.lines)))
        return app

    def counted():
        return sum(t.list_offset("cnt", -1, partition=index, IsolationLevel=1)["Offset"] for index in range(5))
    def is_processed(topic, partition):
        """No transaction is open, and no committed record follows the application's offset."""
        offset = committed(t, "EosTest", topic, partition)[0]
        stable, end = (t.list_offset(topic, -1, partition=partition, IsolationLevel=level)["Offset"] for level in (1, 0))
        return offset >= 0 and stable == end and not visible_batches(t, topic, partition, offset)

    with apps, of_set(t, "streams-eos", main, config(0), "run") as driver:
        one, two = begin(1), begin(2)

        def go_on():
            before = counted()
            one.until("results come", lambda: counted() > before + 1000)
        go_on()
        two.process.kill()
        go_on()
        two = begin(2)
        go_on()
        t.restart(kill=True)
        t.await_topic("cnt", 5)
        go_on()
        driver.stop()
        for topic in ("data", "repartition"):
            one.until(f"{topic} is processed", lambda: all(is_processed(topic, index) for index in range(5)))
        for app in (one, two):
            app.stop()
    with of_set(t, "streams-eos", main, config(0), "verify-complex") as verifier:
        verifier.wait()
        assert "ALL-RECORDS-DELIVERED" in verifier.lines, (verifier.lines[-8:], verifier.errors[-5:])


# -- Kafka Connect


@case(smoke=False)
def connect_file_source_and_sink(t):
    """Connect standalone, file to topic to file: every line once and in order, also after the worker is stopped and started."""
    name = t.topic()
    folder = os.path.join(t.folder, f"{t.side.name}-connect")
    os.makedirs(folder)
    source, sink = os.path.join(folder, "in.txt"), os.path.join(folder, "out.txt")
    string = "org.apache.kafka.connect.storage.StringConverter"
    rest = free_ports(1)
    worker = properties(t, "worker", bootstrap__servers=t.bootstrap, key__converter=string, value__converter=string,
                        offset__storage__file__filename=os.path.join(folder, "offsets"), offset__flush__interval__ms=1000,
                        listeners=f"http://127.0.0.1:{rest}")
    files = properties(t, "source", name="file-source", connector__class="FileStreamSource", tasks__max=1, file=source, topic=name), \
        properties(t, "sink", name="file-sink", connector__class="FileStreamSink", tasks__max=1, file=sink, topics=name)
    written = []

    def write(count):
        lines = [f"line {len(written) + number}" for number in range(count)]
        with open(source, "a", encoding="utf-8") as file:
            file.write("".join(line + "\n" for line in lines))
        written.extend(lines)
    write(500)
    for _ in range(2):
        with of_set(t, "connect", "org.apache.kafka.connect.cli.ConnectStandalone", worker, *files) as program:
            program.until("the lines are there", lambda: len(lines_of(sink)) >= len(written))
            write(100)
            program.until("the new lines are there", lambda: len(lines_of(sink)) >= len(written))
            program.until("the position is stored", lambda: committed(t, "connect-file-sink", name)[0] == len(written))
            position = b'{"position":%d}' % os.path.getsize(source)
            t.until(lambda: position in Path(folder, "offsets").read_bytes(), what="the source's offset", ignoring=FileNotFoundError)
            program.stop()
        write(50)
    with of_set(t, "connect", "org.apache.kafka.connect.cli.ConnectStandalone", worker, *files) as program:
        program.until("the lines written meanwhile are there", lambda: len(lines_of(sink)) >= len(written))
        program.stop()
    assert lines_of(sink) == written, (len(lines_of(sink)), len(written))
    t.note("in the topic", t.list_offset(name, -1)["Offset"])


def ask_worker(port, verb, path, body=None):
    """(status, JSON) of a Connect worker's REST interface; status 0 while nobody answers."""
    connection = http.client.HTTPConnection("127.0.0.1", port, timeout=WAIT_SECONDS)
    try:
        connection.request(verb, path, None if body is None else json.dumps(body), {"Content-Type": "application/json"})
        answer = connection.getresponse()
        return answer.status, json.loads(answer.read() or b"null")
    except (OSError, http.client.HTTPException):
        return 0, None
    finally:
        connection.close()


@case(smoke=False)
def connect_exactly_once_source(t):
    """A Connect worker with exactly-once sources, file to topic: its task is restarted, the worker killed, and the broker, all
    in the middle of the file, and readers of committed records get each line once and in order."""
    need_transactions(t)
    name, rest = t.topic(), free_ports(1)
    folder = os.path.join(t.folder, f"{t.side.name}-{t.name}")
    os.makedirs(folder)
    source = os.path.join(folder, "in.txt")
    string = "org.apache.kafka.connect.storage.StringConverter"
    topics = {f"{kind}.storage.{key}": value for kind in ("offset", "config", "status")
              for key, value in (("topic", f"{name}-{kind}"), ("replication.factor", 1))}
    worker = properties(t, "worker", bootstrap__servers=t.bootstrap, group__id=name, key__converter=string, value__converter=string,
                        listeners=f"http://127.0.0.1:{rest}", exactly__once__source__support="enabled", session__timeout__ms=6000,
                        heartbeat__interval__ms=1000, scheduled__rebalance__max__delay__ms=0, **topics)
    lines = {"connector.class": "FileStreamSource", "tasks.max": 1, "file": source, "topic": name, "batch.size": 2,
             "exactly.once.support": "required", "producer.override.transaction.timeout.ms": 20000}
    written = []

    def stable():
        return t.list_offset(name, -1, IsolationLevel=1)["Offset"]

    def write_and_wait(program):
        """Leaves when some of the new lines are there."""
        before, more = stable(), [f"line {len(written) + number}" for number in range(800)]
        with open(source, "a", encoding="utf-8") as file:
            file.write("".join(line + "\n" for line in more))
        written.extend(more)
        program.until("lines arrive", lambda: stable() > before + 200)

    def begin(program):
        program.until("the connector is taken", lambda: ask_worker(rest, "PUT", "/connectors/lines/config", lines)[0] in (200, 201))

    def run():
        return of_set(t, "connect", "org.apache.kafka.connect.cli.ConnectDistributed", worker)
    with run() as program:
        begin(program)
        write_and_wait(program)
        program.until("the task starts again", lambda: ask_worker(rest, "POST", "/connectors/lines/tasks/0/restart")[0] == 204)
        write_and_wait(program)
        program.process.kill()
        program.process.wait()
    with run() as program:
        write_and_wait(program)
        t.restart(kill=True)
        t.await_topic(name)
        write_and_wait(program)
        # the connector keeps back what is in its buffer, 100 lines or so, until the file grows again
        program.until("the lines are there", lambda: len(visible(t, name)) > len(written) - 200)
        program.stop()
    got = visible(t, name)
    assert got == written[:len(got)], (len(got), len(written))


# -- MirrorMaker 2


@case(smoke=False, starts_kafka=True)
def mirror_both_ways_with_kafka(t):
    """MirrorMaker 2 between this broker (A) and a real Kafka of its own (B), both ways: records, settings and group positions
    arrive on the other side, and a second run goes on where the first ended."""
    other = Kafka(os.path.join(t.folder, f"{t.side.name}-mirror"), ["log.cleaner.dedupe.buffer.size=8388608"])
    other.environment["KAFKA_HEAP"] = "256m"
    other.start()
    try:
        far = type(t)(other, t.definitions, t.clients, t.name, t.left(), t.folder)
        mine, theirs = t.topic("a", partitions=3, retention_ms=123456789, segment_bytes=1048577), far.topic("b", partitions=3)
        start = wire.now_ms() - 60_000

        def write(side, topic, first, count):
            for number in range(first, first + count):
                data = wire.batch([(b"k%d" % number, b"v%d" % number, ((b"h", b"%d" % number),), 0)], first_timestamp=start + number)
                assert side.produce(topic, data, partition=number % 3)["ErrorCode"] == 0
        write(t, mine, 0, 300)
        write(far, theirs, 0, 300)
        group = t.topic_name("g")
        for side, topic in ((t, mine), (far, theirs)):
            coordinator_ready(side, group)
            assert commit(side, group, topic, 100) == 0
        config = properties(t, "mm2", clusters="A,B", **{
            "A.bootstrap.servers": t.bootstrap, "B.bootstrap.servers": far.bootstrap, "A->B.enabled": "true", "B->A.enabled": "true",
            "A->B.topics": mine, "B->A.topics": theirs, "A->B.groups": group, "B->A.groups": group, "replication.factor": 1,
            "checkpoints.topic.replication.factor": 1, "heartbeats.topic.replication.factor": 1, "offset-syncs.topic.replication.factor": 1,
            "offset.storage.replication.factor": 1, "status.storage.replication.factor": 1, "config.storage.replication.factor": 1,
            "refresh.topics.interval.seconds": 2, "refresh.groups.interval.seconds": 2, "sync.topic.configs.interval.seconds": 2,
            "sync.group.offsets.enabled": "true", "sync.group.offsets.interval.seconds": 2, "emit.checkpoints.interval.seconds": 2,
            "offset.lag.max": 0, "dedicated.mode.enable.internal.rest": "false", "offset.flush.interval.ms": 1000})
        ways = ((t, mine, far, f"A.{mine}"), (far, theirs, t, f"B.{theirs}"))

        def end(side, topic):
            found = side.call("Metadata", 12, {"Topics": [{"Name": topic}], "AllowAutoTopicCreation": False})["Topics"][0]
            if found["ErrorCode"] or len(found["Partitions"]) != 3:
                return -1
            return sum(side.list_offset(topic, -1, partition=index)["Offset"] for index in range(3))
        def stored(side, topic, copy):
            """How many records of `topic` a restarted MirrorMaker would skip."""
            rows = [row for index in range(25) for row in read_all(side, f"mm2-offsets.{copy[0]}.internal", index)]
            newest = {row[2]: row[3] for row in rows if b"MirrorSourceConnector" in row[2] and topic.encode() in row[2]}
            return sum(json.loads(value)["offset"] + 1 for value in newest.values())

        for total in (300, 600):
            with of_set(t, "connect", "org.apache.kafka.connect.mirror.MirrorMaker", config) as program:
                program.until("everything is mirrored", lambda: all(end(to, copy) >= total for _, _, to, copy in ways))
                program.until(f"positions are mirrored, {total}", lambda: all(
                    committed(to, group, copy)[0] == committed(at, group, topic)[0] for at, topic, to, copy in ways))
                program.until("the source offsets are stored", lambda: all(stored(to, topic, copy) == total for _, topic, to, copy in ways))
                program.stop()
            for at, topic, to, copy in ways:
                assert end(to, copy) == total, (copy, end(to, copy), "records came twice")
                for index in range(3):
                    assert read_all(at, topic, index) == read_all(to, copy, index), (topic, index)
                if total == 300:
                    write(at, topic, 300, 300)
                    assert commit(at, group, topic, 200) == 0     # older positions are translated to about where they were
        got = far.call("DescribeConfigs", 4, {"Resources": [{"ResourceType": 2, "ResourceName": f"A.{mine}", "ConfigurationKeys": [
            "retention.ms", "segment.bytes"]}]})["Results"][0]["Configs"]
        t.note("settings of A's topic on B", sorted((one["Name"], one["Value"]) for one in got))
        names = {topic["Name"] for topic in t.call("Metadata", 12, {"Topics": None})["Topics"]}
        t.note("MirrorMaker's topics on A", sorted(name for name in names if name.startswith(("mm2-", "heartbeats", "B.")) or "checkpoints" in name))
        far.close()
    finally:
        other.wipe()
