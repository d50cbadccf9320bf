"""A broker whose topics hold NEXMark events."""

import hashlib
import os
import shutil
import subprocess
from pathlib import Path

import queries
from support.downloads import install_once
from support.node import Node
from support.server import ROOT, weir_program

HERE = Path(__file__).resolve().parent
BUILD = Path(os.environ.get("WEIR_NEXMARK_DIR", ROOT / "build/bench/nexmark"))
WEIR = weir_program()
PARTITIONS = 4


def generator():
    """Builds the event generator once for each version of its source, and returns its directory."""

    def build(home):
        shutil.copytree(HERE / "generator", home)
        subprocess.run(["cargo", "build", "--quiet", "--release", "--target-dir", "target"], cwd=home, check=True)

    source = b"".join((HERE / "generator" / name).read_bytes() for name in ("Cargo.toml", "src/main.rs"))
    return install_once(f"nexmark-{hashlib.sha256(source).hexdigest()[:12]}", build)


def generate(events, rate):
    """Returns one file of JSON lines for each partition. `rate` is in events per second of event time."""
    home = generator()

    def write(folder):
        folder.mkdir()
        subprocess.run([home / "target/release/nexmark-events", folder, str(PARTITIONS), str(events), str(rate)], check=True)

    folder = install_once(f"{home.name}-{events}-{rate}", write)
    return [folder / str(partition) for partition in range(PARTITIONS)]


class Broker(Node):
    def __init__(self, work):
        Path(work).mkdir(parents=True, exist_ok=True)
        super().__init__(WEIR, work, ["weir.flush.on.ack=false"])

    def load(self, topic, partitions):
        """Creates the topic unless an earlier run did. `partitions` is a function that returns one file for each partition."""
        marker = self.work / f"{topic}.loaded"
        if marker.exists():
            return topic
        files = partitions()
        if topic in self.command("topic", "list").split():
            self.command("topic", "delete", topic)
        self.create_topic(topic, len(files))
        for partition, file in enumerate(files):
            batching = ["-X", "batch.size=1000000", "-X", "linger.ms=50"]
            subprocess.run(
                ["kcat", "-P", "-b", self.bootstrap, "-t", topic, "-p", str(partition), *batching, "-l", file], check=True
            )
        marker.touch()
        return topic

    def load_lines(self, topic, lines):
        def write():
            (self.work / "lines").write_text("".join(line + "\n" for line in lines))
            return [self.work / "lines"]

        return self.load(topic, write)

    def load_events(self, events, rate):
        self.load_lines("nexmark-side", (f'{{"id":{i},"label":"{i}"}}' for i in range(queries.SIDE_ROWS)))
        return self.load(f"nexmark-{events}-{rate}", lambda: generate(events, rate))
