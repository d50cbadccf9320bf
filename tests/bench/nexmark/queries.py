"""The NEXMark queries, in the dialects of Weir, Flink and DuckDB.

Each query is written once, in Weir's dialect. The other two get it with their spelling of windows and functions.
"""

import re

SIDE_ROWS = 10_000

ROW_TYPES = {
    "person": "id bigint, name text, emailAddress text, creditCard text, city text, state text, dateTime timestamp, extra text",
    "auction": "id bigint, itemName text, description text, initialBid bigint, reserve bigint, dateTime timestamp, "
    "expires timestamp, seller bigint, category bigint, extra text",
    "bid": "auction bigint, bidder bigint, price bigint, channel text, url text, dateTime timestamp, extra text",
}
EVENT_TIME = "CASE event_type WHEN 0 THEN person.dateTime WHEN 1 THEN auction.dateTime ELSE bid.dateTime END"

BANDS = {"low": "price < 10000", "middle": "price >= 10000 AND price < 1000000", "high": "price >= 1000000"}


def per_band(aggregate, name):
    filtered = [f"{aggregate} FILTER (WHERE {condition}) AS {band}_{name}" for band, condition in BANDS.items()]
    return ", ".join([f"{aggregate} AS {name}", *filtered])


DAY = "to_char(dateTime, 'YYYY-MM-DD')"
BID_COUNTS = per_band("count(*)", "bids")
ALL_COUNTS = f"{BID_COUNTS}, {per_band('count(DISTINCT bidder)', 'bidders')}, {per_band('count(DISTINCT auction)', 'auctions')}"
VALID_BIDS = "auction AS a JOIN bid AS b ON a.id = b.auction AND b.dateTime BETWEEN a.dateTime AND a.expires"
AUCTION_COLUMNS = (
    "a.itemName, a.description, a.initialBid, a.reserve, a.dateTime AS opened, a.expires, a.seller, a.category, a.extra"
)
CHANNEL_ID = "(regexp_match(url, '(&|^)channel_id=([^&]*)'))[2]"
WINDOW = "window_start, window_end"

# name: (subject, query)
QUERIES = {
    "q0": ("projection", "SELECT auction, bidder, price, dateTime, extra FROM bid"),
    "q1": ("arithmetic", "SELECT auction, bidder, 0.908 * price AS euros, dateTime, extra FROM bid"),
    "q2": ("filter", "SELECT auction, price FROM bid WHERE mod(auction, 123) = 0"),
    "q3": (
        "filtered join",
        """SELECT p.name, p.city, p.state, a.id FROM auction AS a JOIN person AS p ON a.seller = p.id
           WHERE a.category = 10 AND p.state IN ('OR', 'ID', 'CA')""",
    ),
    "q4": (
        "join, two aggregations",
        f"""SELECT category, avg(best) AS average
            FROM (SELECT a.id, a.category, max(b.price) AS best FROM {VALID_BIDS} GROUP BY a.id, a.category) AS winners
            GROUP BY category""",
    ),
    "q5": (
        "hopping window, maximum",
        f"""WITH totals AS (
              SELECT auction, {WINDOW}, count(*) AS bids
              FROM HOP(bid, dateTime, INTERVAL '2' SECOND, INTERVAL '10' SECOND) GROUP BY auction, {WINDOW})
            SELECT t.auction, t.bids, t.window_start
            FROM totals AS t JOIN (SELECT {WINDOW}, max(bids) AS most FROM totals GROUP BY {WINDOW}) AS m
              ON t.window_start = m.window_start AND t.window_end = m.window_end AND t.bids >= m.most""",
    ),
    "q6": (
        "join, moving average",
        f"""SELECT seller, id,
              avg(best) OVER (PARTITION BY seller ORDER BY expires, id ROWS BETWEEN 9 PRECEDING AND CURRENT ROW) AS average
            FROM (SELECT a.id, a.seller, a.expires, max(b.price) AS best FROM {VALID_BIDS}
                  GROUP BY a.id, a.seller, a.expires) AS winners""",
    ),
    "q7": (
        "tumbling window, interval join",
        f"""SELECT b.auction, b.price, b.bidder, b.dateTime, b.extra
            FROM bid AS b
            JOIN (SELECT max(price) AS best, window_end AS ends FROM TUMBLE(bid, dateTime, INTERVAL '10' SECOND)
                  GROUP BY {WINDOW}) AS m ON b.price = m.best
            WHERE b.dateTime BETWEEN m.ends - INTERVAL '10' SECOND AND m.ends""",
    ),
    "q8": (
        "window join",
        f"""SELECT p.id, p.name, p.window_start
            FROM (SELECT id, name, {WINDOW} FROM TUMBLE(person, dateTime, INTERVAL '10' SECOND) GROUP BY id, name, {WINDOW}) AS p
            JOIN (SELECT seller, {WINDOW} FROM TUMBLE(auction, dateTime, INTERVAL '10' SECOND) GROUP BY seller, {WINDOW}) AS a
              ON p.id = a.seller AND p.window_start = a.window_start AND p.window_end = a.window_end""",
    ),
    "q9": (
        "join, top 1",
        f"""SELECT id, itemName, description, initialBid, reserve, opened, expires, seller, category, extra,
              auction, bidder, price, placed, bid_extra
            FROM (SELECT a.id, {AUCTION_COLUMNS}, b.auction, b.bidder, b.price, b.dateTime AS placed, b.extra AS bid_extra,
                    row_number() OVER (PARTITION BY a.id ORDER BY b.price DESC, b.dateTime) AS place
                  FROM {VALID_BIDS}) AS ranked
            WHERE place <= 1""",
    ),
    "q11": (
        "session window",
        f"SELECT bidder, count(*) AS bids, {WINDOW} FROM SESSION(bid, dateTime, INTERVAL '10' SECOND) GROUP BY bidder, {WINDOW}",
    ),
    "q12": (
        "window by arrival time",
        f"SELECT bidder, count(*) AS bids, {WINDOW} FROM TUMBLE(arrivals, arrived, INTERVAL '10' SECOND) "
        f"GROUP BY bidder, {WINDOW}",
    ),
    "q13": (
        "lookup join",
        """SELECT b.auction, b.bidder, b.price, b.dateTime, s.label
           FROM bid AS b JOIN side_input FOR SYSTEM_TIME AS OF now() AS s ON mod(b.auction, 10000) = s.id""",
    ),
    "q14": (
        "scalar functions",
        """SELECT auction, bidder, 0.908 * price AS euros,
             CASE WHEN extract(hour FROM dateTime) BETWEEN 8 AND 18 THEN 'dayTime'
                  WHEN extract(hour FROM dateTime) <= 6 OR extract(hour FROM dateTime) >= 20 THEN 'nightTime'
                  ELSE 'otherTime' END AS time_of_day,
             dateTime, extra, length(extra) - length(replace(extra, 'c', '')) AS letters
           FROM bid WHERE 0.908 * price > 1000000 AND 0.908 * price < 50000000""",
    ),
    "q15": ("distinct counts", f"SELECT {DAY} AS bid_day, {ALL_COUNTS} FROM bid GROUP BY {DAY}"),
    "q16": (
        "distinct counts by channel",
        f"""SELECT channel, {DAY} AS bid_day, max(to_char(dateTime, 'HH24:MI')) AS last_minute, {ALL_COUNTS}
            FROM bid GROUP BY channel, {DAY}""",
    ),
    "q17": (
        "aggregation",
        f"""SELECT auction, {DAY} AS bid_day, {BID_COUNTS},
              min(price) AS lowest, max(price) AS highest, avg(price) AS average, sum(price) AS total
            FROM bid GROUP BY auction, {DAY}""",
    ),
    "q18": (
        "deduplication",
        """SELECT auction, bidder, price, channel, url, dateTime, extra
           FROM (SELECT *, row_number() OVER (PARTITION BY bidder, auction ORDER BY dateTime DESC) AS place FROM bid) AS ranked
           WHERE place <= 1""",
    ),
    "q19": (
        "top 10",
        """SELECT * FROM (SELECT *, row_number() OVER (PARTITION BY auction ORDER BY price DESC) AS place FROM bid) AS ranked
           WHERE place <= 10""",
    ),
    "q20": (
        "join of wide rows",
        f"""SELECT b.auction, b.bidder, b.price, b.channel, b.url, b.dateTime, b.extra AS bid_extra, {AUCTION_COLUMNS}
            FROM bid AS b JOIN auction AS a ON b.auction = a.id WHERE a.category = 10""",
    ),
    "q21": (
        "regular expression",
        f"""SELECT auction, bidder, price, channel,
              CASE lower(channel) WHEN 'apple' THEN '0' WHEN 'google' THEN '1' WHEN 'facebook' THEN '2' WHEN 'baidu' THEN '3'
                   ELSE {CHANNEL_ID} END AS channel_id
            FROM bid WHERE lower(channel) IN ('apple', 'google', 'facebook', 'baidu') OR {CHANNEL_ID} IS NOT NULL""",
    ),
    "q22": (
        "string splitting",
        """SELECT auction, bidder, price, channel,
             split_part(url, '/', 4) AS dir1, split_part(url, '/', 5) AS dir2, split_part(url, '/', 6) AS dir3 FROM bid""",
    ),
}

# Flink has no OVER window on updated rows (q6), and no lookup connector for a topic (q13).
NOT_ON_FLINK = {"q6", "q13"}
# Rows with equal sort keys may be ranked in any order, and q12 depends on the time of loading. These columns are deterministic.
COMPARED_COLUMNS = {
    "q9": "id, itemName, description, opened, expires, seller, extra, auction, price, placed",
    "q12": "sum(bids)",
    "q18": "auction, bidder, dateTime",
    "q19": "auction, price, place",
}


def entity_views():
    views = []
    for number, (entity, fields) in enumerate(ROW_TYPES.items()):
        names = [field.split()[0] for field in fields.split(", ")]
        columns = ", ".join("event_time AS dateTime" if name == "dateTime" else f"{entity}.{name} AS {name}" for name in names)
        views.append(f"CREATE VIEW {entity} AS SELECT {columns} FROM events WHERE event_type = {number};\n")
    return "".join(views)


def weir_schema(topic):
    rows = ", ".join(f"{entity} ROW({fields})" for entity, fields in ROW_TYPES.items())
    return f"""
CREATE SOURCE events (event_type int, {rows}, event_time timestamp AS {EVENT_TIME},
  WATERMARK FOR event_time AS event_time - INTERVAL '4 seconds') WITH (topic = '{topic}', format = 'json');
CREATE SOURCE side_input (id bigint, label text) WITH (topic = 'nexmark-side', format = 'json');
CREATE SOURCE untimed (event_type int, bid ROW(bidder bigint)) WITH (topic = '{topic}', format = 'json');
CREATE VIEW arrivals AS SELECT (bid).bidder AS bidder, _timestamp AS arrived FROM untimed WHERE event_type = 2;
{entity_views()}"""


def for_flink(text):
    text = re.sub(r"\b(TUMBLE|HOP)\((\w+), (\w+), ([^)]*)\)", r"TABLE(\1(TABLE \2, DESCRIPTOR(\3), \4))", text)
    text = re.sub(r"split_part\(url, '/', (\d)\)", lambda part: f"split_index(url, '/', {int(part[1]) - 1})", text)
    text = re.sub(r"\(regexp_match\((.*?')\)\)\[2\]", r"regexp_extract(\1, 2)", text)
    spellings = {"to_char(": "date_format(", "YYYY-MM-DD": "yyyy-MM-dd", "HH24:MI": "HH:mm", "length(": "char_length("}
    for ours, theirs in {**spellings, " text": " string", " timestamp": " timestamp(3)", "dateTime": "`dateTime`"}.items():
        text = text.replace(ours, theirs)
    return text


def flink_script(name, topic, bootstrap):
    rows = ", ".join(f"{entity} ROW<{fields}>" for entity, fields in ROW_TYPES.items())
    gap = "dateTime, INTERVAL '10' SECOND"
    session = f"SELECT bidder, count(*), SESSION_START({gap}), SESSION_END({gap}) FROM bid GROUP BY bidder, SESSION({gap})"
    return for_flink(f"""
CREATE TABLE events (event_type int, {rows}, event_time AS {EVENT_TIME},
  WATERMARK FOR event_time AS event_time - INTERVAL '4' SECOND)
WITH ('connector' = 'kafka', 'topic' = '{topic}', 'format' = 'json', 'properties.bootstrap.servers' = '{bootstrap}',
  'properties.group.id' = 'flink', 'scan.startup.mode' = 'earliest-offset', 'scan.bounded.mode' = 'latest-offset');
{entity_views()}
CREATE VIEW arrivals AS SELECT bidder, PROCTIME() AS arrived FROM bid;
{session if name == "q11" else QUERIES[name][1]};
""")


def duckdb_schema(files):
    types = {"event_type": "int", **{entity: f"STRUCT({fields})" for entity, fields in ROW_TYPES.items()}}
    return f"""
CREATE TABLE events AS SELECT *, {EVENT_TIME} AS event_time
  FROM read_json({files}, format = 'newline_delimited', columns = {types});
{entity_views()}
CREATE VIEW arrivals AS SELECT bidder, dateTime AS arrived FROM bid;
CREATE VIEW side_input AS SELECT range AS id, range::text AS label FROM range({SIDE_ROWS});
"""


def duckdb_windows(call):
    relation, time, size = call["relation"], call["time"], int(call["size"])
    slide = int(call["slide"] or size)
    start = f"time_bucket(to_seconds({slide}), {time}) - to_seconds(back)"
    ends = f"{start} AS window_start, {start} + to_seconds({size}) AS window_end"
    return f"(SELECT w.*, {ends} FROM {relation} AS w, range(0, {size}, {slide}) AS r(back))"


DUCKDB_SESSIONS = """
SELECT bidder, count(*), min(dateTime), max(dateTime) + INTERVAL '10' SECOND
FROM (SELECT *, count(*) FILTER (WHERE pause > INTERVAL '10' SECOND) OVER (PARTITION BY bidder ORDER BY dateTime) AS number
      FROM (SELECT *, dateTime - lag(dateTime) OVER (PARTITION BY bidder ORDER BY dateTime) AS pause FROM bid))
GROUP BY bidder, number"""


def duckdb_query(name):
    if name == "q11":
        return DUCKDB_SESSIONS
    window = (
        r"(?:TUMBLE|HOP)\((?P<relation>\w+), (?P<time>\w+), "
        r"(?:INTERVAL '(?P<slide>\d+)' SECOND, )?INTERVAL '(?P<size>\d+)' SECOND\)"
    )
    text = re.sub(window, duckdb_windows, QUERIES[name][1]).replace(" FOR SYSTEM_TIME AS OF now()", "")
    text = re.sub(r"\(regexp_match\((.*?')\)\)\[2\]", r"CASE WHEN regexp_matches(\1) THEN regexp_extract(\1, 2) END", text)
    return text.replace("to_char(", "strftime(").replace("YYYY-MM-DD", "%Y-%m-%d").replace("HH24:MI", "%H:%M")
