"""Weir's time windows and nested fields in PostgreSQL's SQL."""

import re

INTERVAL = r"INTERVAL '[^']*'"
WINDOWS = re.compile(rf"(TUMBLE|HOP|CUMULATE)\((\w+), (\w+), ({INTERVAL})(?:, ({INTERVAL}))?(?:, ('[^']*'))?\)")
FIELD = re.compile(r"\bdetail(\.\w+)+")


def windows(call: re.Match[str]) -> str:
    """A copy of each row for each of its windows. No bound may be a local time that a clock change skips or repeats."""
    function, relation, column, step = call[1], call[2], call[3], call[4]
    length, zone = call[5] or step, call[6] or "'UTC'"
    last = f"date_bin({length if function == 'CUMULATE' else step}, {column} AT TIME ZONE {zone}, TIMESTAMP '1970-01-01')"
    if function == "CUMULATE":
        start, end, series = last, "bound", f"{last} + {step}, {last} + {length}"
    else:
        start, end, series = "bound", f"(bound + {length})", f"{last} - {length} + {step}, {last}"
    return (
        f"(SELECT {relation}.*, {start} AT TIME ZONE {zone} AS window_start, {end} AT TIME ZONE {zone} AS window_end"
        f" FROM {relation}, generate_series({series}, {step}) AS bound WHERE {column} < {end} AT TIME ZONE {zone})"
    )


def sessions(rows: str, key: str, gap: str) -> str:
    """The rows of a query, each with the bounds of its session. `key` is a list of columns."""
    begins = f"(at - lag(at) OVER (PARTITION BY {key} ORDER BY at) <= {gap}) IS NOT TRUE"
    numbered = (
        f"SELECT *, count(*) FILTER (WHERE begins) OVER (PARTITION BY {key} ORDER BY at) AS session"
        f" FROM (SELECT *, {begins} AS begins FROM ({rows}) AS given) AS marked"
    )
    return (
        f"(SELECT *, min(at) OVER w AS window_start, max(at) OVER w + {gap} AS window_end,"
        f" session = max(session) OVER (PARTITION BY {key}) AS is_latest"
        f" FROM ({numbered}) AS numbered WINDOW w AS (PARTITION BY {key}, session))"
    )


def for_postgres(sql: str) -> str:
    """Replaces TUMBLE, HOP and CUMULATE. A field of the ROW `detail` is a column in PostgreSQL."""
    return FIELD.sub(lambda path: path[0].replace(".", "_"), WINDOWS.sub(windows, sql))
