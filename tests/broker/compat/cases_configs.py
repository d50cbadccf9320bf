"""Options that are changed while a broker runs, and what options do to a log: beside Kafka."""

import glob
import os
import time

import wire
from cases_coordinator import Later
from cases_directories import Home, create, put
from cases_topics import APPEND, DELETE, SET, SUBTRACT, alter, describe
from harness import LONG_MS, case
from releases import is_common_option
from support.waiting import WAIT_SECONDS

ALREADY_TOLD = {
    "listeners": "Kafka opens and closes sockets; here they are refused while the broker runs",
    "listener.security.protocol.map": "as listeners",
    "principal.builder.class": "Java classes cannot be loaded",
    "min.insync.replicas": "eligible leader replicas forbid it for one broker, until that feature is finalized here",
}
OF_THE_AUTHORIZER = ("allow.everyone.if.no.acl.found", "super.users")  # Kafka lists them only where they are set
ALREADY_TOLD |= dict.fromkeys(
    ("ssl.cipher.suites", "ssl.client.auth", "ssl.enabled.protocols", "ssl.endpoint.identification.algorithm")
    + ("ssl.key.password", "ssl.keystore.certificate.chain", "ssl.keystore.key", "ssl.keystore.location")
    + ("ssl.keystore.password", "ssl.keystore.type", "ssl.truststore.certificates", "ssl.truststore.location")
    + ("ssl.truststore.password", "ssl.truststore.type"),
    "TLS options are dynamic only with a listener prefix",
)
ALREADY_TOLD |= dict.fromkeys(
    ("config.providers", "max.connections.per.ip.overrides", "sasl.enabled.mechanisms", "sasl.jaas.config")
    + ("sasl.kerberos.kinit.cmd", "sasl.kerberos.principal.to.local.rules", "sasl.kerberos.service.name")
    + ("sasl.login.refresh.buffer.seconds", "sasl.login.refresh.min.period.seconds", "sasl.login.refresh.window.factor")
    + ("sasl.login.refresh.window.jitter", "sasl.mechanism.inter.broker.protocol", "ssl.engine.factory.class")
    + ("ssl.keymanager.algorithm", "ssl.protocol", "ssl.provider", "ssl.secure.random.implementation")
    + ("ssl.trustmanager.algorithm",),
    "a security option that Weir would not apply is rejected",
)


@case()
def config_which_change_while_running(t):
    """Every broker option, tried for one broker and for all with validate_only: which may change, and with which error not."""
    _, configs = describe(t, 4, "1")
    names = sorted(name for name in configs if is_common_option(name) and name not in OF_THE_AUTHORIZER)
    t.note("names", names)
    for where, broker in (("one broker", "1"), ("all brokers", "")):
        outcome = {}
        for name in names:
            value = configs[name]["Value"]
            outcome[name] = alter(t, 4, broker, (SET, name, "1" if value is None else value), validate=True)["ErrorCode"]
        for name, reason in ALREADY_TOLD.items():
            t.note(f"{name} of {where}", outcome.pop(name), differs=reason)
        # values that were never set: "1" may be nonsense for them, and only the broker that reads it can tell
        unset = {name: outcome.pop(name) for name in names if configs[name]["Value"] is None and name in outcome}
        t.note(f"may change, {where}", sorted(name for name, error in outcome.items() if error == 0))
        t.note(f"may not, {where}", sorted(f"{name} {error}" for name, error in outcome.items() if error))
        t.note(f"of unset ones, {where}", len(unset) > 0)


@case()
def config_client_metrics_defaults_and_errors(t):
    """A subscription that does not exist has the defaults, and each kind of invalid value has its error code."""
    name = t.topic_name("s")
    _, configs = describe(t, 16, name, IncludeSynonyms=True)
    assert {key: entry["Value"] for key, entry in configs.items()} == {"interval.ms": "300000", "match": "", "metrics": ""}
    t.note("rows", {key: (one["ConfigSource"], one["ConfigType"], one["Synonyms"]) for key, one in sorted(configs.items())})
    for change in ("interval.ms=soon", "interval.ms=99", "interval=100", "metrics=a,,b", "metrics=a,a", "match=a=b", "match=x"):
        key, value = change.split("=", 1)
        t.note(change, alter(t, 16, name, (SET, key, value), validate=True)["ErrorCode"])


@case()
def config_lists_and_groups(t):
    """SUBTRACT of what no list may hold changes nothing and is no error; options of groups name the broker's they stand on."""
    name = t.topic()
    for value in ("nonsense", "delete,nonsense"):
        t.note(f"subtract {value}", alter(t, 2, name, (SUBTRACT, "cleanup.policy", value))["ErrorCode"])
    t.note("append nonsense", alter(t, 2, name, (APPEND, "cleanup.policy", "nonsense"))["ErrorCode"])
    group = t.topic_name("g")
    assert alter(t, 32, group, (SET, "consumer.session.timeout.ms", "50000"))["ErrorCode"] == 0
    _, configs = describe(t, 32, group, IncludeSynonyms=True)
    for option in ("consumer.session.timeout.ms", "consumer.heartbeat.interval.ms"):
        entry = configs[option]
        t.note(option, (entry["Value"], entry["ConfigSource"], [(one["Name"], one["Value"], one["Source"]) for one in entry["Synonyms"]]))


@case()
def config_precedence(t):
    """message.max.bytes: topic over broker over all brokers over default, each in effect at once and shown with its source."""
    name = t.topic()
    sizes = {"small": 900, "middle": 1900, "large": 2900}
    batches = {key: wire.batch([(None, b"x" * size)]) for key, size in sizes.items()}

    def taken():
        return [key for key in sizes if t.produce(name, batches[key])["ErrorCode"] == 0]

    def becomes(expected, label):
        t.until(taken, expected, what=label)
        entry = describe(t, 2, name, ["max.message.bytes"], IncludeSynonyms=True)[1]["max.message.bytes"]
        t.note(label, (entry["Value"], entry["ConfigSource"], [(one["Name"], one["Value"], one["Source"]) for one in entry["Synonyms"]]))

    try:
        becomes(["small", "middle", "large"], "default")
        assert alter(t, 4, "", (SET, "message.max.bytes", "1000"))["ErrorCode"] == 0
        becomes(["small"], "all brokers")
        assert alter(t, 4, "1", (SET, "message.max.bytes", "2000"))["ErrorCode"] == 0
        becomes(["small", "middle"], "this broker")
        assert alter(t, 2, name, (SET, "max.message.bytes", "3000"))["ErrorCode"] == 0
        becomes(["small", "middle", "large"], "topic")
        assert alter(t, 2, name, (DELETE, "max.message.bytes", None))["ErrorCode"] == 0
        becomes(["small", "middle"], "topic's removed")
        assert alter(t, 4, "1", (DELETE, "message.max.bytes", None))["ErrorCode"] == 0
        becomes(["small"], "this broker's removed")
    finally:
        for broker in ("1", ""):
            alter(t, 4, broker, (DELETE, "message.max.bytes", None))
    becomes(["small", "middle", "large"], "none left")


@case()
def restart_keeps_dynamic_configs(t):
    """Settings of one broker and of all are there after a restart, in effect and with their sources."""
    name = t.topic()
    data = wire.batch([(None, b"x" * 3000)])
    try:
        assert alter(t, 4, "", (SET, "message.max.bytes", "1000"), (SET, "log.retention.ms", "777000"))["ErrorCode"] == 0
        assert alter(t, 4, "1", (SET, "log.retention.ms", "999000"))["ErrorCode"] == 0
        t.restart()
        t.await_topic(name)
        assert t.produce(name, data)["ErrorCode"] == 10
        for kind, who, key in ((4, "1", "log.retention.ms"), (4, "1", "message.max.bytes"), (2, name, "retention.ms"), (2, name, "max.message.bytes")):
            entry = describe(t, kind, who, [key], IncludeSynonyms=True)[1][key]
            t.note(f"{kind} {key}", (entry["Value"], entry["ConfigSource"], [(one["Name"], one["Value"], one["Source"]) for one in entry["Synonyms"]]))
    finally:
        for broker in ("1", ""):
            alter(t, 4, broker, (DELETE, "message.max.bytes", None), (DELETE, "log.retention.ms", None))


@case()
def java_configs_tool_dynamic(t):
    """kafka-configs on brokers: add, describe, delete; a read-only option is refused."""
    try:
        t.java("ConfigCommand", "--entity-type", "brokers", "--entity-default", "--alter", "--add-config", "log.retention.ms=4200000,log.cleaner.threads=2")
        t.java("ConfigCommand", "--entity-type", "brokers", "--entity-name", "1", "--alter", "--add-config", "log.flush.interval.ms=60000")
        out = t.java("ConfigCommand", "--entity-type", "brokers", "--entity-default", "--describe").out
        t.note("of all", sorted(line.strip().split(" ")[0] for line in out.splitlines()[1:] if not line.strip().startswith("min.insync")))
        out = t.java("ConfigCommand", "--entity-type", "brokers", "--entity-name", "1", "--describe").out
        t.note("of one", sorted(line.strip() for line in out.splitlines()[1:] if not line.strip().startswith("min.insync")))
        refused = t.java("ConfigCommand", "--entity-type", "brokers", "--entity-name", "1", "--alter", "--add-config", "log.dirs=/x", check=False)
        assert refused.returncode != 0
    finally:
        t.java("ConfigCommand", "--entity-type", "brokers", "--entity-default", "--alter", "--delete-config", "log.retention.ms,log.cleaner.threads")
        t.java("ConfigCommand", "--entity-type", "brokers", "--entity-name", "1", "--alter", "--delete-config", "log.flush.interval.ms")


QUICK = ("log.retention.check.interval.ms=500", "log.initial.task.delay.ms=500", "log.cleaner.backoff.ms=500")
MIB = 1 << 20
UNTOUCHED = {"min.compaction.lag.ms": "3600000000"}     # what Kafka compacts is not the question here


@case(smoke=False)
def config_retention_and_segments(t):
    """retention.ms, retention.bytes, cleanup.policy, segment.bytes, segment.ms, segment.index.bytes: what is left, and in how
    many segments, is the same as with Kafka. On brokers of their own that look every half second."""
    home = Home(t)
    for side in (home.kafka, home.weir):
        side.add_settings(*QUICK)
    try:
        owner = home.open("kafka" if t.is_kafka else "weir")
        now = wire.now_ms()
        old = now - 5 * 3_600_000
        small = {"segment.bytes": str(MIB), "file.delete.delay.ms": "100"}
        topics = {
            "kept": small,
            "by-time": {**small, "retention.ms": "3600000"},
            "by-size": {**small, "retention.bytes": str(2 * MIB)},
            "compacted": {**small, "retention.ms": "3600000", "cleanup.policy": "compact", **UNTOUCHED},
            "both": {**small, "retention.ms": "3600000", "cleanup.policy": "compact,delete", **UNTOUCHED},
            "neither": {**small, "retention.ms": "3600000", "cleanup.policy": ""},
            "by-append-time": {**small, "retention.ms": "3600000", "message.timestamp.type": "LogAppendTime"},
            "rolls-by-age": {"segment.ms": "1000"},
            "rolls-by-index": {"segment.index.bytes": "96", "index.interval.bytes": "1"},
        }
        for name, settings in topics.items():
            # retention comes when everything is there: what it finds must not depend on when it looks
            settings = {**{key: value for key, value in settings.items() if not key.startswith("retention.")}, "retention.ms": "-1"}
            answer = owner.call("CreateTopics", 7, {"TimeoutMs": LONG_MS, "Topics": [
                {"Name": name, "NumPartitions": 1, "ReplicationFactor": 1, "Configs": [{"Name": key, "Value": value} for key, value in settings.items()]}]})
            assert answer["Topics"][0]["ErrorCode"] == 0, answer
            owner.await_topic(name)
        for name in topics:
            for index in range(30):
                if name.startswith("rolls"):
                    put(owner, name, wire.batch([(b"k", b"v")], first_timestamp=old + index * 500))
                else:
                    put(owner, name, wire.batch([(b"%d" % index, b"x" * 150_000)], first_timestamp=old if index < 20 else now))

        for name, settings in topics.items():
            for key in ("retention.ms", "retention.bytes"):
                if key in settings:
                    assert alter(owner, 2, name, (SET, key, settings[key]))["ErrorCode"] == 0

        def state(name):
            folder = owner.folder_of(name)
            logs = [path for path in glob.glob(os.path.join(glob.escape(folder), "*.log"))]
            return owner.list_offset(name, -2)["Offset"], owner.list_offset(name, -1)["Offset"], len(logs)

        def await_retention_pass(label):
            """A whole pass lies between the expiry of the first and of the third marker."""
            create(owner, label, 1, {"retention.ms": "3600000"})
            for count in (1, 2, 3):
                put(owner, label, wire.batch([(None, b"x")], first_timestamp=old))
                owner.until(lambda: state(label)[0], count)

        owner.until(lambda: state("by-time")[0] > 0 and state("by-size")[0] > 0 and state("both")[0] > 0)
        await_retention_pass("marker-1")
        for name in topics:
            t.note(name, state(name))
        assert state("kept")[0] == state("compacted")[0] == state("neither")[0] == state("by-append-time")[0] == 0
        assert state("rolls-by-age")[2] > 5 and state("rolls-by-index")[2] > 1
        # the setting changes: what it protected goes
        assert alter(owner, 2, "kept", (SET, "retention.ms", "3600000"))["ErrorCode"] == 0
        owner.until(lambda: state("kept")[0] > 0)
        await_retention_pass("marker-2")
        t.note("kept no more", state("kept"))
        # everything is old: the newest segment goes too
        create(owner, "all-old", 1, {**small, "retention.ms": "3600000"})
        for index in range(10):
            put(owner, "all-old", wire.batch([(None, b"x" * 1000)], first_timestamp=old))
        owner.until(lambda: state("all-old")[0] == 10)
        t.note("all old", state("all-old")[:2])
        home.close()
    finally:
        home.wipe()


BURST = 2 * WAIT_SECONDS     # at one connection per second, this many would fail as a hang


@case(smoke=False, settings=("max.connection.creation.rate=1", f"quota.window.num={BURST + 1}"))
def config_rate_of_new_connections(t):
    """max.connection.creation.rate: a window's worth at once, the rest waits, all are served; a change acts at once."""
    def crowd(size):
        for _ in range(size):
            with t.connect() as connection:
                assert connection.call("ApiVersions", 0, {})["ErrorCode"] == 0

    assert alter(t, 2, t.topic(), (SET, "retention.ms", "1000000"))["ErrorCode"] == 0      # has its connection from here on
    Later(crowd, BURST - 10).get()
    began = time.monotonic()
    crowd(16)
    assert time.monotonic() - began > 2, "connections over the rate did not wait"
    assert alter(t, 4, "", (SET, "max.connection.creation.rate", "100000"))["ErrorCode"] == 0
    Later(crowd, BURST).get()


@case(settings=("connections.max.idle.ms=3000",))
def config_a_slow_request_is_not_idle(t):
    """connections.max.idle.ms: a request of 960 KB that takes twice as long to arrive is answered; a silent connection is closed."""
    name = t.topic()
    body = {"Acks": -1, "TimeoutMs": LONG_MS, "TransactionalId": None, "TopicData": [
        {"Name": name, "PartitionData": [{"Index": 0, "Records": wire.batch([(None, b"x" * 960_000)])}]}]}
    silent, slow = t.connect(), t.connect()
    frame = slow.frame("Produce", 9, body, 1)
    for at in range(0, len(frame), 14_000):
        slow.send_raw(frame[at:at + 14_000])
        time.sleep(0.1)
    answer = slow.receive("Produce", 9, correlation=1)["Responses"][0]["PartitionResponses"][0]
    assert (answer["ErrorCode"], answer["BaseOffset"]) == (0, 0), answer
    assert silent.is_closed(), "a silent connection is still open"
