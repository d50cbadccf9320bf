"""The required audit log (weir.audit.required) on disks that fill up or lose power."""

import contextlib
import itertools
import json
import os
import random
import subprocess
import threading
import time

from case import case
from protocol import Connection, Gone
from support.waiting import WAIT_SECONDS, eventually

POLICY_VIOLATION = 44
WRITERS = 3


def audited_broker(context, disk):
    """A broker with a SASL listener, which enables the audit log. The test uses the other listener."""
    broker = context.broker(os.path.join(disk.place, "data"))
    port = broker.port
    asking = f"SASL_PLAINTEXT://127.0.0.1:{broker.spare_port}"
    broker.settings += [
        f"listeners=PLAINTEXT://127.0.0.1:{port},CONTROLLER://127.0.0.1:{port + 1},{asking}",
        f"advertised.listeners=PLAINTEXT://127.0.0.1:{port},{asking}",
        "sasl.enabled.mechanisms=SCRAM-SHA-256",
        "weir.audit.required=true",
    ]
    return broker


def audit(broker, *words):
    line = [broker.program, "audit", *words, "--bootstrap-server", f"127.0.0.1:{broker.port}"]
    done = subprocess.run(line, stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=WAIT_SECONDS, check=False)
    assert done.returncode == 0, f"weir audit {' '.join(words)} exited {done.returncode}: {done.stdout}{done.stderr}"
    return done.stdout


def created(broker, outcome="done"):
    """Verifies the audit log and returns the topics whose creation it records with this outcome."""
    audit(broker, "verify")
    entries = map(json.loads, audit(broker, "--since", "beginning", "--json").splitlines())
    return {entry["to"].removeprefix("topic ") for entry in entries if entry["outcome"] == outcome}


def define_source(broker):
    """Empty on success, otherwise the SQL error."""
    sql = "CREATE SOURCE early (a int) WITH (topic = 'before', format = 'json')"
    line = [broker.program, "sql", "--data-dir", broker.data, "-c", sql]
    done = subprocess.run(line, stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=WAIT_SECONDS, check=False)
    return "" if done.returncode == 0 else done.stderr


def create(broker, name):
    """Returns the error and the elapsed seconds."""
    connection, began = Connection(broker.port), time.monotonic()
    error = connection.create_topic(name)
    connection.close()
    return error, time.monotonic() - began


@case()
def changes_on_a_full_disk(context):
    """On a full disk changes are rejected and topics stay readable; with free space changes resume and the log verifies."""
    disk = context.disk(256)
    broker = audited_broker(context, disk)
    broker.start()
    broker.make_topic("before")
    ballast = disk.fill(leave=8 << 20)  # within the reserve: metadata can be written, records cannot
    names = (f"early-{number}" for number in itertools.count())  # free space is checked periodically
    refused = eventually(lambda: (result := create(broker, next(names)))[0] and result, what="a change is rejected")
    assert refused[0] == POLICY_VIOLATION, refused
    error, took = create(broker, "late")
    assert error == POLICY_VIOLATION, f"the second one: error {error} after {took:.1f} s"
    connection = Connection(broker.port)
    assert connection.fetch("before", {0: 0})[0][0] == 0, "topics cannot be read"
    connection.close()
    assert "late" not in created(broker)
    assert "weir.audit.required" in define_source(broker)
    os.unlink(ballast)
    began = time.monotonic()
    eventually(lambda: create(broker, "after")[0], 0, what="changes resume")
    assert define_source(broker) == ""
    assert {"before", "after"} <= created(broker)
    asked = created(broker, "asked")
    assert "after" in asked and "late" not in asked, f"the second change waited for its audit entry: {asked}"
    return f"rejected after {refused[1]:.1f} s, then after {took:.2f} s; resumed {time.monotonic() - began:.1f} s after cleanup"


@case()
def power_cut_of_changes(context):
    """Power failures during topic creation: the audit log verifies and has every acknowledged change."""
    disk = context.disk(512)
    broker = audited_broker(context, disk)
    broker.start()
    chance, made = random.Random(context.seed), []

    def make_topics(life, writer):
        with contextlib.suppress(Gone, OSError):
            for number in range(10_000):
                name = f"made-{life}-{writer}-{number}"
                if create(broker, name)[0] == 0:
                    made.append(name)

    for life in range(context.rounds * 3):
        threads = [threading.Thread(target=make_topics, args=(life, writer), daemon=True) for writer in range(WRITERS)]
        for thread in threads:
            thread.start()
        wanted = len(made) + chance.randint(30, 130)
        eventually(lambda wanted=wanted: len(made) >= wanted, what="topics are created")
        broker.process.kill()  # first, because ext4 can report success for a sync that the cut interrupts
        disk.cut_power()
        broker.kill()
        for thread in threads:
            thread.join()
        disk.restart()
        broker.start()
        missing = set(made) - created(broker)
        assert not missing, f"{len(missing)} of {len(made)} acknowledged changes are not in the audit log: {sorted(missing)[:5]}"
    assert made, "nothing was acknowledged"
    return f"{context.rounds * 3} power failures, {len(made)} changes acknowledged, all in the log"
