"""What a case sees and how the two brokers are kept: one `weir`, one real Apache Kafka, the same cases against both."""

import contextlib
import glob
import os
import re
import shutil
import signal
import subprocess
import sys
import time

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__)))))

import identity
import messages
import releases
import wire
from support.downloads import install_once
from support.ports import free_ports
from support.server import LOG_TAIL_CHARACTERS, Server, serve_command, weir_program
from support.waiting import WAIT_SECONDS, eventually

HERE = os.path.dirname(os.path.abspath(__file__))
ROOT = os.path.dirname(os.path.dirname(os.path.dirname(HERE)))
PEER = os.path.join(ROOT, "tests", "support", "peers", "kafka")
CACHE = os.path.join(os.environ.get("XDG_CACHE_HOME") or os.path.expanduser("~/.cache"), "weir")

CASES = []
# These limits only end a case that hangs. Cases outside the smoke list run whole test suites of other projects.
SMOKE_CASE_SECONDS, CASE_SECONDS = 3 * WAIT_SECONDS, 10 * WAIT_SECONDS
# For timeouts that must not expire: a wait for one fails as a hang. librdkafka accepts a session of at most five minutes.
LONG_MS = (WAIT_SECONDS + 100) * 1000


class Skip(Exception):
    """The case cannot be run here; the message says why."""


class Case:
    def __init__(self, function, smoke, settings, needs, starts_kafka, kafka):
        self.kafka = kafka
        if releases.NEWEST in (kafka, releases.PEER_VERSION):
            settings = (*settings, releases.NEWEST_FEATURES)
        self.function, self.smoke, self.settings, self.needs, self.starts_kafka = function, smoke, tuple(settings), needs, starts_kafka
        self.limit = SMOKE_CASE_SECONDS if smoke else CASE_SECONDS
        self.name = function.__name__


def case(smoke=True, settings=(), needs=None, starts_kafka=False, kafka=releases.DEFAULT):
    """Marks a function as a case. `smoke` is whether the short suite has it;
    `settings` are options that both brokers must run with (they get brokers of their own); `needs` names the client program, made
    before the first case; `starts_kafka` means that it needs a Kafka broker on either side, so --recorded omits it; `kafka` is the
    oldest release that passes the case, and the source of its recording."""
    def mark(function):
        CASES.append(Case(function, smoke, settings, needs, starts_kafka, kafka))
        return function
    return mark


END_TXN = 26
UNSETTLED = (14, 15, 16, 51)  # loading, not available, not coordinator, concurrent transactions
# Group or transactional IDs whose hashes cover the 50 partitions of a coordinator's topic.
KEY_OF_EACH_PARTITION = [chr(ord("A") + index) for index in range(50)]


def need_transactions(t):
    """Skips the case against a broker that does not serve transactions."""
    served = {one["ApiKey"] for one in t.call("ApiVersions", 3, {"ClientSoftwareName": "compat", "ClientSoftwareVersion": "1"})["ApiKeys"]}
    if END_TXN not in served:
        raise Skip("this broker has no transactions")


def fill_in(settings, port, folder):
    """Settings with "{port+N}" as that port after the client's, "{certificate}" as a file with a key and its certificate, and "{keys}"
    as the keys of identity.py."""
    path = os.path.join(folder, "server.pem")
    if any("{certificate}" in setting for setting in settings):
        make_certificate(path)
    keys = os.path.join(folder, "keys.json")
    if any("{keys}" in setting for setting in settings):
        identity.make_keys(keys)
    return [re.sub(r"\{port\+(\d+)\}", lambda found: str(port + int(found[1])), setting).replace("{certificate}", path).replace("{keys}", keys)
            for setting in settings]


def make_certificate(path):
    """For localhost, signed by itself: clients trust the same file."""
    subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-days", "2", "-subj", "/CN=localhost",
                    "-addext", "subjectAltName=DNS:localhost,IP:127.0.0.1", "-keyout", path, "-out", path + ".crt"],
                   check=True, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
    with open(path + ".crt", encoding="utf-8") as certificate, open(path, "a", encoding="utf-8") as file:
        file.write(certificate.read())


def require_weir():
    """The program, which is there: else ends with a sentence."""
    program = weir_program()
    if not os.access(program, os.X_OK):
        print(f"there is no {program}: build it with ./dev build release, or set WEIR to the program", file=sys.stderr)
        sys.exit(2)
    return program


def definitions():
    """Kafka's own descriptions of its messages, taken from its jars once."""
    subprocess.run([PEER, "resolve"], check=True)
    folder = install_once(f"kafka-{releases.NEWEST}-definitions",
                          lambda home: subprocess.run([PEER, "definitions", home], check=True, stdout=subprocess.DEVNULL))
    return messages.Definitions(str(folder))


class Weir(Server):
    name = "weir"
    READY = " is ready in "

    def __init__(self, program, folder, settings=(), arguments=()):
        super().__init__(os.path.join(folder, "weir.log"))
        self.program, self.folder, self.arguments = program, folder, arguments
        self.data = os.path.join(folder, "data")
        self.port = free_ports(6)         # clients, controller, HTTP, two more listeners, SQL
        self.earlier_starts = 0
        os.makedirs(folder, exist_ok=True)
        self.settings = fill_in(settings, self.port, folder)

    @property
    def pid(self):
        return self.process.pid if self.process else None

    def add_settings(self, *settings):
        """They apply from the next start."""
        self.settings += settings

    def command_line(self):
        data = None if any(setting.startswith("log.dirs=") for setting in self.settings) else self.data
        overrides = [f"weir.postgres.listener=127.0.0.1:{self.port + 5}", *self.settings]
        return serve_command(self.port, *self.arguments, data=data, overrides=overrides, weir=self.program)

    def start(self):
        self.earlier_starts = self.log.count(self.READY)
        super().start()

    def is_ready(self):
        return self.log.count(self.READY) > self.earlier_starts

    def wipe(self):
        self.stop(signal.SIGKILL)
        shutil.rmtree(self.folder, ignore_errors=True)


class Kafka:
    name = "kafka"

    def __init__(self, folder, settings=()):
        self.folder = folder
        self.data = os.path.join(folder, "run", "data")
        self.port = free_ports(5)         # clients, controller, two more listeners from the fourth on
        self.pid = None
        os.makedirs(folder, exist_ok=True)
        self.settings = []
        self.environment = dict(os.environ, KAFKA_RUN=os.path.join(folder, "run"), KAFKA_PORT=str(self.port),
                                KAFKA_PROPS=os.path.join(folder, "extra.properties"))
        self.add_settings(*fill_in(settings, self.port, folder))
        keys = os.path.join(folder, "keys.json")
        if os.path.exists(keys):  # it reads only what it is allowed to
            options = {"urls": f"file:{keys}", "files": keys}
            self.environment["JAVA_TOOL_OPTIONS"] = " ".join(
                f"-Dorg.apache.kafka.sasl.oauthbearer.allowed.{kind}={value}" for kind, value in options.items())

    def add_settings(self, *settings):
        """They apply from the next start."""
        self.settings += settings
        with open(self.environment["KAFKA_PROPS"], "w", encoding="utf-8") as file:
            file.write("\n".join(self.settings) + "\n")

    def peer(self, verb):
        # to a file, not a pipe: the broker it leaves behind inherits the descriptor
        path = os.path.join(self.folder, f"{verb}.out")
        with open(path, "wb") as out:
            try:
                done = subprocess.run([PEER, verb], env=self.environment, stdin=subprocess.DEVNULL, stdout=out, stderr=out, timeout=CASE_SECONDS)
            except subprocess.TimeoutExpired:
                sys.exit(f"real Kafka: {verb} took more than {CASE_SECONDS} s; it says in {path} how far it got. A run that goes on: --resume, "
                         "or --all without --again")
        with open(path, encoding="utf-8", errors="replace") as file:
            text = file.read()
        if done.returncode:
            raise RuntimeError(f"real Kafka: {verb} failed: {text[-600:]}")
        return text

    def start(self):
        self.pid = int(self.peer("start").split()[-1])

    def launch(self, heap="512m"):
        """Starts the process over a directory that start() formatted, and waits for nothing; whoever calls this ends it."""
        run, program = self.environment["KAFKA_RUN"], os.path.join(CACHE, f"kafka-{releases.PEER_VERSION}")
        with open(os.path.join(self.folder, "server.log"), "ab") as log:
            return subprocess.Popen(["java", "-Xms128m", f"-Xmx{heap}", "-XX:+UseG1GC",
                                     f"-Dlog4j2.configurationFile={program}/log4j2-INFO.properties", f"-Dkafka.logs.dir={run}",
                                     "-cp", f"{program}/libs/*", "kafka.Kafka", f"{run}/server.properties"],
                                    stdin=subprocess.DEVNULL, stdout=log, stderr=log)

    def is_alive(self):
        return self.pid is not None and os.path.exists(f"/proc/{self.pid}")

    def log_tail(self):
        path = os.path.join(self.environment["KAFKA_RUN"], "server.log")
        if not os.path.exists(path):
            return ""
        with open(path, encoding="utf-8", errors="replace") as log:
            return f"--- the end of {path} ---\n{log.read()[-LOG_TAIL_CHARACTERS:]}"

    def stop(self, how=signal.SIGTERM):
        if how == signal.SIGKILL and self.is_alive():
            os.kill(self.pid, how)
            eventually(self.is_alive, False, what="Kafka to exit")
        self.peer("stop")

    def wipe(self):
        self.peer("wipe")
        shutil.rmtree(self.folder, ignore_errors=True)


class Context:
    """One case on one side: the broker's address, tools with time limits, and a place for what was observed."""

    def __init__(self, side, definitions, clients, name, limit, folder):
        self.side, self.definitions, self.clients, self.name = side, definitions, clients, name
        self.host, self.port = "127.0.0.1", side.port
        self.bootstrap = f"{self.host}:{self.port}"
        self.deadline = time.monotonic() + limit
        self.folder = folder
        self.notes, self.allowed, self.connections = {}, {}, []
        self.cleanups = contextlib.ExitStack()      # runs when the case ends

    @property
    def is_kafka(self):
        return self.side.name == "kafka"

    def note(self, key, value, differs=None):
        """An observation that must be the same on both sides, unless `differs` says why it may not be.

        It is also compared with a recording, so it must not depend on the time, the machine or earlier cases."""
        self.notes[key] = value
        if differs:
            self.allowed[key] = differs

    def left(self):
        return max(0.5, self.deadline - time.monotonic())

    # -- programs

    def run(self, line, input=None, check=True, env=None, cwd=None):
        data = input.encode() if isinstance(input, str) else input
        try:
            done = subprocess.run(line, input=data if data is not None else None,
                                  stdin=subprocess.DEVNULL if data is None else None,
                                  stdout=subprocess.PIPE, stderr=subprocess.PIPE, timeout=self.left(), env=env, cwd=cwd)
        except subprocess.TimeoutExpired as error:
            said = ((error.stderr or b"") + (error.stdout or b"")).decode(errors="replace")
            raise AssertionError(f"{os.path.basename(line[0])} {' '.join(line[1:4])} ran out of time; it said: {said[-400:]}") from None
        done.out = done.stdout.decode(errors="replace")
        done.err = done.stderr.decode(errors="replace")
        if check and done.returncode:
            raise AssertionError(f"{os.path.basename(line[0])} {' '.join(line[1:])[:200]} exited {done.returncode}: "
                                 f"{done.err[-500:]} {done.out[-300:]}")
        return done

    def kcat(self, *args, input=None, check=True):
        if not shutil.which("kcat"):
            raise Skip("kcat is not installed (apt-get install kcat)")
        return self.run(["kcat", "-b", self.bootstrap, "-m", str(WAIT_SECONDS), *map(str, args)], input=input, check=check)

    def java(self, tool, *args, input=None, check=True, bootstrap=True):
        line = [PEER, "tool", tool]
        if bootstrap:
            line += ["--bootstrap-server", self.bootstrap]
        return self.run(line + list(map(str, args)), input=input, check=check)

    def topics_tool(self, *args, check=True):
        return self.java("TopicCommand", *args, check=check)

    def weir(self, *args, input=None, check=True):
        """A command of the program that is tested, against either broker."""
        done = self.run([weir_program(), *map(str, args), "--bootstrap-server", self.bootstrap], input=input, check=check)
        if self.is_kafka and args[0] in ("acl", "user", "topic"):
            self.await_metadata()
        return done

    # -- the wire

    def connect(self, **options):
        connection = wire.Connection(self.definitions, self.host, self.port, **options)
        self.connections.append(connection)
        return connection

    def call(self, name, version, body):
        """One request on the case's own connection."""
        if not hasattr(self, "main"):
            self.main = self.connect()
        answer = self.main.call(name, version, body)
        if self.is_kafka and name.endswith("AlterConfigs") and not body.get("ValidateOnly"):
            self.await_metadata()
        return answer

    def call_until_settled(self, name, version, body, code=lambda answer: answer["ErrorCode"]):
        """The first response whose code is not a retriable error of a coordinator."""
        return self.first(lambda: self.call(name, version, body), lambda answer: code(answer) not in UNSETTLED)

    def await_metadata(self):
        """Returns when the broker has applied all earlier metadata changes. Kafka acknowledges a change before that.

        A marker is set and then removed, because Kafka describes a batch of changes before it has applied all of them."""
        entity = {"EntityType": "client-id", "EntityName": "compat-marker"}
        wanted = {"Components": [{"EntityType": "client-id", "MatchType": 0, "Match": "compat-marker"}]}
        for remove in (False, True):
            self.call("AlterClientQuotas", 1, {"Entries": [{"Entity": [entity], "Ops": [
                {"Key": "producer_byte_rate", "Value": 1e9, "Remove": remove}]}]})
            eventually(lambda: not self.call("DescribeClientQuotas", 1, wanted)["Entries"], remove, what="the metadata marker")

    def topic_name(self, suffix="t"):
        return f"{self.name.replace('_', '-')[:60]}-{suffix}"

    def topic(self, suffix="t", partitions=1, **config):
        """Creates a topic of this case and waits until its leaders serve; config keys use _ for the dots."""
        name = self.topic_name(suffix)
        answer = self.call("CreateTopics", 7, {"TimeoutMs": LONG_MS, "Topics": [
            {"Name": name, "NumPartitions": partitions, "ReplicationFactor": 1,
             "Configs": [{"Name": key.replace("_", "."), "Value": str(value)} for key, value in config.items()]}]})
        result = answer["Topics"][0]
        assert result["ErrorCode"] == 0, f"create {name}: {result['ErrorCode']} {result['ErrorMessage']}"
        self.await_topic(name, partitions)
        return name

    def await_topic(self, name, partitions=1):
        def served():
            topic = self.call("Metadata", 12, {"Topics": [{"Name": name}], "AllowAutoTopicCreation": False})["Topics"][0]
            if topic["ErrorCode"] == 0 and len(topic["Partitions"]) == partitions and \
                    all(entry["LeaderId"] >= 0 and entry["ErrorCode"] == 0 for entry in topic["Partitions"]):
                # metadata may know a leader a moment before the leader does
                probe = self.call("ListOffsets", 7, {"ReplicaId": -1, "Topics": [{"Name": name, "Partitions": [
                    {"PartitionIndex": index, "Timestamp": -1} for index in range(partitions)]}]})
                if all(entry["ErrorCode"] == 0 for entry in probe["Topics"][0]["Partitions"]):
                    return topic
            return None

        return eventually(served, what=f"the leaders of {name}")

    until = staticmethod(eventually)

    @staticmethod
    def first(read, accept):
        """The first result of read() for which accept(result) is true."""
        results = []

        def is_accepted():
            results[:] = [read()]
            return accept(results[0])

        eventually(is_accepted, what=lambda: f"another result than {results[0]!r:.1000}")
        return results[0]

    def await_gone(self, name):
        self.until(lambda: self.call("Metadata", 12, {"Topics": [{"Name": name}], "AllowAutoTopicCreation": False})
                   ["Topics"][0]["ErrorCode"] == 3)

    def topic_id(self, name):
        return self.call("Metadata", 12, {"Topics": [{"Name": name}], "AllowAutoTopicCreation": False})["Topics"][0]["TopicId"]

    def produce(self, topic, data, version=9, acks=-1, partition=0, connection=None, transactional_id=None):
        """One batch to one partition; the partition's response."""
        body = {"Acks": acks, "TimeoutMs": LONG_MS, "TransactionalId": transactional_id, "TopicData": [
            {"TopicId" if version >= 13 else "Name": topic, "PartitionData": [{"Index": partition, "Records": data}]}]}
        answer = (connection.call if connection else self.call)("Produce", version, body)
        return answer["Responses"][0]["PartitionResponses"][0]

    def fetch_body(self, version, topic, parts, **options):
        """parts: {partition: offset} or {partition: {fields}}."""
        entries = []
        for index, what in parts.items():
            entry = {"Partition": index, "PartitionMaxBytes": 1 << 20}
            entry.update(what if isinstance(what, dict) else {"FetchOffset": what})
            entries.append(entry)
        body = {"MaxWaitMs": 0, "MinBytes": 0, "MaxBytes": 50 << 20}
        if version <= 14:
            body["ReplicaId"] = -1
        body.update(options)
        body.setdefault("Topics", [{"TopicId" if version >= 13 else "Topic": topic, "Partitions": entries}] if entries else [])
        return body

    def fetch(self, topic, parts, version=12, connection=None, **options):
        body = self.fetch_body(version, topic, parts, **options)
        return (connection.call if connection else self.call)("Fetch", version, body)

    def fetch_one(self, topic, offset=0, partition=0, version=12, **options):
        """The response of one partition."""
        answer = self.fetch(topic, {partition: offset}, version, **options)
        assert answer.get("ErrorCode", 0) == 0, f"fetch: {answer['ErrorCode']}"
        return answer["Responses"][0]["Partitions"][0]

    def list_offset(self, topic, timestamp, version=7, partition=0, **options):
        body = {"ReplicaId": -1, "Topics": [{"Name": topic, "Partitions": [{"PartitionIndex": partition, "Timestamp": timestamp}]}]}
        body.update(options)
        return self.call("ListOffsets", version, body)["Topics"][0]["Partitions"][0]

    def folder_of(self, topic, partition=0):
        """The partition's folder on disk."""
        found = glob.glob(os.path.join(glob.escape(self.side.data), "**", f"{topic}-{partition}"), recursive=True)
        assert found, f"no folder {topic}-{partition} below {self.side.data}"
        return found[0]

    def restart(self, kill=False):
        for connection in self.connections:
            connection.close()
        self.connections.clear()
        if hasattr(self, "main"):
            del self.main
        self.side.stop(signal.SIGKILL if kill else signal.SIGTERM)
        self.side.start()

    def close(self):
        for connection in self.connections:
            connection.close()
