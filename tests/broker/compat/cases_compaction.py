"""Compacted topics: what a consumer reads after compaction, and directories exchanged between Weir and Kafka."""

import contextlib
import glob
import hashlib
import os

import wire
from cases_directories import carried, create, set_broker
from cases_ecosystem import Program
from cases_groups import commit, committed, coordinator_ready
from cases_topics import DELETE, alter
from cases_transactions import Link, Open, visible_batches
from harness import PEER, case, need_transactions

COMPACTED = {
    "cleanup.policy": "compact",
    "segment.bytes": "1048576",
    "min.cleanable.dirty.ratio": "0.01",
    "delete.retention.ms": "0",
}
KEYS = 4
WRITES = 24  # of 100,000 bytes: three segments, of which the last is never compacted


def everything(t, name):
    """[(key, value)] from the first offset to the last."""
    found, at = [], t.list_offset(name, -2)["Offset"]
    end = t.list_offset(name, -1)["Offset"]
    while at < end:
        part = t.fetch_one(name, {"FetchOffset": at, "PartitionMaxBytes": 8 << 20})
        assert part["ErrorCode"] == 0, part["ErrorCode"]
        got = wire.batches(part["Records"])
        assert got, f"no record at {at} of {end}"
        found += [(key, value) for one in got for offset, _, key, value, _ in one.records() if offset >= at]
        at = got[-1].last_offset + 1
    return found


def table(records):
    """The table that the records represent, with each value abbreviated."""
    values = {}
    for key, value in records:
        if value is None:
            values.pop(key, None)
        else:
            values[key] = hashlib.sha256(value).hexdigest()[:8]
    return {key.decode(): value for key, value in sorted(values.items())}


def write(t, name, first):
    for index in range(first, first + WRITES):
        key = b"gone" if index == first + 1 else b"key %d" % (index % KEYS)
        value = None if index == first + 6 else b"%08d" % index * 12_500
        answer = t.produce(name, wire.batch([(b"gone" if value is None else key, value)], "gzip" if index % 4 == 0 else "none"))
        assert answer["ErrorCode"] == 0, answer


def bytes_of(t, folders):
    """The size of the logs in the data directory, excluding files pending deletion."""
    files = glob.glob(os.path.join(glob.escape(t.side.data), "**", folders, "*.log"), recursive=True)
    total = 0
    for path in files:
        with contextlib.suppress(FileNotFoundError):  # the cleaner has just replaced it
            total += os.path.getsize(path)
    return total


def clean_often(t):
    """Shortens the cleaner's pauses until the case ends."""
    set_broker(t, "", "log.cleaner.backoff.ms", "100")
    t.cleanups.callback(alter, t, 4, "", (DELETE, "log.cleaner.backoff.ms", None))


def compacted(t, name):
    """Waits for compaction and returns the topic's table."""
    before = table(everything(t, name))
    t.until(lambda: bytes_of(t, f"{name}-0") < 1_700_000)
    after = everything(t, name)
    assert table(after) == before, (table(after), before)
    assert "gone" not in before
    return before


@case()
def storage_compaction(t):
    """A compacted topic shrinks to the last record of each key, and committed offsets do not accumulate."""
    clean_often(t)
    name = t.topic(**{key.replace(".", "_"): value for key, value in {**COMPACTED, "cleanup.policy": "compact,delete"}.items()})
    write(t, name, 0)
    t.note("table", compacted(t, name))

    coordinator_ready(t, "busy")
    changes = [
        {"Name": key, "ConfigOperation": 0, "Value": COMPACTED[key]} for key in ("segment.bytes", "min.cleanable.dirty.ratio")
    ]
    answer = t.call(
        "IncrementalAlterConfigs",
        1,
        {"ValidateOnly": False, "Resources": [{"ResourceType": 2, "ResourceName": "__consumer_offsets", "Configs": changes}]},
    )
    assert answer["Responses"][0]["ErrorCode"] == 0, answer
    for index in range(700):
        assert commit(t, "busy", name, index, metadata="x" * 4000) == 0
    t.until(lambda: bytes_of(t, "__consumer_offsets-*") < 2_000_000)


def dump(t, folders):
    """Checks that Kafka's DumpLogSegments finds no error in the segments and indexes."""
    files = [
        path
        for kind in ("log", "index", "timeindex", "txnindex")
        for path in sorted(glob.glob(os.path.join(folders, f"*.{kind}"), recursive=True))
    ]
    said = t.java("DumpLogSegments", "--deep-iteration", "--files", ",".join(files), bootstrap=False)
    assert "isvalid: true" in said.out, said.out[-2000:]
    for wrong in ("isvalid: false", "mismatch", "not found", "out of order", "Exception"):
        assert wrong not in said.out + said.err, (wrong, said.out[-2000:], said.err[-2000:])


TESTER = ("log.segment.bytes=1048576", "log.cleaner.backoff.ms=500", "log.cleaner.min.cleanable.ratio=0.1")


@case(smoke=False, settings=TESTER)
def compaction_tester(t):
    """Kafka's LogCompactionTester: keys are repeatedly written and deleted, and the last value of each survives."""
    for codec, messages in (("none", 300_000), ("zstd", 1_000_000)):
        words = ("--messages", messages, "--duplicates", 100, "--percent-deletes", 10, "--topics", 2, "--sleep", 3)
        line = [PEER, "run", "core-tests", "kafka.tools.LogCompactionTester", "--bootstrap-server", t.bootstrap, *map(str, words)]
        said = t.run([*line, "--compression-type", codec]).out.splitlines()
        rows = next(line for line in said if "rows of data produced" in line)
        assert float(rows.split("(")[1].split("%")[0]) > 50, rows
        t.note(codec, said[-1])


@case(smoke=False, starts_kafka=True)
@carried
def directories_compacted(t, home, first, second):
    """Each broker reads, writes and compacts a log that the other has compacted; DumpLogSegments finds no error."""
    owner = home.open(first)
    set_broker(owner, "", "log.cleaner.backoff.ms", "100")
    create(owner, "table", 1, COMPACTED)
    seen = None
    for round_number, who in enumerate((first, second, first)):
        if round_number > 0:
            owner = home.open(who)
            owner.await_topic("table")
            assert table(everything(owner, "table")) == seen, who
        write(owner, "table", round_number * WRITES)
        seen = compacted(owner, "table")
        t.note(f"after round {round_number}", seen)
        home.close()
        dump(t, os.path.join(glob.escape(home.dirs[0]), "table-0"))


@case(smoke=False)
def compaction_of_transactions(t):
    """TransactionalMessageCopier writes into a compacted topic, with aborts: read_committed finds the last values."""
    need_transactions(t)
    clean_often(t)
    source = t.topic("from")
    target = t.topic("to", **{key.replace(".", "_"): value for key, value in COMPACTED.items()})
    count, keys = 3000, 40
    for first in range(0, count, 100):
        rows = [
            (b"key %d" % (index * 7 % keys), None if index % 50 == 3 else b"%08d" % index * 250)
            for index in range(first, first + 100)
        ]
        assert t.produce(source, wire.batch(rows))["ErrorCode"] == 0

    def committed_table():
        return table([row[2:4] for one in visible_batches(t, target) for row in one.records()])

    wanted = table(everything(t, source))
    with Program(t, Link(t, 0, source, target).line) as copier:
        assert copier.process.wait(t.left()) == 0, copier.errors[-8:]
    t.until(lambda: bytes_of(t, f"{target}-0") < 1_500_000)
    assert committed_table() == wanted
    t.note("keys", sorted(wanted))
    dump(t, os.path.join(glob.escape(t.side.data), "**", f"{target}-0"))


INTERNAL = (
    "offsets.topic.segment.bytes=1048576",
    "transaction.state.log.segment.bytes=1048576",
    "offsets.topic.num.partitions=1",
    "transaction.state.log.num.partitions=1",
    "log.cleaner.backoff.ms=200",
)
COMMITS = 4000


def retried(t, name, body):
    def code(answer):
        return answer["ErrorCode"] if "ErrorCode" in answer else answer["Topics"][0]["Partitions"][0]["ErrorCode"]

    answer = t.call_until_settled(name, 3, body, code)
    assert code(answer) == 0, (name, answer)


@case(smoke=False, settings=INTERNAL)
def compaction_of_internal_topics(t):
    """After thousands of transactional offset commits the retained data stays small, and the last offset is returned."""
    need_transactions(t)
    topic, group = t.topic(partitions=8), t.topic_name("g")
    coordinator_ready(t, group)
    one = Open(t, t.topic_name("id"))
    who = {"TransactionalId": one.name, "ProducerId": one.id, "ProducerEpoch": one.epoch}
    for number in range(COMMITS):
        retried(t, "AddOffsetsToTxn", {**who, "GroupId": group})
        rows = [{"PartitionIndex": index, "CommittedOffset": number, "CommittedMetadata": "x" * 500} for index in range(8)]
        retried(
            t,
            "TxnOffsetCommit",
            {**who, "GroupId": group, "MemberId": "", "Topics": [{"Name": topic, "Partitions": rows}]},
        )
        retried(t, "EndTxn", {**who, "Committed": True})
    # down from 20 MB and 2 MB; markers are retained for delete.retention.ms
    t.until(lambda: bytes_of(t, "__consumer_offsets-0") < 3_000_000 and bytes_of(t, "__transaction_state-0") < 1_100_000)
    t.restart()
    coordinator_ready(t, group)
    t.note("positions", [committed(t, group, topic, index)[0] for index in range(8)])
