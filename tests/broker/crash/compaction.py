"""A compacted table under constant writes keeps the last value of each key, whatever happens to its broker."""

import glob
import os
import random
import threading
import time

import protocol
from case import case
from protocol import Connection, Gone
from support.waiting import WAIT_SECONDS, eventually

KEYS = 300
SEGMENT = 1 << 20
PAUSE = 0.01  # between two requests


def settings(megabytes_per_second):
    """Options that make compaction run continuously and slowly."""
    return ["log.cleaner.backoff.ms=0", f"log.cleaner.io.max.bytes.per.second={megabytes_per_second}000000"]


class Table(threading.Thread):
    """A single writer. Each value is the number of its write; an unacknowledged write may or may not have happened."""

    def __init__(self, port, seed):
        super().__init__(daemon=True)
        self.port, self.random = port, random.Random(seed)
        self.number, self.acknowledged = 0, 0
        self.possible = {}  # key: its possible values, None for a deletion
        self.stopping, self.held, self.resting = threading.Event(), threading.Event(), threading.Event()

    def step(self, connection):
        rows = []
        for _ in range(50):
            self.number += 1
            value = None if self.random.random() < 0.1 else self.number
            rows.append((self.random.randrange(KEYS), value))
        for key, value in rows:
            self.possible.setdefault(key, [None]).append(value)
        values = [None if value is None else b"%d " % value + b"x" * 500 for _, value in rows]
        data = protocol.batch(values, keys=[b"%d" % key for key, _ in rows])
        if connection.produce("table", [(0, data)], timeout=10_000)[0][1]:  # times out on a full disk
            time.sleep(0.05)
            return
        for key, value in rows:  # the last of duplicate keys wins
            self.possible[key] = [value]
        self.acknowledged += len(rows)

    def run(self):
        connection = None
        while not self.stopping.is_set():
            if self.held.is_set():
                self.resting.set()
                time.sleep(0.005)
                continue
            self.resting.clear()
            try:
                connection = connection or Connection(self.port)
                self.step(connection)
                time.sleep(PAUSE)
            except Gone:
                connection = None
                time.sleep(0.02)

    def check(self):
        """Pauses the writer, verifies the whole table, and returns the number of records."""
        self.held.set()
        assert self.resting.wait(WAIT_SECONDS), "the writer did not pause"
        connection = Connection(self.port)
        at, end = (connection.offsets("table", [0], which)[0][1] for which in (-2, -1))
        found, count = {}, 0
        while at < end:
            error, _, data = connection.fetch("table", {0: at})[0]
            assert error in protocol.RETRIABLE or error == 0, f"fetch at {at}: error {error}"
            for offset, key, value in protocol.keyed_records(data):
                if offset >= at:
                    found[int(key)] = int(bytes(value).split()[0]) if value else None
                    count += 1
            at = max(at, protocol.end_of(data))
        connection.close()
        for key, possible in self.possible.items():
            assert found.get(key) in possible, f"lost-write: key {key} is {found.get(key)}, and should be one of {possible}"
            self.possible[key] = [found.get(key)]
        self.resting.clear()
        self.held.clear()
        return count


def marked(broker):
    """The temporary files of a segment swap in progress."""
    names = [
        name
        for kind in ("cleaned", "swap")
        for name in glob.glob(os.path.join(broker.data, "**", "table-0", f"*.{kind}"), recursive=True)
    ]
    return {name.rsplit(".", 1)[1] for name in names}


def pause_if_compacting(broker):
    if marked(broker):
        broker.pause()
        if marked(broker):
            return True
        broker.resume()
    return False


def goes_on(broker):
    """Waits until two more compaction passes have completed."""
    before = broker.metric("weir_cleaner_passes_total")
    eventually(lambda: broker.metric("weir_cleaner_passes_total") >= before + 2, what="two compaction passes")


def begin(context, broker):
    broker.start()
    broker.make_topic(
        "table",
        1,
        cleanup_policy="compact",
        segment_bytes=SEGMENT,
        min_cleanable_dirty_ratio=0.01,
        delete_retention_ms=0,
        file_delete_delay_ms=100,
    )
    table = Table(broker.port, context.seed)
    table.start()
    context.on_end(table.stopping.set)
    goes_on(broker)
    return table


@case(smoke=2)
def kill_while_compacting(context):
    """kill -9 during compaction: the table keeps the last values, and compaction resumes."""
    broker = context.broker(os.path.join(context.folder, "data"), settings(30))
    table = begin(context, broker)
    chance, seen = random.Random(context.seed), {"cleaned": 0, "swap": 0}
    for number in range(context.rounds):
        eventually(lambda: pause_if_compacting(broker), what="a compaction in progress", poll_seconds=(0.005, 0.005))
        if number % 3:  # these kills hit a later step
            broker.resume()
            time.sleep(chance.random() * chance.choice((0.01, 0.2)))
        broker.kill()
        for kind in marked(broker):
            seen[kind] += 1
        broker.start()
        broker.await_topic("table", 1)
        table.check()
        goes_on(broker)
    assert sum(seen.values()) > 0, "no kill interrupted compaction"
    count = table.check()
    assert broker.stop() == 0 and "cannot compact" not in broker.log, broker.log_tail()
    return (
        f"{context.rounds} kills, {seen['cleaned']} with a segment being written, {seen['swap']} with one being "
        f"exchanged; {table.acknowledged} written, {count} left, 0 lost"
    )


@case()
def disk_full_while_compacting(context):
    """The disk fills during compaction: no record is lost, and compaction resumes automatically when space is freed."""
    disk = context.disk(256)
    broker = context.broker(os.path.join(disk.place, "data"), [*settings(6), "weir.disk.reserve.bytes.max=0"])
    table = begin(context, broker)

    def fill_during_compaction():
        """Returns the ballast file, or None if the pass needed no more space."""
        if not pause_if_compacting(broker):
            return None
        ballast = disk.fill()
        broker.resume()
        time.sleep(1)  # the length of the fault
        if "cannot compact" in broker.log:
            return ballast
        os.unlink(ballast)
        return None

    ballast = eventually(fill_during_compaction, what="compaction runs out of space")
    table.check()
    os.unlink(ballast)
    goes_on(broker)
    table.check()
    assert broker.is_alive() and "offline" not in broker.log, broker.log_tail()
    broker.kill()
    disk.cut_power()
    disk.restart()
    broker.start()
    broker.await_topic("table", 1)
    count = table.check()
    return f"{table.acknowledged} written, {count} left, 0 lost, also after a power cut"
