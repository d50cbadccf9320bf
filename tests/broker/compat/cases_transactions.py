"""Transactions from Kafka's tools, client libraries and the weir command line, against either broker."""

import json
import os
import signal
import subprocess
import time

import wire
from cases_clients import run_client
from cases_ecosystem import read_all
from cases_groups import coordinator_ready
from cases_txn import transaction_coordinator_ready
from harness import LONG_MS, PEER, case, need_transactions
from support.node import SqlRunner


def fill(t, topic, count, partition=0):
    assert (
        t.produce(topic, wire.batch([(None, b"value %d" % index) for index in range(count)]), partition=partition)["ErrorCode"]
        == 0
    )


def visible_batches(t, topic, partition=0, start=0):
    """The records that a read_committed consumer receives, in order, by Kafka's rules."""
    stable = t.list_offset(topic, -1, partition=partition, IsolationLevel=1)["Offset"]
    found, aborting, at = [], {}, start
    while at < stable:
        got = t.fetch_one(topic, at, partition, IsolationLevel=1)
        for one in got["AbortedTransactions"] or ():
            aborting.setdefault(one["ProducerId"], set()).add(one["FirstOffset"])
        for one in wire.batches(got["Records"]):
            at = one.last_offset + 1
            firsts = aborting.get(one.producer_id, set())
            if one.attributes & 0x20:
                firsts -= {first for first in firsts if first < one.base_offset}
            elif not (one.attributes & 0x10 and any(first <= one.base_offset for first in firsts)):
                found.append(one)
    return found


def await_markers(t, topic, partition=0):
    """The end of a transaction is acknowledged before its markers are written."""
    end = t.list_offset(topic, -1, partition=partition)["Offset"]
    t.until(lambda: t.list_offset(topic, -1, partition=partition, IsolationLevel=1)["Offset"] >= end, what="transaction markers")


def visible(t, topic, partition=0):
    """The values of the committed records."""
    return [row[3].decode() for one in visible_batches(t, topic, partition) for row in one.records()]


# -- libraries


def make(name, title, needs):
    def body(t):
        need_transactions(t)
        source = t.topic()
        t.topic("t-out")
        coordinator_ready(t, t.topic_name("g"))
        fill(t, source, 30)
        told = run_client(t, name, source, "transactions", t.topic_name("g"))
        assert told["visible"] == [f"VALUE {index}" for index in range(30)], told
        assert told["outcomes"] == [True, False, True, True] and told["position"] == 30, told
        assert visible(t, source + "-out") == told["visible"]
        written = [row[3] for row in read_all(t, source + "-out") if row[3].startswith(b"VALUE")]
        assert len(written) == 40, len(written)  # including the aborted records

    body.__name__ = f"transactions_{name}"
    body.__doc__ = f"{title}: read, process, write with the offsets in the transaction; an abort leaves no trace."
    case(needs=needs)(body)


make("librdkafka", "confluent-kafka", "python")
make("go", "franz-go", "go")


# -- Kafka's own programs


class Link:
    """TransactionalMessageCopier from one topic to the next, restarted until everything is copied."""

    def __init__(self, t, number, source, target):
        self.t, self.source, self.target, self.moved = t, source, target, 0
        group = t.topic_name(f"g{number}")
        coordinator_ready(t, group)
        self.log = os.path.join(t.folder, f"{t.side.name}-{group}.log")
        self.line = [
            PEER,
            "tool",
            "TransactionalMessageCopier",
            "--broker-list",
            t.bootstrap,
            "--input-topic",
            source,
            "--input-partition",
            "0",
            "--output-topic",
            target,
            "--consumer-group",
            group,
            "--transactional-id",
            group,
            "--transaction-size",
            "50",
            "--enable-random-aborts",
            "--group-mode",
            "--use-group-metadata",
        ]
        self.process = None

    def runs(self):
        return self.process is not None and self.process.poll() is None

    def look(self, there):
        """`there` is the number of records in the source topic."""
        self.moved = len(visible(self.t, self.target))
        if self.runs() or self.moved >= there:
            return
        with open(self.log, "ab") as log:
            self.process = subprocess.Popen(
                self.line, stdin=subprocess.DEVNULL, stdout=log, stderr=log, env={**os.environ, "TOOL_HEAP": "128m"}
            )

    def kill(self):
        if self.runs():
            self.process.kill()
            self.process.wait()


def copy_in_chain(t, broker_dies=()):
    """Copies 2,000 records over three links, killing each. The broker is killed at the output counts in `broker_dies`."""
    need_transactions(t)
    count, topics = 2000, [t.topic(f"t{number}") for number in range(4)]
    for _ in range(4):
        fill(t, topics[0], count // 4)
    sent = visible(t, topics[0])
    links = [Link(t, number, topics[number], topics[number + 1]) for number in range(3)]
    deaths = {links[0]: [300], links[1]: [500], links[2]: [200, 1200]}  # after this many records
    waiting = list(broker_dies)
    try:
        while links[-1].moved < count:
            assert t.left() > 2, [link.moved for link in links]
            for number, link in enumerate(links):
                link.look(links[number - 1].moved if number else count)
                if deaths[link] and deaths[link][0] <= link.moved < count:
                    deaths[link].pop(0)
                    link.kill()
            if waiting and links[-1].moved >= waiting[0]:
                waiting.pop(0)
                t.restart(kill=True)
                for topic in topics:
                    t.await_topic(topic)
            time.sleep(0.2)
    finally:
        for link in links:
            link.kill()
    assert not any(deaths.values()) and not waiting, (deaths, waiting)
    for topic in topics[1:]:
        got = visible(t, topic)
        assert got == sent, (topic, len(got), [pair for pair in zip(got, sent, strict=False) if pair[0] != pair[1]][:3])


@case(smoke=False)
def transactions_copier_chain(t):
    """Kafka's TransactionalMessageCopier, three in a chain, with aborts and kills: each record arrives once and in order."""
    copy_in_chain(t)


@case(smoke=False)
def transactions_copier_chain_over_kills(t):
    """The same while the broker is killed twice: incomplete transactions are completed, and offsets stay consistent with data."""
    copy_in_chain(t, broker_dies=(100, 700))


class Open:
    """A version 1 transaction on the wire, whose partitions are added explicitly."""

    def __init__(self, t, name):
        self.t, self.name = t, name
        transaction_coordinator_ready(t)
        answer = t.call_until_settled("InitProducerId", 4, {"TransactionalId": name, "TransactionTimeoutMs": LONG_MS})
        assert answer["ErrorCode"] == 0, answer
        self.id, self.epoch, self.next = answer["ProducerId"], answer["ProducerEpoch"], {}

    def enter(self, topic, partition=0):
        answer = self.t.call(
            "AddPartitionsToTxn",
            3,
            {
                "V3AndBelowTransactionalId": self.name,
                "V3AndBelowProducerId": self.id,
                "V3AndBelowProducerEpoch": self.epoch,
                "V3AndBelowTopics": [{"Name": topic, "Partitions": [partition]}],
            },
        )
        assert answer["ResultsByTopicV3AndBelow"][0]["ResultsByPartition"][0]["PartitionErrorCode"] == 0, answer

    def write(self, topic, *values, partition=0, at=None):
        data = wire.batch(
            [(None, value) for value in values],
            attributes=0x10,
            producer_id=self.id,
            producer_epoch=self.epoch,
            base_sequence=self.next.get(partition, 0),
            first_timestamp=at,
        )
        self.next[partition] = self.next.get(partition, 0) + len(values)
        return self.t.produce(topic, data, version=11, partition=partition, transactional_id=self.name)["ErrorCode"]


@case(smoke=False)
def transactions_kafka_tool(t):
    """kafka-transactions.sh lists, describes and finds an open transaction, and terminates it."""
    need_transactions(t)
    topic, name = t.topic(partitions=2), t.topic_name("id")
    one = Open(t, name)
    one.enter(topic, 1)
    assert one.write(topic, b"a", b"b", partition=1) == 0

    def said(*words):
        return [line.split() for line in t.java("TransactionsCommand", *words).out.splitlines()]

    listed = [row for row in said("list") if row and row[0] == name]
    t.note("listed", [(row[3], int(row[2]) == one.id) for row in listed])
    head, *rows = said("describe", "--transactional-id", name)
    told = dict(zip(head, rows[0], strict=True))
    t.note(
        "described",
        (told["TransactionalId"], told["ProducerEpoch"], told["TransactionState"], told["TransactionTimeoutMs"], rows[0][-1]),
    )
    head, *rows = said("describe-producers", "--topic", topic, "--partition", "1")
    t.note("in the partition", [(row[1], row[-1]) for row in rows])
    t.note("hanging", len(said("find-hanging", "--topic", topic)) - 1)
    assert visible(t, topic, 1) == []
    t.java("TransactionsCommand", "forceTerminateTransaction", "--transactionalId", name)
    t.until(lambda: t.list_offset(topic, -1, partition=1, IsolationLevel=1)["Offset"] == 3)
    assert visible(t, topic, 1) == [] and one.write(topic, b"c", partition=1) != 0


# -- weir's command line


@case()
def transactions_weir_produce(t):
    """weir produce --transactional-id batches records into transactions; a failed one leaves nothing, and earlier ones stay."""
    need_transactions(t)
    topic, name = t.topic(), t.topic_name("id")
    lines = "".join(f"{index}\n" for index in range(25))
    told = json.loads(t.weir("produce", topic, "--transactional-id", name, "--transaction-size", 10, "--json", input=lines).out)
    assert (told["records"], told["transactions"]) == (25, 3), told
    await_markers(t, topic)
    assert t.weir("consume", topic, "--read-committed").out == lines
    wrong = "".join(f'{{"value":"{index}"}}\n' for index in range(15)) + "no record\n"
    done = t.weir(
        "produce", topic, "--input", "json", "--transactional-id", name, "--transaction-size", 10, input=wrong, check=False
    )
    assert done.returncode and "line 16 of standard input" in done.err and "tail -n +11\n" in done.err, done.err
    await_markers(t, topic)
    assert t.weir("consume", topic, "--read-committed").out == lines + "".join(f"{index}\n" for index in range(10))
    assert len(t.weir("consume", topic).out.splitlines()) >= 35
    t.until(lambda: visible(t, topic) == [*map(str, range(25)), *map(str, range(10))])


@case()
def transactions_weir_txn(t):
    """weir txn shows which transaction blocks consumers, its age and timeout, and aborts it, which fences its producer."""
    need_transactions(t)
    topic, name = t.topic(partitions=2), t.topic_name("id")
    fill(t, topic, 3, partition=1)
    one = Open(t, name)
    one.enter(topic, 1)
    assert one.write(topic, b"a", b"b", partition=1) == 0
    fill(t, topic, 4, partition=1)
    listed = [row for row in map(json.loads, t.weir("txn", "list", "--open", "--json").out.splitlines()) if row["id"] == name]
    assert [(row["state"], row["producer"]) for row in listed] == [("Ongoing", one.id)], listed
    told = json.loads(t.weir("txn", "describe", name, "--json").out)
    assert told["partitions"] == [{"topic": topic, "partition": 1}] and told["timeout_ms"] == LONG_MS, told
    why = json.loads(t.weir("txn", "diagnose", f"{topic}-1", "--json").out)
    assert (why["stable"], why["end"], why["open"]) == (3, 9, 1), why
    assert (why["held_by"]["id"], why["held_by"]["started"]) == (name, told["started"]), why
    said = t.weir("txn", "diagnose", f"{topic}-1").out
    assert f"held by transactional id {name}" in said and "times out in" in said and f"weir txn abort {name}" in said, said
    assert "no open transaction" in t.weir("txn", "diagnose", f"{topic}-0").out
    assert json.loads(t.weir("txn", "diagnose", name, "--json").out)["partitions"] == [why]
    t.weir("txn", "abort", f"{topic}-1")
    await_markers(t, topic, 1)
    assert visible(t, topic, 1) == [f"value {index}" for index in (0, 1, 2, 0, 1, 2, 3)]
    assert one.write(topic, b"c", partition=1) != 0
    again = t.weir("txn", "abort", name, check=False)
    assert again.returncode == 1 and "has no open transaction" in again.err, again.err


@case(smoke=False, settings=("transaction.partition.verification.enable=false",))
def transactions_weir_txn_orphan(t):
    """A record written after its transaction ended blocks consumers: weir txn abort ends it, but not a possibly live one."""
    need_transactions(t)
    topic, name = t.topic(), t.topic_name("id")
    one = Open(t, name)
    old = wire.now_ms() - 20 * 60 * 1000
    assert one.write(topic, b"late", at=old) == 0  # the partition was never added to the transaction
    why = json.loads(t.weir("txn", "diagnose", f"{topic}-0", "--json").out)
    assert (why["stable"], why["held_by"]["id"], why["held_by"]["producer"]) == (0, None, one.id), why
    assert "no coordinator knows" in t.weir("txn", "diagnose", f"{topic}-0").out
    other = t.topic("young")
    assert Open(t, name + "-young").write(other, b"late") == 0
    refused = t.weir("txn", "abort", f"{other}-0", check=False)
    assert refused.returncode == 1 and "try again when" in refused.err, refused.err
    t.weir("txn", "abort", f"{topic}-0")
    assert t.list_offset(topic, -1, IsolationLevel=1)["Offset"] == 2 and visible(t, topic) == []


@case(smoke=False)
def transactions_sql_sink(t):
    """A transactional sink of weir sql run is killed repeatedly. After each transaction the topic matches a state of the view,
    and each row of an append-only sink appears once."""
    need_transactions(t)
    source, target = t.topic("in", partitions=2), t.topic_name("out")
    folder = os.path.join(t.folder, f"{t.side.name}-sink")
    os.makedirs(folder)
    path = os.path.join(folder, "balances.sql")
    with open(path, "w", encoding="utf-8") as file:
        file.write(f"""CREATE SOURCE transfers (payer text, payee text, amount bigint) WITH (topic = '{source}');
CREATE MATERIALIZED VIEW balances AS SELECT account, sum(amount) AS balance FROM (
  SELECT payer AS account, -amount AS amount FROM transfers UNION ALL SELECT payee, amount FROM transfers
) AS moves GROUP BY account;
CREATE SINK balances_out FROM balances WITH (topic = '{target}', partitions = 3, transactional = true);
CREATE SINK moves_out AS SELECT amount FROM transfers WITH (topic = '{target}-moves', partitions = 1, transactional = true);
""")
    runner = t.cleanups.enter_context(SqlRunner(None, folder))
    runner.arguments = [path, "--bootstrap-server", t.bootstrap]
    accounts, sent = [f"a{index}" for index in range(20)], 0

    def rows():
        """The committed records by transaction; each transaction has its own producer epoch."""
        found = {}
        for partition in range(3):
            for one in visible_batches(t, target, partition):
                found.setdefault((one.producer_id, one.producer_epoch), []).extend(
                    (row[2], json.loads(row[3])["balance"]) for row in one.records()
                )
        return [found[key] for key in sorted(found)]

    balances = {}

    def move():
        nonlocal sent
        moved = [
            {"payer": accounts[(sent + index) % 20], "payee": accounts[(sent + 7 * index + 1) % 20], "amount": index + 1}
            for index in range(40)
        ]
        assert (
            t.produce(source, wire.batch([(None, json.dumps(one).encode()) for one in moved]), partition=sent % 2)["ErrorCode"]
            == 0
        )
        for one in moved:
            balances[one["payer"]] = balances.get(one["payer"], 0) - one["amount"]
            balances[one["payee"]] = balances.get(one["payee"], 0) + one["amount"]
        sent += 1

    def last():
        return {key.decode(): value for one in rows() for key, value in one}

    for turn in range(4):
        runner.start()
        t.await_topic(target, 3)
        before = len(rows())
        t.first(move, lambda _, before=before: len(rows()) >= before + 3)
        if turn == 3:
            t.until(last, balances, what="all balances")
            t.until(lambda: len(visible(t, target + "-moves")) >= 40 * sent, what="all moves")
        runner.stop(signal.SIGKILL)
    state = {}
    for one in rows():
        state.update(one)
        assert sum(state.values()) == 0, state
    assert len(visible(t, target + "-moves")) == 40 * sent
