"""The results of a NEXMark run, as a Markdown table and as JSON."""

import json
import statistics
from pathlib import Path

import queries

Measurement = dict[str, float]
Row = dict[str, Measurement]  # by the name of Weir's schema, or "flink"
RATE = "events_per_cpu_second"


def flink_results(file: Path) -> dict[str, Measurement]:
    return {name: row["flink"] for name, row in json.loads(file.read_text())["queries"].items() if "flink" in row}


def print_cells(cells: list[str]) -> None:
    print(f"| {' | '.join(cells)} |", flush=True)


class Report:
    def __init__(self, schemas: list[str], events: int) -> None:
        self.schemas = schemas
        self.engines = [*schemas, "flink"]
        self.events = events
        self.rows: dict[str, Row] = {}

    def print_header(self) -> None:
        names = [*self.schemas, "Flink"]
        figures = [*names, *(f"{name}, ratio" for name in self.schemas), *(f"{name}, MiB" for name in names)]
        print_cells(["query", "subject", *figures])
        print("|--|--|" + "--:|" * len(figures))

    def add(self, query: str, row: Row) -> None:
        self.rows[query] = row
        rates = [f"{row[name][RATE] / 1000:,.0f}" if name in row else "" for name in self.engines]
        ratios = [f"{row[name][RATE] / row['flink'][RATE]:.1f}" if "flink" in row else "" for name in self.schemas]
        memory = [f"{row[name]['peak_mib']:.0f}" if name in row else "" for name in self.engines]
        print_cells([query, queries.QUERIES[query][0], *rates, *ratios, *memory])

    def summary(self) -> dict[str, dict[str, float]]:
        """Statistics of each schema's ratios to Flink."""
        compared = [row for row in self.rows.values() if "flink" in row]
        if not compared:
            return {}
        ratios = {name: [row[name][RATE] / row["flink"][RATE] for row in compared] for name in self.schemas}
        return {
            "geometric mean": {name: statistics.geometric_mean(values) for name, values in ratios.items()},
            "minimum": {name: min(values) for name, values in ratios.items()},
        }

    def print_summary(self) -> None:
        blanks = [""] * len(self.engines)
        for statistic, ratios in self.summary().items():
            print_cells([statistic, "", *blanks, *(f"{ratio:.1f}" for ratio in ratios.values()), *blanks])
        print(f"\n{', '.join(self.schemas)}, Flink: thousands of events per CPU second.")

    def save(self, file: Path) -> None:
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_text(json.dumps({"events": self.events, "queries": self.rows, "ratios": self.summary()}, indent=2) + "\n")
