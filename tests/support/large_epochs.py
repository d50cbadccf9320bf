"""The sizes and checks of the tests of epochs that are larger than memory. WEIR_LONG=1 selects the full size."""

import itertools
import json

from .node import IS_LONG
from .waiting import eventually

ROWS = 300_000 if IS_LONG else 30_000
NOTE_BYTES = 100 if IS_LONG else 250
MEMORY = f"weir.sql.memory.max={(32 if IS_LONG else 8) << 20}"
SLOW_POLL_SECONDS = (1, 10) if IS_LONG else (0.2, 1)  # each poll reads all rows, which delays the job


def expect_running(node):
    for line in node.log.splitlines():
        if "weir.sql.memory" in line and "stopped" in line:
            raise RuntimeError(line)


def expect_change(node, query, before, after, ignoring=()):
    """Waits until `query` returns `after`. Until then it must return `before`."""

    def read():
        expect_running(node)
        rows = node.query(query)
        if rows not in (before, after):
            raise RuntimeError(f"{query} has returned {rows}, which is neither {before} nor {after}")
        return rows

    eventually(read, after, what=query, ignoring=ignoring, poll_seconds=SLOW_POLL_SECONDS)


def expect_transactions(node, topic, sizes):
    """Waits until the only partition of `topic` has transactions of these sizes. A marker leaves a gap in the offsets."""

    def read():
        expect_running(node)
        offsets = [
            json.loads(line)["offset"] for line in node.command("consume", topic, "--read-committed", "--json").splitlines()
        ]
        return [len(list(run)) for _, run in itertools.groupby(offset - index for index, offset in enumerate(offsets))]

    eventually(read, sizes, what=f"the transactions of {topic}", poll_seconds=SLOW_POLL_SECONDS)
