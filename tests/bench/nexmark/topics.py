"""A broker whose topics hold NEXMark events. Its data is kept in the build directory between runs."""

import importlib.util
import os
import shutil
import signal
import subprocess
from pathlib import Path

import queries

HERE = Path(__file__).resolve().parent
ROOT = HERE.parents[2]
BUILD = Path(os.environ.get("WEIR_NEXMARK_DIR", ROOT / "build/bench/nexmark"))
WEIR = os.path.abspath(os.environ.get("WEIR", ROOT / "build/release/weir"))
PARTITIONS = 4

_spec = importlib.util.spec_from_file_location("streaming_node", ROOT / "tests/streaming/node.py")
nodes = importlib.util.module_from_spec(_spec)
_spec.loader.exec_module(nodes)


def generate(events, rate):
    """Returns one file of JSON lines for each partition. `rate` is in events per second of event time."""
    folder = BUILD / f"events-{events}-{rate}"
    if not folder.exists():
        shutil.copytree(HERE / "generator", BUILD / "generator", dirs_exist_ok=True)
        partial = BUILD / "partial"
        partial.mkdir(exist_ok=True)
        arguments = [partial, str(PARTITIONS), str(events), str(rate)]
        subprocess.run(["cargo", "run", "--quiet", "--release", "--", *arguments], cwd=BUILD / "generator", check=True)
        partial.rename(folder)
    return [folder / str(partition) for partition in range(PARTITIONS)]


class Broker(nodes.Node):
    def __init__(self):
        (BUILD / "broker").mkdir(parents=True, exist_ok=True)
        super().__init__(WEIR, BUILD / "broker", ["weir.flush.on.ack=false"])

    def __enter__(self):
        self.start()
        return self

    def __exit__(self, *_):
        self.stop(signal.SIGTERM)

    @property
    def bootstrap(self):
        return f"127.0.0.1:{self.port}"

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
            (BUILD / "lines").write_text("".join(line + "\n" for line in lines))
            return [BUILD / "lines"]

        return self.load(topic, write)

    def load_events(self, events, rate):
        self.load_lines("nexmark-side", (f'{{"id":{i},"label":"{i}"}}' for i in range(queries.SIDE_ROWS)))
        return self.load(f"nexmark-{events}-{rate}", lambda: generate(events, rate))
