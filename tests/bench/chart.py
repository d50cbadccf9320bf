#!/usr/bin/env python3
"""Draws the chart of docs/performance.md from the results in build/bench.

  tests/bench/chart.py [FILE]    by default docs/pictures/performance.svg

Run tests/bench/run, tests/bench/replicas.py and tests/bench/nexmark/run first.
"""

import json
import sys
from html import escape
from pathlib import Path
from typing import Any

ROOT = Path(__file__).resolve().parents[2]
TITLE = "Weir's CPU time for the same work, with default options (shorter is better)"
MARGIN, LABEL_WIDTH, BAR_WIDTH, ROW_HEIGHT, WIDTH = 16, 290, 400, 24, 770

Groups = dict[str, dict[str, float]]  # heading: {label: Weir's share of the other system's CPU time}


def load(name: str) -> dict[str, Any]:
    return json.loads((ROOT / "build/bench" / name).read_text())


def read_ratios() -> Groups:
    cases = {case["name"]: case["sides"] for case in load("results-flush-default.json")["cases"]}
    single = {name: sides["weir"]["figure"] / sides["kafka"]["figure"] for name, sides in cases.items()}
    replicated = {title: sides["weir"] / sides["kafka"] for title, sides in load("replicas.json").items()}
    nexmark = load("nexmark.json")["ratios"]
    return {
        "One node, Java client. Apache Kafka = 100%; only Weir waits for fsync": {
            "produce, 128 KiB batches": single["produce_large"],
            "produce, 16 KiB batches": single["produce_small"],
            "produce, 100-byte records, linger 0": single["produce_scattered"],
            "consume": single["consume_java"],
        },
        "Three replicas. Apache Kafka = 100%; only Weir waits for fsync": {
            "produce, Java client": replicated["produce with the Java client, CPU s per GiB"],
            "produce, librdkafka": replicated["produce with librdkafka, CPU s per GiB"],
        },
        "NEXMark over jsonb columns. Apache Flink = 100%": {
            "geometric mean": 1 / nexmark["geometric mean"]["jsonb"],
            "least favorable query": 1 / nexmark["minimum"]["jsonb"],
        },
    }


def text(x: float, y: int, content: str, weight: str = "normal") -> str:
    return f'<text x="{x:.0f}" y="{y}" font-weight="{weight}">{escape(content)}</text>'


def bar(y: int, width: float, color: str) -> str:
    return f'<rect x="{LABEL_WIDTH}" y="{y - 14}" width="{width:.0f}" height="18" fill="{color}"/>'


def draw(groups: Groups) -> str:
    unit = BAR_WIDTH / max(1, *(ratio for rows in groups.values() for ratio in rows.values()))
    y = 2 * MARGIN
    parts = [f"<title>{escape(TITLE)}</title>", '<rect width="100%" height="100%" fill="#fff"/>']
    parts.append(f'<g font-size="16">{text(MARGIN, y, TITLE, "bold")}</g>')
    for heading, rows in groups.items():
        y += ROW_HEIGHT * 3 // 2
        parts.append(text(MARGIN, y, heading, "bold"))
        for label, ratio in rows.items():
            y += ROW_HEIGHT
            parts += [text(MARGIN, y, label), bar(y, unit, "#e1e5ea"), bar(y, unit * ratio, "#1f6feb")]
            parts.append(text(LABEL_WIDTH + unit * ratio + 6, y, f"{ratio:.0%}"))
    size = f'width="{WIDTH}" viewBox="0 0 {WIDTH} {y + ROW_HEIGHT}"'
    head = f'<svg xmlns="http://www.w3.org/2000/svg" {size} role="img" font-family="sans-serif" font-size="13" fill="#1f2328">'
    return "\n".join([head, *parts, "</svg>\n"])


def main() -> None:
    if len(sys.argv) > 2 or any(word.startswith("-") for word in sys.argv[1:]):
        sys.exit(__doc__)
    try:
        groups = read_ratios()
    except (FileNotFoundError, KeyError) as error:
        sys.exit(f"a result is missing: {error}\n\n{__doc__}")
    Path(sys.argv[1] if sys.argv[1:] else ROOT / "docs/pictures/performance.svg").write_text(draw(groups))


if __name__ == "__main__":
    main()
