"""The transaction coordinator on the wire: its responses in each state, for the request versions that differ."""

import itertools

from harness import KEY_OF_EACH_PARTITION, LONG_MS, UNSETTLED, case


def transaction_coordinator_ready(t):
    """Waits until the coordinator has loaded every partition. The first request creates its topic."""
    t.until(lambda: t.call("FindCoordinator", 3, {"KeyType": 1, "Key": "any"})["ErrorCode"], 0)
    t.first(
        lambda: t.call("DescribeTransactions", 0, {"TransactionalIds": KEY_OF_EACH_PARTITION})["TransactionStates"],
        lambda rows: all(row["ErrorCode"] not in UNSETTLED for row in rows),
    )


class Producer:
    """A transactional producer that sends each request explicitly. A numeric suffix gives it another transactional ID."""

    serial = itertools.count()

    def __init__(self, t, name=None, timeout=LONG_MS):
        self.t, self.name = t, name or f"{t.topic_name('id')}-{next(self.serial)}"
        transaction_coordinator_ready(t)
        self.take(self.init(timeout=timeout))

    def take(self, answer):
        assert answer["ErrorCode"] == 0, answer
        self.id, self.epoch = answer["ProducerId"], answer["ProducerEpoch"]

    def init(self, version=5, timeout=LONG_MS, **more):
        return self.t.call_until_settled(
            "InitProducerId", version, {"TransactionalId": self.name, "TransactionTimeoutMs": timeout, **more}
        )

    def who(self, epoch=0, **more):
        return {"TransactionalId": self.name, "ProducerId": self.id, "ProducerEpoch": self.epoch + epoch, **more}

    def add_body(self, version, topics, epoch=0, verify=False):
        named = [{"Name": name, "Partitions": list(parts)} for name, parts in topics]
        if version < 4:
            return {
                "V3AndBelowTransactionalId": self.name,
                "V3AndBelowProducerId": self.id,
                "V3AndBelowProducerEpoch": self.epoch + epoch,
                "V3AndBelowTopics": named,
            }
        return {"Transactions": [{**self.who(epoch), "VerifyOnly": verify, "Topics": named}]}

    def add(self, *topics, version=3, **more):
        """The error codes by partition."""

        def codes(answer):
            results = answer["ResultsByTopicV3AndBelow"] if version < 4 else answer["ResultsByTransaction"][0]["TopicResults"]
            return {
                (topic["Name"], part["PartitionIndex"]): part["PartitionErrorCode"]
                for topic in results
                for part in topic["ResultsByPartition"]
            }

        answer = self.t.call_until_settled(
            "AddPartitionsToTxn",
            version,
            self.add_body(version, topics, **more),
            lambda answer: max(codes(answer).values()) if set(codes(answer).values()) & set(UNSETTLED) else 0,
        )
        return codes(answer)

    def end(self, commit, version, epoch=0):
        return self.t.call_until_settled("EndTxn", version, self.who(epoch, Committed=commit))

    def state(self):
        return self.t.call("DescribeTransactions", 0, {"TransactionalIds": [self.name]})["TransactionStates"][0]


def in_state(t, topic, state, version):
    """A producer whose last transaction is in the given state. It has the current epoch."""
    one = Producer(t)
    if state != "Empty":
        assert one.add((topic, [0]), version=3 if version < 5 else 4) == {(topic, 0): 0}
    if state.startswith("Complete"):
        ended = one.end(state == "CompleteCommit", version)
        assert ended["ErrorCode"] == 0, ended
        if version >= 5:
            one.take(ended)
        t.until(lambda: one.state()["TransactionState"], state)
    return one


@case()
def behaviour_txn_ends(t):
    """EndTxn in each state, with the current, previous and an older epoch; version 5 bumps the epoch, version 4 does not."""
    topic = t.topic()
    for version, state in itertools.product((4, 5), ("Empty", "Ongoing", "CompleteCommit", "CompleteAbort")):
        one = None
        for epoch, commit in itertools.product((-2, -1, 0), (False, True)):
            if epoch == -2 and (version == 4 or not state.startswith("Complete")):
                continue
            one = one or in_state(t, topic, state, version)
            answer = one.end(commit, version, epoch)
            gained = answer["ProducerEpoch"] - one.epoch if version == 5 and answer["ErrorCode"] == 0 else None
            t.note(f"v{version} {state} {'commit' if commit else 'abort'} {epoch}", (answer["ErrorCode"], gained))
            if answer["ErrorCode"] == 0 and (state == "Ongoing" or gained):
                one = None  # its state has changed


@case()
def behaviour_txn_partitions(t):
    """AddPartitionsToTxn and AddOffsetsToTxn: one unknown partition fails the others; stale epochs and wrong IDs; verification by
    a broker."""
    topic = t.topic(partitions=2)
    one = Producer(t)
    t.note("unknown topic", sorted(one.add((topic, [0, 1]), ("no-such-topic", [0])).values()))
    t.note("unknown partition", sorted(one.add((topic, [0, 7])).values()))
    t.note("nothing was added", one.state()["TransactionState"])
    t.note("added", sorted(one.add((topic, [0])).values()))
    for version in (0, 1, 2, 3, 4, 5):
        t.note(f"v{version} old epoch", sorted(one.add((topic, [1]), version=version, epoch=-1).values()))
        if version < 5:
            old = t.call_until_settled("AddOffsetsToTxn", version, one.who(-1, GroupId="g"))
            t.note(f"offsets v{version} old epoch", old["ErrorCode"])
    t.note("verified", sorted(one.add((topic, [0, 1]), version=4, verify=True).items()))
    state = one.state()
    t.note(
        "state",
        (
            state["TransactionState"],
            state["Topics"],
            state["TransactionTimeoutMs"] == LONG_MS,
            state["TransactionStartTimeMs"] > 0,
        ),
    )
    one.id += 1000
    t.note("other producer id", sorted(one.add((topic, [0])).values()))
    t.note("end with it", one.end(True, 3)["ErrorCode"])
    one.name += "-nobody"
    t.note("unknown id", (sorted(one.add((topic, [0])).values()), one.end(True, 5)["ErrorCode"], one.state()["ErrorCode"]))


@case()
def behaviour_txn_producers(t):
    """InitProducerId fences the previous producer and first aborts its transaction; a recovering producer sends its old epoch."""
    topic = t.topic()
    one = Producer(t)
    for version in range(0, 6):
        t.note(f"v{version}", one.init(version)["ProducerEpoch"])
    t.note("old epoch, 3", one.init(3, ProducerId=one.id, ProducerEpoch=0)["ErrorCode"])
    t.note("old epoch, 4", one.init(4, ProducerId=one.id, ProducerEpoch=0)["ErrorCode"])
    now = one.init()
    goes_on = {"ProducerId": one.id, "ProducerEpoch": now["ProducerEpoch"]}
    t.note("goes on", [one.init(**goes_on)["ProducerEpoch"] for _ in range(2)])
    one.take(one.init())
    one.add((topic, [0]))
    busy = t.call("InitProducerId", 5, {"TransactionalId": one.name, "TransactionTimeoutMs": 60000})
    t.note("within a transaction", (busy["ErrorCode"], one.init()["ProducerEpoch"] - one.epoch))
    for timeout in (-1, 0, 1, 900000, 900001):
        t.note(f"timeout {timeout}", one.init(timeout=timeout)["ErrorCode"])


@case()
def behaviour_txn_lists(t):
    """ListTransactions by state, producer, duration and ID pattern; DescribeTransactions of an unknown ID."""
    topic = t.topic()
    states = ("Empty", "Ongoing", "CompleteCommit", "CompleteAbort")
    producers = {state: in_state(t, topic, state, 4) for state in states}
    ours = {one.name: state for state, one in producers.items()}
    t.until(lambda: all(one.state()["TransactionState"] == state for state, one in producers.items()))

    def listed(version=2, **filters):
        answer = t.call("ListTransactions", version, {"StateFilters": [], "ProducerIdFilters": [], **filters})
        found = sorted(ours[one["TransactionalId"]] for one in answer["TransactionStates"] if one["TransactionalId"] in ours)
        return answer["ErrorCode"], sorted(answer["UnknownStateFilters"]), found

    for version in (0, 1, 2):
        t.note(f"all v{version}", listed(version))
    t.note("by state", listed(StateFilters=["Ongoing", "Empty"]))
    t.note("unknown states", listed(StateFilters=["ongoing", "Dead", "PrepareEpochFence", "x"]))
    t.note("by producer", listed(ProducerIdFilters=[2**40]))
    t.note("by age", listed(DurationFilter=3600000))
    prefix = t.topic_name("id")
    t.note("by name", listed(TransactionalIdPattern=f"{prefix}-.*"))
    t.note("by a part of the name", listed(TransactionalIdPattern=prefix))
    t.note("no pattern", listed(TransactionalIdPattern=""))
    t.note("not a pattern", listed(TransactionalIdPattern="(")[0])
    unknown = t.call("DescribeTransactions", 0, {"TransactionalIds": ["nobody", ""]})["TransactionStates"]
    t.note("described", [{key: value for key, value in one.items()} for one in unknown])


@case(smoke=False)
def java_transactions_tool(t):
    """kafka-transactions.sh lists transactions and describes one; an unknown id is an error."""
    topic = t.topic()
    one = in_state(t, topic, "Ongoing", 4)
    rows = [line.split() for line in t.java("TransactionsCommand", "list").out.splitlines()]
    t.note("head", rows[0])
    t.note("listed", [row[-1] for row in rows if row[0] == one.name])
    described = t.java("TransactionsCommand", "describe", "--transactional-id", one.name).out.splitlines()
    head, row = (line.split("\t") for line in described[:2])
    fields = dict(zip((name.strip() for name in head), (value.strip() for value in row), strict=False))
    assert fields["ProducerId"] == str(one.id) and int(fields["TransactionDurationMs"]) >= 0, fields
    t.note(
        "described",
        {name: fields[name] for name in ("ProducerEpoch", "TransactionState", "TransactionTimeoutMs", "TopicPartitions")},
    )
    unknown = t.java("TransactionsCommand", "describe", "--transactional-id", "nobody", check=False)
    t.note("unknown", unknown.returncode)
