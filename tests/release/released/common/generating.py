"""The steps that the generators of all releases share."""

import json
import lzma
import subprocess
import sys
import time
import urllib.request

from release.released.common.results import read
from support.cluster import retry

QUIET_SECONDS = 4
# Longer than the interval at which a job stores its epochs.
STORE_SECONDS = 12


def load(node, units):
    for unit, text in units.items():
        node.request(f"/sql?unit={unit}", text)


def send(node, method, path, document):
    request = urllib.request.Request(
        node.url + path, json.dumps(document).encode(), {"Content-Type": "application/json"}, method=method
    )
    urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request).close()


def register(node, subject, schema):
    send(node, "POST", f"/registry/subjects/{subject}/versions", schema)


def settled(deployment, names):
    """The results, once they have stopped changing. The runs that write the archives, and the tests, must reach the same."""
    before = None
    while True:
        time.sleep(QUIET_SECONDS)
        now = {name: read(deployment, name) for name in names}
        if now == before:
            return now
        before = now


def save_expected(deployment, expected):
    text = json.dumps(expected, indent=1, ensure_ascii=False)
    (deployment.folder / "expected.json.xz").write_bytes(lzma.compress(text.encode()))


def delete_records(node, topics, compacted):
    for topic in topics:
        if topic in compacted:
            node.command("config", "set", "topic", topic, "cleanup.policy=compact,delete")
        retry(lambda topic=topic: node.run("topic", "delete-records", topic, "--before", "end"))
        if topic in compacted:
            node.command("config", "set", "topic", topic, "cleanup.policy=compact")
        assert not node.sink_records(topic), topic


def save_external_state(deployment):
    (deployment.work / "external.json").write_text(json.dumps(deployment.external_state()))


def crash(deployment):
    """Kills all nodes at the same moment, and saves what the systems around them have received."""
    for member in deployment.members:
        member.pause()
    for member in deployment.members:
        member.kill()
    save_external_state(deployment)


def pack(deployment, name, folders, *tar_options):
    """Omits weir-spare, which only reserves disk space with random bytes."""
    options = [*tar_options, "--exclude=weir-spare", "--sparse", "--sort=name", "--owner=0", "--group=0", "--numeric-owner"]
    tar = subprocess.check_output(["tar", "-C", deployment.work, *options, "-c", *folders, "external.json"])
    (deployment.folder / f"{name}.tar.xz").write_bytes(lzma.compress(tar, preset=9))
    for text in (deployment.work.name, str(deployment.folder), deployment[0].weir):
        assert text.encode() not in tar, f"{name} contains {text}"


def generate(usage, deployment_class, create, write_expected, write_archive, derived=None):
    """The command line of a generator. `derived` has a function for each archive that one node writes from another archive."""
    derived = derived or {}
    node_counts = {"expected": 1, "node": 1, "cluster": 3} | dict.fromkeys(derived, 1)
    weir, *names = sys.argv[1:] or [None]
    if weir is None or not set(names) <= set(node_counts):
        sys.exit(usage)
    for name in names or node_counts:
        with deployment_class(node_counts[name], weir) as deployment:
            if name in derived:
                derived[name](deployment)
                continue
            create(deployment)
            if name == "expected":
                write_expected(deployment)
            else:
                write_archive(deployment, name)
