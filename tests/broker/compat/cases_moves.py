"""Moving partitions between the log directories of a broker."""

import json
import os

import wire
from cases_directories import Home, create, log_of, put
from cases_produce import producer
from harness import case

SIZE = 50_000


def places(t, name):
    """{directory: whether it holds a future replica}"""
    found = t.call("DescribeLogDirs", 4, {"Topics": [{"Topic": name, "Partitions": [0]}]})["Results"]
    return {one["LogDir"]: part["IsFutureKey"] for one in found for topic in one["Topics"] for part in topic["Partitions"]}


@case(smoke=False, starts_kafka=True)
def directories_move_to_another_disk(t):
    """kafka-reassign-partitions with log_dirs, under an idempotent producer; the other broker then opens the directories."""
    home = Home(t, dirs=2)
    who, other = ("kafka", "weir") if t.is_kafka else ("weir", "kafka")
    try:
        owner = home.open(who)
        create(owner, "moved", 1, {"segment.bytes": "1048576"})
        ident, began = producer(owner), wire.now_ms()

        def send(count, sequence):
            for number in range(sequence, sequence + count):
                batch = wire.batch(
                    [(b"%d" % number, b"x" * SIZE)],
                    first_timestamp=began,
                    producer_id=ident,
                    producer_epoch=0,
                    base_sequence=number,
                )
                assert put(owner, "moved", batch) == number
            return sequence + count

        sent = send(100, 0)
        (old,) = places(owner, "moved")
        (new,) = set(home.dirs) - {old}
        plan = os.path.join(home.folder, "plan.json")
        with open(plan, "w", encoding="utf-8") as file:
            json.dump(
                {"version": 1, "partitions": [{"topic": "moved", "partition": 0, "replicas": [1], "log_dirs": [new]}]}, file
            )
        owner.java("ReassignPartitionsCommand", "--execute", "--reassignment-json-file", plan)
        while places(owner, "moved") != {new: False}:
            sent = send(5, sent)
            assert t.left() > 1, places(owner, "moved")
        sent = send(20, sent)
        verified = owner.java("ReassignPartitionsCommand", "--verify", "--reassignment-json-file", plan).out
        t.note("verified", [line for line in verified.splitlines() if line.startswith("Reassignment of replica")])
        before = log_of(owner, "moved", 0)
        assert before[:2] == (0, sent)
        home.close()
        owner = home.open(other)
        assert log_of(owner, "moved", 0) == before
        assert places(owner, "moved") == {new: False}
        home.close()
    finally:
        home.wipe()
