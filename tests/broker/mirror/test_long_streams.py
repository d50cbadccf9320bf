"""An exactly-once Kafka Streams application moves from a secured Kafka cluster with the commands of docs/migrating.md."""

import collections
import json
import random
import re
import shlex
import shutil
import signal
import subprocess
from pathlib import Path

from apache import KafkaTest, java, write_properties
from clients import harness
from mirrored import wait
from support.node import Program
from support.secure_node import AUTHORIZER, OwnedNode
from support.server import ROOT
from support.waiting import WAIT_SECONDS

PARTITIONS = 3


class Manual:
    """The numbered steps, with only the source's address and the directory of the secrets replaced."""

    def __init__(self, kafka, node):
        self.node, self.secrets = node, node.work / "secrets"
        section = (ROOT / "docs/migrating.md").read_text().partition("\n## Mirroring\n")[2].partition("\n## ")[0]
        section = section.replace("kafka1:9092", kafka.secure_bootstrap.split(",")[0])
        self.steps = re.split(r"^\*\*\d+\. ", section.replace("/etc/weir/secrets", str(self.secrets)), flags=re.M)[1:]

    def follow(self, title):
        """Runs the commands of the next step, and returns its text."""
        step = self.steps.pop(0)
        assert step.startswith(title), f"expected the step {title!r}: {step}"
        peer, weir, data = (shlex.quote(str(path)) for path in (harness.PEER, self.node.weir, self.node.work / "data"))
        script = [
            f'kafka-configs.sh() {{ {peer} tool ConfigCommand "$@"; }}',
            f'kafka-acls.sh() {{ {peer} tool AclCommand "$@"; }}',
            # Other nodes may be running on this machine.
            f'weir() {{ {weir} "$@" --data-dir {data}; }}',
            *re.findall(r"^    (.+)", step, flags=re.M),
        ]
        command = ["bash", "-evc", "\n".join(script)]
        subprocess.run(command, stdin=subprocess.DEVNULL, cwd=self.node.work, check=True, timeout=3 * WAIT_SECONDS)
        return step


def counts_by_word(pairs):
    counts = collections.defaultdict(list)
    for word, count in pairs:
        counts[word].append(int(count))
    return counts


class StreamsTest(KafkaTest):
    def setUp(self):
        self.source = self.start_kafka("super.users=User:ANONYMOUS;User:admin", nodes=3, is_secured=True)
        self.node = self.new_node(AUTHORIZER, node_class=OwnedNode)
        self.node.overrides.append(f"listeners=SASL_SSL://localhost:{self.node.port}")
        self.node.start()
        self.totals, self.random = collections.Counter(), random.Random(1)

    def new_words(self):
        words = [f"word{self.random.randrange(20)}" for _ in range(1000)]
        self.totals.update(words)
        return words

    def write_to_kafka(self):
        for partition in range(PARTITIONS):
            self.source.append("words", self.new_words(), partition)

    def has_open_transaction(self):
        return self.source.end("counts") > self.source.stable_end("counts")

    def kafka_counts(self):
        return counts_by_word(record[1:] for index in range(PARTITIONS) for record in self.source.records("counts", index))

    def weir_counts(self):
        lines = self.node.command("consume", "counts", "--read-committed", "--json").splitlines()
        return counts_by_word((record["key"], record["value"]) for record in map(json.loads, lines))

    def wait_for_exact(self, read):
        """Each word has every count from 1 to its total, once and in order."""
        wait(read, {word: list(range(1, total + 1)) for word, total in self.totals.items()}, what="exact counts")

    def start_application(self, properties, state="state"):
        work = self.node.work
        command = java("streams", Path(__file__).with_name("Counts.java"), work / properties, work / state)
        application = self.show_log_on_failure(Program(command, None, work / f"{properties}-{state}.log"))
        self.addCleanup(application.stop, signal.SIGKILL)
        application.launch()
        return application

    def start_on_kafka(self):
        kafka = self.source.server
        for topic in ("words", "counts"):
            self.source.create_topic(topic, partitions=PARTITIONS)
        write_properties(self.node.work / "admin.properties", kafka.add_user("admin", "admin-secret"))
        options = [f"bootstrap.servers={kafka.secure_bootstrap}", *kafka.add_user("app", "app-secret")]
        write_properties(self.node.work / "old.properties", options)
        own_resources = [f"all {kind} counter*" for kind in ("topic", "group", "transactional-id")]
        for rule in ("read topic words", "write topic counts", *own_resources):
            kafka.command("acl", "allow", "app", *rule.split())
        self.write_to_kafka()
        return self.start_application("old.properties")

    def test_exact_counts(self):
        application, manual = self.start_on_kafka(), Manual(self.source.server, self.node)
        manual.follow("Create a read-only user")
        step = manual.follow("Give the credentials")
        manual.secrets.mkdir(0o700)
        shutil.copy(self.source.server.work / "server.pem.crt", manual.secrets / "kafka-ca.pem")
        (manual.secrets / "kafka.properties").write_text(re.search(r"```properties\n(.*?)```", step, re.S)[1])
        self.node.overrides += re.findall(r"`(weir\.\S+=.*?)`", step)
        self.node.restart(signal.SIGTERM)
        self.wait_for_exact(self.kafka_counts)
        manual.follow("Create the mirror")
        manual.follow("Create the users")

        # A crash during processing usually leaves aborted records in the repartition topic and the changelog.
        wait(lambda: self.write_to_kafka() or any(self.has_open_transaction() for _ in range(200)))
        application.stop(signal.SIGKILL)
        application.launch()
        self.write_to_kafka()
        self.wait_for_exact(self.weir_counts)
        self.write_to_kafka()
        manual.follow("Check the copy")

        manual.follow("Stop the clients")
        self.write_to_kafka()
        application.stop()
        self.write_to_kafka()
        manual.follow("Promote")
        self.source.server.kill()
        manual.follow("Start the clients")
        for state in ("state", "restored"):
            application = self.start_application("app.properties", state)
            self.node.command("produce", "words", text="\n".join(self.new_words()))
            self.wait_for_exact(self.weir_counts)
            application.stop()
        manual.follow("Remove the mirror")
        self.wait_for_exact(self.weir_counts)
        self.assertEqual(manual.steps, [])
