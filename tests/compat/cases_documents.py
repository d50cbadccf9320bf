"""The example programs in docs/clients.md run unchanged, apart from the address and the topic."""

import os
import re
import shutil
import tempfile
from pathlib import Path

from harness import HERE, ROOT, case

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


@case(limit=60, needs="python")
def librdkafka_as_documented(t):
    """The Python program of docs/clients.md."""
    run_documented(t, "python", "orders.py", lambda _: [t.clients.get("python"), "orders.py"])


@case(limit=60, needs="java-4.3.1")
def java431_as_documented(t):
    """The Java program of docs/clients.md."""
    run_documented(t, "java", "Orders.java", lambda _: [*t.clients.get("java-4.3.1")[:-1], "Orders.java"])


@case(limit=120, needs="go")
def go_as_documented(t):
    """The Go program of docs/clients.md, with the versions of the other Go cases."""
    module = "go119" if t.clients.get("go").endswith("-go119") else "go"

    def command(folder):
        for end in ("mod", "sum"):
            shutil.copy(Path(HERE) / "clients" / "go" / f"{module}.{end}", folder / f"go.{end}")
        return ["go", "run", "."]

    run_documented(
        t, "go", "main.go", command, {"GOTOOLCHAIN": "local", "CGO_ENABLED": "0", "GOFLAGS": "-mod=readonly -buildvcs=false"}
    )


@case(limit=60, needs="node")
def node_as_documented(t):
    """The JavaScript program of docs/clients.md."""
    run_documented(t, "javascript", "orders.js", lambda _: ["node", "orders.js"], {"NODE_PATH": t.clients.get("node")})
