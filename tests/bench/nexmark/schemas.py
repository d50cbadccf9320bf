"""The two ways in which Weir reads the NEXMark events.

nested: the source declares every field and the event time, as Flink's does, and views discard state as early as Flink does.
jsonb:  the source has one jsonb column for each entity, and views have default options. It declares no event time, so windows
        and sessions are written in standard SQL, and their state is kept.
"""

from collections.abc import Callable
from dataclasses import dataclass

import queries
from engine import NO_LATENESS


def jsonb_view(entity: str, event_type: int) -> str:
    fields = [field.split() for field in queries.ROW_TYPES[entity].split(", ")]
    columns = [f"({entity}->>'{name}'){'' if kind == 'text' else '::' + kind} AS {name}" for name, kind in fields]
    return f"CREATE VIEW {entity} AS SELECT {', '.join(columns)} FROM events WHERE event_type = {event_type};\n"


def jsonb_schema(topic: str) -> str:
    columns = ", ".join(f"{entity} jsonb" for entity in queries.ROW_TYPES)
    return f"""
CREATE SOURCE events (event_type int, {columns}) WITH (topic = '{topic}', format = 'json');
CREATE SOURCE side_input (id bigint, label text) WITH (topic = 'nexmark-side', format = 'json');
CREATE VIEW arrivals AS SELECT (bid->>'bidder')::bigint AS bidder, _timestamp AS arrived FROM events WHERE event_type = 2;
{"".join(jsonb_view(entity, number) for number, entity in enumerate(queries.ROW_TYPES))}"""


def window_start(seconds: int) -> str:
    return f"date_bin('{seconds} seconds', dateTime, TIMESTAMP '1970-01-01')"


TEN_SECONDS = "INTERVAL '10' SECOND"
BY_BIDDER = "OVER (PARTITION BY bidder ORDER BY dateTime)"
JSONB_QUERIES = {
    "q5": f"""WITH totals AS (
                SELECT auction, {window_start(2)} - hops * INTERVAL '2' SECOND AS starts, count(*) AS bids
                FROM bid, generate_series(0, 4) AS earlier(hops) GROUP BY 1, 2)
              SELECT t.auction, t.bids, t.starts
              FROM totals AS t JOIN (SELECT starts, max(bids) AS most FROM totals GROUP BY starts) AS m
                ON t.starts = m.starts AND t.bids >= m.most""",
    "q7": f"""SELECT b.auction, b.price, b.bidder, b.dateTime, b.extra
              FROM bid AS b
              JOIN (SELECT {window_start(10)} + {TEN_SECONDS} AS ends, max(price) AS best FROM bid GROUP BY 1) AS m
                ON b.price = m.best
              WHERE b.dateTime BETWEEN m.ends - {TEN_SECONDS} AND m.ends""",
    "q8": f"""SELECT p.id, p.name, p.starts
              FROM (SELECT id, name, {window_start(10)} AS starts FROM person GROUP BY 1, 2, 3) AS p
              JOIN (SELECT seller, {window_start(10)} AS starts FROM auction GROUP BY 1, 2) AS a
                ON p.id = a.seller AND p.starts = a.starts""",
    "q11": f"""SELECT bidder, count(*) AS bids, min(dateTime) AS starts, max(dateTime) + {TEN_SECONDS} AS ends
               FROM (SELECT bidder, dateTime, sum(is_first) {BY_BIDDER} AS number
                     FROM (SELECT bidder, dateTime,
                             CASE WHEN dateTime - lag(dateTime) {BY_BIDDER} <= {TEN_SECONDS} THEN 0 ELSE 1 END AS is_first
                           FROM bid) AS pauses) AS sessions
               GROUP BY bidder, number""",
    "q13": queries.QUERIES["q13"][1].replace(" FOR SYSTEM_TIME AS OF now()", ""),
}


@dataclass(frozen=True)
class Schema:
    sql: Callable[[str], str]  # of a topic
    view_options: str
    own_queries: dict[str, str]

    def query(self, name: str) -> str:
        return self.own_queries.get(name, queries.QUERIES[name][1])


SCHEMAS = {"nested": Schema(queries.weir_schema, NO_LATENESS, {}), "jsonb": Schema(jsonb_schema, "", JSONB_QUERIES)}
