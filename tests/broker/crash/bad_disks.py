"""Disks that are full, or fail."""

import glob
import os
import random
import signal
import subprocess
import time

import protocol
from case import case
from load import Load, check_log
from protocol import Connection
from support.waiting import WAIT_SECONDS, eventually


def refused_within(broker, topic, count, value):
    """Produces until the broker refuses; the error code and how many were taken."""
    connection = Connection(broker.port)
    taken = 0
    while taken < count:
        error = connection.produce(topic, [(0, protocol.batch([value]))])[0][1]
        if error:
            connection.close()
            return error, taken
        taken += 1
    connection.close()
    return 0, taken


def resumes(broker, topic, value):
    """Seconds until a produce is acknowledged again."""
    began = time.monotonic()
    connection = Connection(broker.port)

    def produce():
        error = connection.produce(topic, [(0, protocol.batch([value]))])[0][1]
        assert error == 0 or error in protocol.RETRIABLE, f"produce is refused with error {error}"
        return error
    eventually(produce, 0, what="writing resumes")
    connection.close()
    return time.monotonic() - began


def a_user_waits(broker, topic):
    """`weir produce` on the full disk: it says while it still retries why nothing is stored, and Ctrl-C ends it. Seconds until it was said."""
    began = time.monotonic()
    line = [broker.program, "produce", topic, "--bootstrap-server", f"127.0.0.1:{broker.port}"]
    user = subprocess.Popen(line, stdin=subprocess.PIPE, stdout=subprocess.DEVNULL, stderr=subprocess.PIPE, text=True)
    try:
        user.stdin.write("x" * 900_000 + "\n")
        user.stdin.close()
        said = user.stderr.readline()
        told = time.monotonic() - began
        assert "its disk may be full" in said and "retrying" in said, f"the user is told: {said!r}"
        user.send_signal(signal.SIGINT)
        rest = user.stderr.read()
        code = user.wait(WAIT_SECONDS)
        assert code != 0 and "of 1 records read, 1 may not have been stored" in rest, f"after Ctrl-C: exit {code}, {rest!r}"
        return told
    finally:
        user.kill()


@case(smoke=1)
def disk_full(context):
    """Disk full down to the reserve: produce gets a retriable error; reads, commits, creation, deletion, retention go on; resumes without a restart."""
    disk = context.disk(256 if context.smoke else 512)
    broker = context.broker(os.path.join(disk.place, "data"),
                            ["log.retention.check.interval.ms=1000", "log.segment.delete.delay.ms=1000", "log.initial.task.delay.ms=100"])
    broker.start()
    pid = broker.process.pid
    broker.make_topic("bulk", 1, segment_bytes=16 << 20, file_delete_delay_ms=500)
    broker.make_topic("old", 1, segment_bytes=4 << 20, file_delete_delay_ms=500)
    value = random.Random(1).randbytes(900_000)
    producer = Connection(broker.port)
    for _ in range(40):
        assert producer.produce("old", [(0, protocol.batch([value]))])[0][1] == 0
    error, taken = refused_within(broker, "bulk", 1000, value)
    assert error in protocol.RETRIABLE, f"the full disk is told as error {error}"
    free = disk.free()
    assert free > 8 << 20, f"the reserve was eaten: {free} bytes are left"
    # inside the reserve
    reader = Connection(broker.port)
    found = reader.fetch("bulk", {0: 0})[0]
    assert found[0] == 0 and len(found[2]) > 0, f"fetch on the full disk: error {found[0]}"
    reader.find_coordinator("g")
    eventually(lambda: reader.commit("g", "bulk", {0: 5}), {0: 0}, what="OffsetCommit on the full disk")
    assert reader.create_topic("new") == 0, "CreateTopics on the full disk"
    told = a_user_waits(broker, "bulk")
    # retention frees space, and writing resumes
    configure(reader, "old", "retention.bytes", "1")
    after = resumes(broker, "bulk", value)
    error, more = refused_within(broker, "bulk", 1000, value)
    assert error in protocol.RETRIABLE
    assert more > 0, "retention freed nothing"
    assert reader.delete_topic("bulk") == 0, "DeleteTopics on the full disk"
    deleted = resumes(broker, "old", value)
    assert reader.committed("g", "bulk", [0])[0][0] in (5, -1)
    assert broker.is_alive() and broker.process.pid == pid
    assert "offline" not in broker.log, "a directory went offline"
    return (f"refused with error {error} after {taken} MB, {free >> 20} MiB kept; a user was told after {told:.1f} s; retention gave {more} MB, resumed {after:.1f} s after "
            f"retention, {deleted:.1f} s after DeleteTopics")


def configure(connection, topic, name, value):
    """IncrementalAlterConfigs of one topic option."""
    body = protocol.array([b"\2" + protocol.string(topic) + protocol.array([protocol.string(name) + b"\0" + protocol.string(value)])]) + b"\0"
    reader = connection.call(44, 0, body)
    reader.take("i")
    error = reader.each(lambda r: (r.take("h"), r.string(), r.take("b"), r.string()))[0][0]
    assert error == 0, f"{name}={value}: error {error}"


@case(smoke=1)
def disk_without_a_byte(context):
    """Not a byte left, below the reserve too (another program took it): records wait or are refused, nothing is lost or doubled; resumes by itself."""
    disk = context.disk(256)
    broker = context.broker(os.path.join(disk.place, "data"), ["weir.disk.reserve.bytes.max=0", "log.segment.bytes=1048576"])
    broker.start()
    pid = broker.process.pid
    broker.make_topic("load", 20)
    load = Load("load", 20, broker.port, context.seed, producers=2, value_bytes=2000)
    load.start()
    context.on_end(load.stop)
    slowest = 0.0
    load.await_commits()    # a topic made on a full disk is served after a restart only
    times = 1 if context.smoke else 3
    for number in range(times):
        with load.at_full_speed():
            load.await_progress(5000)
            ballast = disk.fill(name=f"ballast-{number}")
            eventually(lambda: disk.fill(name=f"ballast-{number}") and "writes are stalled" in broker.log, what="writes stall")
            time.sleep(1 + number)    # the length of the fault
        _, wrong = check_log(load.book, broker.port, [0] * 20)
        assert not wrong, wrong[:5]
        os.unlink(ballast)
        began = time.monotonic()
        load.await_progress()
        slowest = max(slowest, time.monotonic() - began)
    load.hold()
    count, wrong = check_log(load.book, broker.port, [0] * 20)
    wrong += load.book.anomalies + load.committer.check(broker.port)
    assert not wrong, wrong[:5]
    load.stop()
    assert broker.is_alive() and broker.process.pid == pid and "offline" not in broker.log
    assert "writes are stalled" in broker.log, "the disk was never full enough to stop a write"
    broker.kill()
    disk.cut_power()
    disk.restart()
    broker.start()
    broker.await_topic("load", 20)
    _, wrong = check_log(load.book, broker.port, [0] * 20)
    assert not wrong, wrong[:5]
    return (f"{times} times full, {load.book.total()} acknowledged, {count} read back, refusals by error code {load.book.refusals}, "
            f"slowest resumption {slowest:.1f} s, nothing lost after a power cut behind it")


@case(smoke=1)
def journal_replay_on_a_full_disk(context):
    """After a power cut, another program fills the disk: the node replays its journal, starts, and has every acknowledged record."""
    disk = context.disk(512)
    broker = context.broker(os.path.join(disk.place, "data"))
    broker.start()
    broker.make_topic("events", 4)
    broker.make_topic("obsolete", 1)
    eventually(lambda: glob.glob(os.path.join(broker.data, "**", "weir-spare"), recursive=True) != [], what="space is reserved")
    values = [random.Random(number).randbytes(50_000) for number in range(20)]  # one fetch returns them all
    connection = Connection(broker.port)
    for value in values:
        for part in range(4):
            assert connection.produce("events", [(part, protocol.batch([value]))])[0][1] == 0
    broker.kill()
    disk.cut_power()
    disk.restart()
    disk.fill(leave=100_000)
    broker.start()
    broker.await_topic("events", 4)
    connection = Connection(broker.port)
    assert connection.delete_topic("obsolete") == 0, "DeleteTopics on the full disk"
    for part in range(4):
        data = connection.fetch("events", {part: 0})[part][2]
        assert all(value in data for value in values), f"partition {part} has lost records"
    assert "may be missing" not in broker.log, "the journal was reported as damaged"
    return f"{4 * len(values)} records of 50 KB read back"


@case(smoke=None)
def one_of_two_disks_fails(context):
    """Two log.dirs on two disks; the second fails under load: its partitions answer KAFKA_STORAGE_ERROR, the others serve, DescribeLogDirs tells."""
    first, second = context.disk(512, "one"), context.disk(512, "two")
    places = [os.path.join(first.place, "log"), os.path.join(second.place, "log")]
    broker = context.broker(None, directories=places)
    broker.start()
    broker.make_topic("load", 20)
    connection = Connection(broker.port)
    where = {part: path for path, (_, parts) in connection.log_dirs().items() for (name, part) in parts if name == "load"}
    assert len(set(where.values())) == 2, f"all partitions lie in one directory: {where}"
    load = Load("load", 20, broker.port, context.seed, producers=2)
    load.start()
    context.on_end(load.stop)
    load.await_commits()
    with load.at_full_speed():
        load.await_progress(10_000)
        struck = list(load.book.acknowledged)
        second.cut_power()      # every write and sync fails from now on; of one that is under way ext4 may say that it succeeded
        began = time.monotonic()
        eventually(lambda: "is now offline" in broker.log, what="the failed disk is noticed")
    took = time.monotonic() - began
    eventually(lambda: load.book.refusals.get(protocol.STORAGE_ERROR), what="the producers get a storage error")
    load.stop()
    good, bad = ([part for part, path in where.items() if path == place] for place in places)
    connection.close()
    connection = Connection(broker.port)
    for part in bad:
        error = connection.produce("load", [(part, protocol.batch([b"x"]))])[0][1]
        assert error == protocol.STORAGE_ERROR, f"produce to a partition of the failed disk: error {error}"
        error = connection.fetch("load", {part: 0})[part][0]
        assert error == protocol.STORAGE_ERROR, f"fetch from a partition of the failed disk: error {error}"
    for part in good:
        error = connection.produce("load", [(part, protocol.batch([b"%d %d " % (part, 0)]))])[0][1]
        assert error == 0, f"produce to a partition of the good disk: error {error}"
    assert connection.create_topic("others", 4) == 0
    broker.await_topic("others", 4)
    others = Load("others", 4, broker.port, context.seed)
    others.start()
    context.on_end(others.stop)
    with others.at_full_speed():
        others.await_progress(1000)
    others.stop()
    assert others.book.total() > 0, "a topic made after the failure takes no records"
    states = {path: error for path, (error, _) in connection.log_dirs().items()}
    assert states[places[0]] == 0 and states[places[1]] == protocol.STORAGE_ERROR, states
    broker.kill()
    second.restart()
    broker.start()
    wrong = []
    promised = [struck[part] if part in bad else load.book.acknowledged[part] for part in range(20)]
    for book, least in ((load.book, promised), (others.book, others.book.acknowledged)):
        broker.await_topic(book.topic, book.partitions)
        ends = Connection(broker.port).offsets(book.topic, range(book.partitions))
        for part, acknowledged in enumerate(least):
            if ends[part][1] < acknowledged:
                wrong.append(f"lost-write: {book.topic}-{part} ends at {ends[part][1]}; {acknowledged} were acknowledged")
    assert not wrong, wrong
    return (f"noticed after {took:.2f} s; {len(bad)} partitions refused, {len(good)} served; {sum(struck)} acknowledged before and "
            f"{load.book.total() - sum(struck)} after it, none lost after a restart with the disk back")
