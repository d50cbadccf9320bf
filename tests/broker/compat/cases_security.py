"""Authentication, TLS and ACLs with real clients, compared with Kafka."""

import json
import os

import cases_clients
from cases_ecosystem import Program
from harness import LONG_MS, PEER, case
from support.server import weir_program
from support.waiting import WAIT_SECONDS

PLAIN_USERS = {"dora": "dora-secret", "nobody": "nobody-secret", "gina": "gina-secret"}
_MODULES = "org.apache.kafka.common.security."
SECURE = (
    "listeners=PLAINTEXT://127.0.0.1:{port+0},CONTROLLER://127.0.0.1:{port+1},SASL_SSL://127.0.0.1:{port+3},SASL_PLAINTEXT://127.0.0.1:{port+4}",
    "advertised.listeners=PLAINTEXT://127.0.0.1:{port+0},SASL_SSL://127.0.0.1:{port+3},SASL_PLAINTEXT://127.0.0.1:{port+4}",
    "listener.security.protocol.map=CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,SASL_SSL:SASL_SSL,SASL_PLAINTEXT:SASL_PLAINTEXT",
    "ssl.keystore.type=PEM",
    "ssl.keystore.location={certificate}",
    "sasl.enabled.mechanisms=PLAIN,SCRAM-SHA-256,SCRAM-SHA-512",
    *(
        f"listener.name.{listener}.{mechanism}.sasl.jaas.config={_MODULES}{module}"
        for listener in ("sasl_ssl", "sasl_plaintext")
        for mechanism, module in (
            (
                "plain",
                "plain.PlainLoginModule required "
                + " ".join(f'user_{name}="{word}"' for name, word in PLAIN_USERS.items())
                + ";",
            ),
            ("scram-sha-256", "scram.ScramLoginModule required;"),
            ("scram-sha-512", "scram.ScramLoginModule required;"),
        )
    ),
    "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer",
    "super.users=User:ANONYMOUS;User:admin",
    "weir.postgres.listener=:{port+5}",  # all addresses, so it uses TLS
    "group.initial.rebalance.delay.ms=0",
    "offsets.topic.num.partitions=4",
)


def certificate(t):
    return os.path.join(t.side.folder, "server.pem.crt")


def add_user(t, name, *options):
    """The path of the file that `weir user add` prints, with the trust settings for this broker."""
    done = t.weir("user", "add", name, *options)
    text = done.out
    assert "the configuration has no CA certificate" in done.err, done.err
    assert "security.protocol=SASL_SSL" in text, text
    path = os.path.join(t.side.folder, name + ".properties")
    with open(path, "w", encoding="utf-8") as file:
        file.write(f"{text}\nssl.truststore.type=PEM\nssl.truststore.location={certificate(t)}\n")
    return path


def password_of(path):
    with open(path, encoding="utf-8") as file:
        return file.read().split('password="')[1].split('"')[0]


def login(t, name, password, mechanism="SCRAM-SHA-512", protocol="SASL_SSL"):
    """The environment that gives a client program its credentials."""
    who = {"protocol": protocol, "mechanism": mechanism, "username": name, "password": password, "ca": certificate(t)}
    return {"COMPAT_LOGIN": json.dumps(who)}


def run_as(t, client, topic, who):
    """The outcome of a client program that writes to a topic and reads it back as the given user."""
    line, extra = cases_clients.command(t, client, topic, "roundtrip", "none")
    line = [word.replace(t.bootstrap, f"{t.host}:{t.port + 3}") for word in line]
    return t.run(line, env={**os.environ, **extra, **who}, check=False)


def end_of(t, topic):
    return t.list_offset(topic, -1)["Offset"]


def of_client(name, slow_refusal=False):
    title, needs, _ = cases_clients.CLIENTS[name]

    def served(t):
        topic = t.topic()
        path = add_user(t, "user-" + name, "--read", topic, "--write", topic, "--group", "unused")
        done = run_as(t, name, topic, login(t, "user-" + name, password_of(path)))
        assert done.returncode == 0, done.err[-600:]
        assert len(json.loads(done.out.strip().splitlines()[-1])["rows"]) == 52
        assert end_of(t, topic) == 52

    def refused(t):
        topic, hidden = t.topic(), t.topic("hidden")
        path = add_user(t, "other-" + name, "--read", topic, "--write", topic, "--group", "unused")
        for label, where, password in (("hidden", hidden, password_of(path)), ("wrong password", topic, "wrong")):
            done = run_as(t, name, where, login(t, "other-" + name, password) | {"COMPAT_RETRY_SECONDS": "20"})
            assert done.returncode, f"{label}: {done.out[-300:]}"
            assert end_of(t, where) == 0, label

    served.__name__ = f"security_{name}"
    served.__doc__ = f"{title} over SASL_SSL with SCRAM-SHA-512 writes and reads authorized topics."
    case(settings=SECURE, needs=needs)(served)
    refused.__name__ = f"security_{name}_refused"
    refused.__doc__ = f"{title}: an unauthorized topic and a wrong password are rejected and write nothing."
    case(smoke=not slow_refusal, settings=SECURE, needs=needs)(refused)


# These libraries retry a rejected request until their time limit.
of_client("librdkafka", slow_refusal=True)
of_client("purepython", slow_refusal=True)
of_client("go", slow_refusal=True)
of_client("node")


@case(settings=SECURE, needs="go python node")
def security_plain(t):
    """PLAIN over SASL_SSL with a statically configured user, in two libraries; a wrong password is rejected."""
    topic = t.topic()
    t.weir("acl", "allow", "dora", "all", "topic", topic)
    t.weir("acl", "allow", "dora", "all", "group", "unused")
    for client in ("go", "librdkafka"):
        before = end_of(t, topic)
        done = run_as(t, client, topic, login(t, "dora", PLAIN_USERS["dora"], "PLAIN"))
        assert done.returncode == 0, done.err[-600:]
        assert end_of(t, topic) == before + 52
    assert run_as(t, "node", topic, login(t, "dora", "wrong", "PLAIN")).returncode
    assert end_of(t, topic) == 104


@case(settings=SECURE)
def security_kcat(t):
    """kcat over SASL_SSL produces and consumes in a group; missing permissions and a wrong password are reported."""
    # uses PLAIN: librdkafka before 2.6.1 sends a malformed second SCRAM message, which Kafka 4 also rejects
    topic = t.topic()
    t.weir("acl", "allow", "dora", "all", "topic", topic)
    t.weir("acl", "allow", "dora", "read", "group", "kcat-*")
    options = ["-X", "security.protocol=SASL_SSL", "-X", "sasl.mechanism=PLAIN", "-X", "ssl.ca.location=" + certificate(t)]
    options += ["-m", str(WAIT_SECONDS)]

    def command(name, password):
        return [
            "kcat",
            "-b",
            f"{t.host}:{t.port + 3}",
            *options,
            "-X",
            f"sasl.username={name}",
            "-X",
            f"sasl.password={password}",
        ]

    def kcat(name, password, *words, input=None):
        return t.run([*command(name, password), *words], input=input, check=False)

    wrote = kcat("dora", PLAIN_USERS["dora"], "-P", "-t", topic, input="one\ntwo\n")
    assert wrote.returncode == 0, wrote.err[-400:]
    read = kcat("dora", PLAIN_USERS["dora"], "-X", "auto.offset.reset=earliest", "-G", "kcat-1", "-c2", topic)
    assert read.out.split() == ["one", "two"], read.err[-400:]
    # a name that no other case fails with, because Weir's delay grows with each failure
    with Program(t, [*command("dorothy", "wrong"), "-L"]) as rejected:
        t.until(lambda: "Authentication failed" in "".join(rejected.errors), what=lambda: f"a rejection: {rejected.errors}")
    stranger = PLAIN_USERS["nobody"]
    seen = kcat("nobody", stranger, "-L")
    assert seen.returncode == 0 and topic not in seen.out, seen.out
    t.note(
        "a topic by name",
        [line.strip() for line in kcat("nobody", stranger, "-L", "-t", topic).out.splitlines() if "topic" in line],
    )
    assert kcat("nobody", stranger, "-P", "-t", topic, "-X", "message.timeout.ms=2000", input="three\n").returncode
    assert end_of(t, topic) == 2


def tool_as(t, path, tool, *words, input=None):
    return t.run(
        [PEER, "tool", tool, "--bootstrap-server", f"{t.host}:{t.port + 3}", "--command-config", path, *words],
        input=input,
        check=False,
    )


@case(settings=SECURE)
def security_java_tools(t):
    """kafka-acls grants permissions; the console producer and consumer accept the file that `weir user add` printed."""
    topic = t.topic()
    path = add_user(t, "jana")
    t.java("AclCommand", "--add", "--allow-principal", "User:jana", "--consumer", "--producer", "--topic", topic, "--group", "*")
    wrote = tool_as(t, path, "ConsoleProducer", "--topic", topic, input="one\ntwo\n")
    assert end_of(t, topic) == 2, wrote.err[-500:]
    read = tool_as(
        t, path, "ConsoleConsumer", "--topic", topic, "--from-beginning", "--max-messages", "2", "--timeout-ms", str(LONG_MS)
    )
    assert read.out.split() == ["one", "two"], read.err[-500:]


@case(smoke=False, settings=SECURE)
def security_java_tools_take_away(t):
    """kafka-configs sets a password; kafka-acls lists and revokes permissions, which affects that user's tools."""
    topic = t.topic()
    path = add_user(t, "jutta", "--read", topic, "--write", topic)
    t.java(
        "kafka.admin.ConfigCommand",
        "--alter",
        "--add-config",
        "SCRAM-SHA-512=[password=of-jutta]",
        "--entity-type",
        "users",
        "--entity-name",
        "jutta",
    )
    described = t.java("kafka.admin.ConfigCommand", "--describe", "--entity-type", "users", "--entity-name", "jutta")
    t.note("credentials", sorted(described.out.strip().split(" are ")[-1].split(", ")))
    with open(path, encoding="utf-8") as file:
        text = file.read().replace(password_of(path), "of-jutta")
    with open(path, "w", encoding="utf-8") as file:
        file.write(text)
    t.note(
        "rules",
        sorted(line.strip() for line in t.java("AclCommand", "--list", "--topic", topic).out.splitlines() if line.strip()),
    )
    listed = tool_as(t, path, "TopicCommand", "--list")
    assert listed.out.split() == [topic], listed.out + listed.err[-300:]
    t.java(
        "AclCommand",
        "--remove",
        "--force",
        "--allow-principal",
        "User:jutta",
        "--topic",
        topic,
        "--operation",
        "Read",
        "--operation",
        "Write",
    )
    listed = tool_as(t, path, "TopicCommand", "--list")
    assert (listed.returncode, listed.out.strip()) == (0, ""), listed.out + listed.err[-300:]
    late = tool_as(t, path, "ConsoleProducer", "--topic", topic, input="three\n")
    assert "TopicAuthorizationException" in late.err + late.out, late.err[-500:]
    assert end_of(t, topic) == 0


@case(smoke=False, settings=SECURE)
def security_weir_login(t):
    """`weir login` saves a SCRAM user, then a PLAIN user, for later commands; a wrong password saves nothing."""
    topic = t.topic()
    at = f"{t.host}:{t.port + 3}"
    home = {**os.environ, "XDG_CONFIG_HOME": os.path.join(t.side.folder, "config")}
    fingerprint = json.loads(t.run([weir_program(), "cert", "show", at, "--json"]).out.splitlines()[-1])["sha256"]

    def weir(*words, password=None):
        return t.run([weir_program(), *words], input=password, env=home, check=False)

    def log_in(name, password):
        return weir("login", at, "--user", name, "--fingerprint", fingerprint, password=password)

    lena = password_of(add_user(t, "lena", "--read", topic))
    assert log_in("lena", "wrong").returncode == 1
    assert "not logged in" in weir("logout").out
    for name, password, sees in (("lena", lena, True), ("nobody", PLAIN_USERS["nobody"], False)):
        done = log_in(name, password)
        assert done.returncode == 0, done.err
        assert (topic in weir("topic", "list", "-b", at).out) == sees
    assert weir("logout").returncode == 0
