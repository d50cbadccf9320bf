"""The examples in docs/clients.md, and that of Kafka Connect, run unchanged apart from addresses, topics and directories."""

import os
import re
import shutil
import tempfile
from pathlib import Path

from cases_frameworks import lines_of, of_set
from harness import HERE, ROOT, case
from support.ports import free_ports

PAGE = Path(ROOT) / "docs" / "clients.md"
RECORDS = 3


def program(t, language, topic):
    text = re.search(rf"```{language}\n(.*?)```", PAGE.read_text(encoding="utf-8"), re.DOTALL).group(1)
    assert '"localhost:9092"' in text
    assert '"orders"' in text
    return text.replace('"localhost:9092"', f'"{t.bootstrap}"').replace('"orders"', f'"{topic}"')


def run_documented(t, language, name, command, env=None):
    """Runs `command` in a directory with the example saved as `name`. It must print the records that it wrote."""
    topic = t.topic("orders", partitions=3)
    folder = Path(tempfile.mkdtemp(dir=t.folder))
    (folder / name).write_text(program(t, language, topic), encoding="utf-8")
    said = t.run(command(folder), env={**os.environ, **(env or {})}, cwd=folder).out
    rows = [line.split(" ", 3) for line in said.splitlines()]
    assert [row[1:] for row in rows] == [[str(number), "alice", f"order {number}"] for number in range(RECORDS)], said
    t.note("rows", rows)


@case(needs="python")
def librdkafka_as_documented(t):
    """The Python program of docs/clients.md."""
    run_documented(t, "python", "orders.py", lambda _: [t.clients.get("python"), "orders.py"])


@case(needs="java-4.4.0")
def java440_as_documented(t):
    """The Java program of docs/clients.md."""
    run_documented(t, "java", "Orders.java", lambda _: [*t.clients.get("java-4.4.0")[:-1], "Orders.java"])


@case(needs="go")
def go_as_documented(t):
    """The Go program of docs/clients.md, with the versions of the other Go cases."""

    def command(folder):
        for name in ("go.mod", "go.sum"):
            shutil.copy(Path(HERE) / "clients" / "go" / name, folder / name)
        return ["go", "run", "."]

    run_documented(
        t, "go", "main.go", command, {"GOTOOLCHAIN": "local", "CGO_ENABLED": "0", "GOFLAGS": "-mod=readonly -buildvcs=false"}
    )


@case(needs="node")
def node_as_documented(t):
    """The JavaScript program of docs/clients.md."""
    run_documented(t, "javascript", "orders.js", lambda _: ["node", "orders.js"], {"NODE_PATH": t.clients.get("node")})


@case(needs="connect")
def connect_as_documented(t):
    """The Kafka Connect worker of docs/connectors.md."""
    topic = t.topic("orders")
    folder = Path(tempfile.mkdtemp(dir=t.folder))
    page = (PAGE.parent / "connectors.md").read_text(encoding="utf-8")
    page = page.replace("localhost:9092", t.bootstrap).replace("localhost:8083", f"localhost:{free_ports(1)}")
    page = page.replace("/var/lib/connect", str(folder)).replace("topics=orders", f"topics={topic}")
    for name, text in re.findall(r"```properties\n# (\S+)\n(.*?)```", page, re.DOTALL):
        (folder / name).write_text(text, encoding="utf-8")
    t.kcat("-P", "-t", topic, input="".join(f'{{"id": {number}}}\n' for number in range(RECORDS)))
    files = folder / "worker.properties", folder / "connector.properties"
    with of_set(t, "connect", "org.apache.kafka.connect.cli.ConnectStandalone", *files) as worker:
        worker.until("the records are in the file", lambda: len(lines_of(folder / "orders.txt")) >= RECORDS)
    assert lines_of(folder / "orders.txt") == [f"{{id={number}}}" for number in range(RECORDS)]
