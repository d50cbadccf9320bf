"""Expiring authentication with real clients, compared with Kafka: sessions, delegation tokens and OAuth tokens."""

import json
import os
import subprocess
import time

import cases_clients
import identity
import wire
from harness import LONG_MS, PEER, Weir, case, make_certificate
from sql_shop import door
from support.server import weir_program

_MODULES = "org.apache.kafka.common.security."
_PLAIN = {"paula": "of-paula", "peter": "of-peter"}
SESSION_MS, SHORT_MS = 8000, 1500
ILLEGAL_SASL_STATE = 34
SETTINGS = (
    "listeners=PLAINTEXT://127.0.0.1:{port+0},CONTROLLER://127.0.0.1:{port+1},ENDING://127.0.0.1:{port+3},BEARER://127.0.0.1:{port+4}",
    "advertised.listeners=PLAINTEXT://127.0.0.1:{port+0},ENDING://127.0.0.1:{port+3},BEARER://127.0.0.1:{port+4}",
    "listener.security.protocol.map=CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,ENDING:SASL_PLAINTEXT,BEARER:SASL_PLAINTEXT",
    "listener.name.ending.sasl.enabled.mechanisms=PLAIN,SCRAM-SHA-256,SCRAM-SHA-512",
    f"listener.name.ending.connections.max.reauth.ms={SESSION_MS}",
    f"listener.name.ending.plain.connections.max.reauth.ms={SHORT_MS}",
    f"listener.name.ending.plain.sasl.jaas.config={_MODULES}plain.PlainLoginModule required "
    + " ".join(f'user_{name}="{word}"' for name, word in _PLAIN.items())
    + ";",
    *(
        f"listener.name.ending.scram-sha-{bits}.sasl.jaas.config={_MODULES}scram.ScramLoginModule required;"
        for bits in (256, 512)
    ),
    "delegation.token.secret.key=a secret of the cluster",
    "listener.name.bearer.sasl.enabled.mechanisms=OAUTHBEARER",
    f"listener.name.bearer.oauthbearer.sasl.jaas.config={_MODULES}oauthbearer.OAuthBearerLoginModule required;",
    "listener.name.bearer.oauthbearer.sasl.server.callback.handler.class="
    f"{_MODULES}oauthbearer.OAuthBearerValidatorCallbackHandler",
    "sasl.oauthbearer.jwks.endpoint.url=file:{keys}",
    *identity.EXPECTED_CLAIMS,
    "group.initial.rebalance.delay.ms=0",
    "offsets.topic.num.partitions=4",
)


def keys_of(t):
    return os.path.join(t.side.folder, "keys.json")


def write_file(t, name, lines):
    path = os.path.join(t.side.folder, name)
    with open(path, "w", encoding="utf-8") as file:
        file.write("\n".join(lines) + "\n")
    return path


def scram_file(t, name, user, password, more=""):
    """A client's properties. `more` holds further options of its login module."""
    module = f'{_MODULES}scram.ScramLoginModule required username="{user}" password="{password}" {more};'
    return write_file(t, name, ["security.protocol=SASL_PLAINTEXT", "sasl.mechanism=SCRAM-SHA-512", f"sasl.jaas.config={module}"])


def add_user(t, name):
    """The user's client properties."""
    password = f"of-{name}"
    t.weir("user", "add", name, "--password-file", write_file(t, name + ".password", [password]))
    return scram_file(t, name + ".properties", name, password)


def tool_as(t, properties, tool, *words, port=3, input=None, env=None):
    line = [
        PEER,
        "tool",
        tool,
        "--bootstrap-server",
        f"{t.host}:{t.port + port}",
        "--command-config",
        properties,
        *map(str, words),
    ]
    return t.run(line, input=input, check=False, env=env)


def connect(t, port=3):
    connection = t.connect()
    connection.close()
    connection.__init__(t.definitions, t.host, t.port + port)
    return connection


def enter(connection, name="paula", mechanism="PLAIN"):
    """The result of authenticating: the handshake's error, or the exchange's error and the session lifetime."""
    chosen = connection.call("SaslHandshake", 1, {"Mechanism": mechanism})["ErrorCode"]
    if chosen:
        return chosen
    answer = connection.call("SaslAuthenticate", 2, {"AuthBytes": f"\0{name}\0{_PLAIN[name]}".encode()})
    return answer["ErrorCode"], answer["ErrorMessage"], answer["SessionLifetimeMs"]


def is_served(connection):
    """Whether an ordinary request gets a response. If not, the connection was closed."""
    try:
        return connection.call("ListGroups", 4, {"StatesFilter": []})["ErrorCode"] == 0
    except OSError, wire.Closed:
        return False


def lasts(connection, since):
    """Whether a session that began after `since` is still served, or has at least had its whole lifetime."""
    return is_served(connection) or time.monotonic() - since >= SHORT_MS / 1000


@case(settings=SETTINGS)
def security_sessions(t):
    """An expired session is closed at its next request; a client that re-authenticates in time as the same user stays."""
    stays, leaves, late, changes, other = (connect(t) for _ in range(5))
    t.note("logins", [enter(one) for one in (stays, leaves, late, changes, other)])
    begin = time.monotonic()
    time.sleep(SHORT_MS * 0.0007)
    renewed = time.monotonic()
    t.note("again", enter(stays))
    if error := stays.call("SaslHandshake", 1, {"Mechanism": "PLAIN"})["ErrorCode"]:
        assert error == ILLEGAL_SASL_STATE
    else:
        assert time.monotonic() - renewed >= 1, "a client re-authenticated twice within a second"
        stays.call("SaslAuthenticate", 2, {"AuthBytes": f"\0paula\0{_PLAIN['paula']}".encode()})
    t.note("another user", enter(changes, "peter")[0])
    t.note("another user is served", is_served(changes))
    t.note("another mechanism", other.call("SaslHandshake", 1, {"Mechanism": "SCRAM-SHA-256"})["ErrorCode"])
    t.note("another mechanism goes on", is_served(other))
    between = connect(t)
    between.call("SaslHandshake", 1, {"Mechanism": "PLAIN"})
    refused = between.call("ListGroups", 4, {"StatesFilter": []})
    t.note("between two messages of a login", [refused["ErrorCode"], between.is_closed()])
    time.sleep(max(0.0, SHORT_MS * 0.0011 - (time.monotonic() - begin)))
    t.note("after the end of the first session", [lasts(stays, renewed), is_served(leaves)])
    renewed = time.monotonic()
    t.note("a login after the end", [enter(late), lasts(late, renewed)])


@case(smoke=False, settings=SETTINGS)
def security_sessions_under_load(t):
    """The Java producer and consumer outlive several 8-second sessions without an error or a lost record."""
    topic, count = t.topic(), 50_000
    path = add_user(t, "lena")
    load = ("--topic", topic, "--num-records", count, "--record-size", 100, "--throughput", 2000)
    wrote = tool_as(t, path, "ProducerPerformance", *load)
    assert "xception" not in wrote.err + wrote.out, wrote.err[-600:]
    assert f"{count} records sent" in wrote.out, wrote.out[-300:]
    assert t.list_offset(topic, -1)["Offset"] == count
    read = tool_as(
        t, path, "ConsoleConsumer", "--topic", topic, "--from-beginning", "--max-messages", count, "--timeout-ms", LONG_MS
    )
    assert len(read.out.splitlines()) == count, read.err[-600:]


def rows_of(text):
    """Parses a table from kafka-delegation-tokens.sh into cells by heading. The timestamps vary between runs."""
    lines = [line.split() for line in text.splitlines()]
    heads = next((index for index, line in enumerate(lines) if line[:2] == ["TOKENID", "HMAC"]), None)
    return [] if heads is None else [dict(zip(lines[heads], line, strict=False)) for line in lines[heads + 1 :] if len(line) > 4]


@case(smoke=False, settings=SETTINGS)
def security_delegation_tokens(t):
    """kafka-delegation-tokens creates, lists, renews and expires a token; Java clients authenticate with it until then."""
    topic, owner, renewer = t.topic(), add_user(t, "olga"), add_user(t, "rita")

    def tokens(who, *words):
        done = tool_as(t, who, "org.apache.kafka.tools.DelegationTokenCommand", *words)
        return rows_of(done.out), done

    made, done = tokens(owner, "--create", "--max-life-time-period", -1, "--renewer-principal", "User:rita")
    assert len(made) == 1, done.out + done.err[-500:]
    token = made[0]
    t.note("made", {name: token[name] for name in ("OWNER", "REQUESTER", "RENEWERS")})
    listing = ("--describe", "--owner-principal", "User:olga")
    for label, who in (("owner", owner), ("renewer", renewer), ("stranger", add_user(t, "sven"))):
        t.note(f"listed for the {label}", [row["TOKENID"] == token["TOKENID"] for row in tokens(who, *listing)[0]])

    with_token = scram_file(t, "token.properties", token["TOKENID"], token["HMAC"], 'tokenauth="true"')
    t.await_metadata()
    wrote = tool_as(t, with_token, "ConsoleProducer", "--topic", topic, input="one\ntwo\n")
    assert t.list_offset(topic, -1)["Offset"] == 2, wrote.err[-500:]
    refused = tokens(with_token, "--create", "--max-life-time-period", -1)[1]
    t.note("a token for a token", "UnsupportedByAuthentication" in refused.err + refused.out)

    renewed = tokens(renewer, "--renew", "--renew-time-period", 60_000, "--hmac", token["HMAC"])[1]
    t.note("renewed", renewed.returncode)
    ended = tokens(owner, "--expire", "--expiry-time-period", -1, "--hmac", token["HMAC"])[1]
    t.note("ended", ended.returncode)
    t.await_metadata()
    t.note("listed after the end", tokens(owner, *listing)[0])
    late = tool_as(t, with_token, "TopicCommand", "--list")
    assert "SaslAuthenticationException" in late.err + late.out, late.err[-500:]


def bearer_file(t, url, secret=identity.SECRET, more="", path="/token"):
    return write_file(
        t,
        "bearer.properties",
        [
            "security.protocol=SASL_PLAINTEXT",
            "sasl.mechanism=OAUTHBEARER",
            f"sasl.jaas.config={_MODULES}oauthbearer.OAuthBearerLoginModule required {more};",
            f"sasl.login.callback.handler.class={_MODULES}oauthbearer.OAuthBearerLoginCallbackHandler",
            f"sasl.oauthbearer.token.endpoint.url={url}{path}",
            "sasl.oauthbearer.client.credentials.client.id=fetch-service",
            f"sasl.oauthbearer.client.credentials.client.secret={secret}",
        ],
    )


@case(smoke=False, settings=SETTINGS)
def security_bearer_java(t):
    """A Java client gets a token from an identity provider, then produces and consumes as the token's user."""
    topic = t.topic()
    with identity.Provider(keys_of(t)) as provider:
        allowed = f"-Dorg.apache.kafka.sasl.oauthbearer.allowed.urls={provider.url}/token"
        env = {**os.environ, "JAVA_TOOL_OPTIONS": allowed}
        path = bearer_file(t, provider.url)
        wrote = tool_as(t, path, "ConsoleProducer", "--topic", topic, port=4, input="one\ntwo\n", env=env)
        assert t.list_offset(topic, -1)["Offset"] == 2, wrote.err[-900:]
        assert provider.given > 0


def weir_as(t, properties, *words, **options):
    """Runs a weir command against either broker's OAUTHBEARER listener."""
    there = ["--bootstrap-server", f"{t.host}:{t.port + 4}", "--command-config", properties]
    return t.run([weir_program(), *words, *there], **options)


@case(smoke=False, settings=SETTINGS)
def security_bearer_weir(t):
    """weir commands get tokens from an identity provider, refresh them, and report why a token request fails."""
    topic = t.topic()
    with identity.Provider(keys_of(t), seconds=3) as provider:
        path = bearer_file(t, provider.url, more='extension_team="reports"')
        line = [weir_program(), "produce", topic, "--bootstrap-server", f"{t.host}:{t.port + 4}", "--command-config", path]
        began = time.monotonic()
        with subprocess.Popen(line, stdin=subprocess.PIPE, stderr=subprocess.PIPE, text=True) as program:
            for number in range(16):
                program.stdin.write(f"{number}\n")
                program.stdin.flush()
                time.sleep(0.5)
            program.stdin.close()
            said = program.stderr.read()
        assert program.returncode == 0, said
        assert t.list_offset(topic, -1)["Offset"] == 16
        assert 3 <= provider.given <= 2 + (time.monotonic() - began) / 2, provider.given
        assert topic in weir_as(t, path, "topic", "list").out

        refused = weir_as(t, bearer_file(t, provider.url, "guessed"), "topic", "list", check=False)
        assert refused.returncode == 1 and "/token: invalid_client" in refused.err, refused.err
        assert "guessed" not in refused.err, refused.err
    token = write_file(t, "token", [identity.make_token(keys_of(t), "ida")])
    weir_as(t, bearer_file(t, "file:" + token, path=""), "topic", "list")


@case(smoke=False, settings=SETTINGS)
def security_bearer_https(t):
    """Signing keys over HTTPS from a provider that starts late, rotates them, and presents an untrusted certificate."""
    if t.is_kafka:
        return
    node = Weir(weir_program(), os.path.join(t.side.folder, "late"))
    port, keys = node.port, keys_of(t)
    trusted, other = (os.path.join(t.side.folder, name) for name in ("trusted.pem", "other.pem"))
    for path in (trusted, other):
        make_certificate(path)
    module = f"{_MODULES}oauthbearer.OAuthBearerLoginModule required"
    trust = f'{module} ssl.truststore.type="PEM" ssl.truststore.location="{trusted}.crt";'
    settings = [
        "node.id=1",
        "process.roles=broker,controller",
        f"listeners=SASL_PLAINTEXT://127.0.0.1:{port},CONTROLLER://127.0.0.1:{port + 1}",
        "controller.listener.names=CONTROLLER",
        "listener.security.protocol.map=CONTROLLER:PLAINTEXT,SASL_PLAINTEXT:SASL_PLAINTEXT",
        "sasl.enabled.mechanisms=OAUTHBEARER",
        "security.inter.broker.protocol=SASL_PLAINTEXT",
        "sasl.mechanism.inter.broker.protocol=OAUTHBEARER",
        f"sasl.oauthbearer.jwks.endpoint.url=https://localhost:{port + 3}/keys",
        *identity.EXPECTED_CLAIMS,
        f"sasl.oauthbearer.token.endpoint.url=https://localhost:{port + 3}/token",
        "sasl.oauthbearer.client.credentials.client.id=node1",
        f"sasl.oauthbearer.client.credentials.client.secret={identity.SECRET}",
        f"listener.name.sasl_plaintext.oauthbearer.sasl.jaas.config={trust}",
    ]

    def enters():
        token = write_file(t, "fresh.token", [identity.make_token(keys, "ida")])
        lines = ["security.protocol=SASL_PLAINTEXT", "sasl.mechanism=OAUTHBEARER"]
        path = write_file(t, "fresh.properties", [*lines, f"sasl.oauthbearer.token.endpoint.url=file:{token}"])
        line = [weir_program(), "topic", "list", "--bootstrap-server", f"127.0.0.1:{port}", "--command-config", path]
        return t.run(line, check=False).returncode == 0

    node.arguments = [write_file(t, "late.properties", settings)]
    t.cleanups.callback(node.wipe)
    node.start()
    assert not enters()
    with identity.Provider(keys, port=port + 3, certificate=other):
        t.until(lambda: "TLS connection with" in node.log, what=node.log_tail)
        assert not enters()
    with identity.Provider(keys, port=port + 3, certificate=trusted):
        t.until(enters, what=node.log_tail)
        identity.make_keys(keys)
        t.until(enters, what=node.log_tail)
    assert enters(), "the provider is down, but its keys are cached"
    assert node.stop() == 0, node.log_tail()


@case(smoke=False, settings=SETTINGS)
def security_bearer_sql(t):
    """psql and weir sql authenticate with a token as its subject; an invalid token is rejected."""
    if t.is_kafka:
        return
    keys = keys_of(t)

    def ask(user, password):
        line = ["psql", "-XAt", "-h", "localhost", "-p", door(t)[1], "-U", user, "-d", "weir", "-c", "SELECT current_user"]
        done = t.run(line, env={**os.environ, "PGPASSWORD": password}, check=False)
        return done.out.strip() if done.returncode == 0 else done.err

    assert ask("token", identity.make_token(keys, "ida")) == "ida"
    assert "has expired" in ask("token", identity.make_token(keys, "ida", seconds=-100))
    assert "has expired" in ask("token", "guessed")
    assert "password authentication failed" in ask("ida", identity.make_token(keys, "ida"))
    assert ask("paula", _PLAIN["paula"]) == "paula"
    with identity.Provider(keys) as provider:
        words = ["--server", f"localhost:{door(t)[1]}", "--command-config", bearer_file(t, provider.url)]
        done = t.run([weir_program(), "sql", "-c", "SELECT current_user AS me", *words])
        assert done.out.split() == ["fetch-service"], done.out


@case(smoke=False, settings=SETTINGS, needs="python")
def security_bearer_librdkafka(t):
    """librdkafka gets a token from an identity provider, and produces and consumes with it."""
    topic = t.topic()
    with identity.Provider(keys_of(t)) as provider:
        who = {
            "protocol": "SASL_PLAINTEXT",
            "mechanism": "OAUTHBEARER",
            "username": "report-service",
            "password": identity.SECRET,
            "tokens": provider.url + "/token",
        }
        line, extra = cases_clients.command(t, "librdkafka", topic, "roundtrip", "none")
        line = [word.replace(t.bootstrap, f"{t.host}:{t.port + 4}") for word in line]
        done = t.run(line, env={**os.environ, **extra, "COMPAT_LOGIN": json.dumps(who)}, check=False)
        assert done.returncode == 0, done.err[-600:]
        assert t.list_offset(topic, -1)["Offset"] == 52


@case(settings=SETTINGS)
def security_bearer_errors(t):
    """An invalid token gets an error message, and authentication fails once the client has acknowledged it."""
    keys = keys_of(t)

    def bearer(token):
        connection = connect(t, port=4)
        assert connection.call("SaslHandshake", 1, {"Mechanism": "OAUTHBEARER"})["ErrorCode"] == 0
        message = f"n,,\x01auth=Bearer {token}\x01\x01".encode()
        return connection, connection.call("SaslAuthenticate", 2, {"AuthBytes": message})

    issued = int(time.time())
    good, answer = bearer(identity.make_token(keys, "ida", seconds=1000))
    assert issued + 999 - time.time() < answer["SessionLifetimeMs"] / 1000 <= 1000, answer
    t.note("a good token", [answer["ErrorCode"], answer["AuthBytes"], is_served(good)])
    token = identity.make_token(keys, "ida")
    for label, wrong in (
        ("another audience", identity.make_token(keys, "ida", audience="payments")),
        ("another issuer", identity.make_token(keys, "ida", issuer="https://elsewhere.example")),
        ("ended", identity.make_token(keys, "ida", seconds=-100)),
        ("changed", token[:-8] + ("A" if token[-8] != "A" else "B") + token[-7:]),
        ("nobody's", "a.b.c"),
    ):
        connection, first = bearer(wrong)
        last = connection.call("SaslAuthenticate", 2, {"AuthBytes": b"\x01"})
        t.note(label, [first["ErrorCode"], first["AuthBytes"], last["ErrorCode"], last["ErrorMessage"], connection.is_closed()])
