"""The steps of a seed that tests streaming operators: event time advances, so that windows close and state expires."""

import random
from datetime import datetime, timedelta

from function_steps import add_function_steps
from grammar import Node
from match_queries import match_query
from queries import Relation, Select
from scenario import PHASES, Kind, Scenario, Step
from sorts import SORTS, any_value, literal, quoted
from stream_queries import DELAY, WATERMARK, StreamQueries, minutes, selected
from tool_steps import add_tool_steps
from type_steps import type_steps

STARTS = ("2020-03-28 21:00Z", "2020-10-24 20:00Z")  # a few hours before the clocks change in Berlin
TICK = timedelta(minutes=10)
FIELDS = {"detail.n": "int", "detail.place.city": "text"}


class StreamScenario(Scenario):
    """The tables of every scenario, the sources clicks and orders, and the table rates. No view may skip a record as late."""

    views_per_phase = 8
    is_partitioned = False
    padding = 0  # bytes of each record that no view reads

    def add_steps(self) -> None:
        """Everything after the tables."""
        self.clock = datetime.fromisoformat(self.rng.choice(STARTS))
        self.lateness = self.rng.choice([0, 0, 20])  # the minutes that a record can be behind the watermark
        self.ids = 0
        self.order_times: set[tuple[str | None, datetime]] = set()
        self.lookups: list[str] = []
        self.sources = [self.create_source("clicks"), self.create_source("orders")]
        self.create_rates()
        self.queries: StreamQueries = StreamQueries(self.rng, self.tables, self.sources, is_partitioned=self.is_partitioned)
        for phase in range(PHASES):
            self.add_phase(phase)

    def create_source(self, name: str) -> Relation:
        """A source with nested fields and computed columns. With one partition, its watermark does not depend on timing."""
        columns, text = self.columns()
        text = text.replace(" DEFAULT 2", "").replace(" NOT NULL", "")
        total = "total integer GENERATED ALWAYS AS (k + detail.n) STORED"
        detail = self.rng.choice(["ROW(n int, place ROW(city text))", "STRUCT<n int, place STRUCT<city text>>"])
        time = self.rng.choice(["at timestamptz", "at AS sent + INTERVAL '1 hour'"])
        ours = f"{text}, sent timestamptz, {time}, detail {detail}, {total}, WATERMARK FOR at AS at - {DELAY}"
        theirs = f"{text}, at timestamptz, detail_n int, detail_place_city text, {total.replace('.', '_')}"
        create = f"CREATE SOURCE {name} ({ours}) WITH (topic = '{name}', format = 'json')"
        self.steps += [Step(Kind.TOPIC, "1", name), Step(Kind.WRITE, create, postgres=f"CREATE TABLE {name} ({theirs})")]
        return Relation(name, columns | {"at": "time"} | FIELDS | {"total": "int"}, ["id"], 30, "at")

    def create_rates(self) -> None:
        """A table with versions in event time. PostgreSQL has them in rate_versions, where a NULL rate is a deletion."""
        create = "CREATE TABLE rates (s text PRIMARY KEY, rate int)"
        versions = [
            f"({quoted(self.rng.choice(SORTS['text'].values[1:5]))}, {quoted(any_value(self.rng, 'int'))}, '{since}')"
            for since in (self.clock + TICK * ticks for ticks in range(-6, 36, 2))
        ]
        value = "CASE WHEN rate IS NOT NULL THEN jsonb_build_object('s', s, 'rate', rate) END"
        envelope = f"jsonb_build_object('key', s, 'value', {value}, 'timestamp', extract(epoch FROM since)::bigint * 1000)"
        self.steps += [
            Step(Kind.TOPIC, "1", "rates"),
            Step(Kind.WRITE, create, postgres="CREATE TABLE rate_versions (s text, rate int, since timestamptz)"),
            Step(Kind.RECORDS, f"INSERT INTO rate_versions VALUES {', '.join(versions)} RETURNING {envelope}", "rates"),
        ]

    def record_keys(self) -> list[str | None]:
        """The values of s for one batch of records."""
        return [self.rng.choice([None, *SORTS["text"].values[1:5], "a", "x y"]) for _ in range(3)]

    def add_records(self, source: Relation) -> None:
        """One batch, out of order. One record has the time of the clock."""
        rows = []
        for place, key in enumerate(self.record_keys()):
            at = self.clock - TICK * (self.rng.randint(0, 3 + self.lateness // 10) if place else 0)
            if source.name == "orders":
                key = None if (key, at) in self.order_times else key
                self.order_times.add((key, at))
            self.ids += 1
            row = {name: any_value(self.rng, sort) for name, sort in source.columns.items() if name != "total"}
            row |= {"id": str(self.ids), "s": key, "at": str(at)}
            rows.append(f"({', '.join(quoted(None if value == 'null' else value) for value in row.values())})")
        self.rng.shuffle(rows)
        detail = "jsonb_strip_nulls(jsonb_build_object('n', detail_n, 'place', jsonb_build_object('city', detail_place_city)))"
        value = f"to_jsonb(added) - 'total' || jsonb_build_object('sent', at - INTERVAL '1 hour', 'detail', {detail})"
        value += f" || jsonb_build_object('padding', repeat('.', {self.padding}))"
        insert = f"WITH added AS (INSERT INTO {source.name} VALUES {', '.join(rows)} RETURNING *)"
        envelopes = f"string_agg(jsonb_build_object('value', {value})::text, ' ')"
        self.steps.append(Step(Kind.RECORDS, f"{insert} SELECT {envelopes} FROM added GROUP BY id / 4", source.name))

    def view_query(self) -> tuple[Select, str | None]:
        """A query, and the options of its view. They are None if a plain view or an ad hoc query could have it too."""
        draw = self.rng.random()
        if draw < 0.3:
            lateness = self.lateness + self.rng.choice([0, 0, 30])
            closed = f"{WATERMARK} - {minutes(lateness)}" if self.rng.random() < 0.6 else ""
            options = "" if closed and lateness == 0 else f"allowed_lateness = '{lateness} minutes'"
            return self.rng.choice(self.queries.timed)(closed), options
        if draw < 0.42 and self.lateness == 0:
            ttl = self.rng.choice([20, 60, 120])
            return self.queries.expiring(minutes(ttl)), f"ttl = '{ttl} minutes'"
        if draw < 0.47:
            return self.queries.compared_with_now(), ""
        if draw < 0.85:
            return self.rng.choice(self.queries.forms)(), None
        return self.queries.select(1, needs_from=True), None

    def add_view(self, name: str) -> None:
        """A view, sometimes with an index."""
        query, options = self.view_query()
        is_materialized = options is not None or self.is_partitioned or self.rng.random() < 0.9
        self.steps.append(Step(Kind.VIEW, query.node, name, is_materialized=is_materialized, options=options or ""))
        relation = query.relation(name)
        self.queries.relations.append(relation)
        columns = [column for column, sort in relation.columns.items() if sort in ("int", "big", "text")]
        if self.is_partitioned:  # the rows of a lookup must fit into memory
            columns = [column for column in columns if column == "c0"]
        if is_materialized and columns and self.rng.random() < 0.25:
            indexed = self.rng.sample(columns, min(len(columns), self.rng.randint(1, 2)))
            # The statement for PostgreSQL only tests that the view exists.
            self.steps.append(
                Step(Kind.WRITE, f"CREATE INDEX ON {name} ({', '.join(indexed)})", postgres=f"TABLE {name} LIMIT 0")
            )
            sort = relation.columns[indexed[0]]
            self.lookups.append(f"SELECT * FROM {name} WHERE {indexed[0]} = {literal(sort, SORTS[sort].values[1])}")

    def add_patterns(self, name: str) -> None:
        """A view and a query with MATCH_RECOGNIZE."""
        rng = random.Random(f"{self.clock} {self.sources[0].columns}")
        view = match_query(rng, rng.choice(self.sources), f"{WATERMARK} - {minutes(self.lateness)}")
        options = f"allowed_lateness = '{self.lateness} minutes'" if self.lateness else ""
        self.steps.append(Step(Kind.VIEW, view, name, is_materialized=True, options=options))
        self.steps.append(Step(Kind.QUERY, match_query(rng, rng.choice(self.sources))))

    def add_phase(self, phase: int) -> None:
        """New views, which read the earlier records too; three batches, with a restart among them; then queries."""
        for number in range(self.views_per_phase):
            self.add_view(f"v{phase}_{number}")
        if not self.is_partitioned:
            self.add_patterns(f"m{phase}")
        restart_at = self.rng.randrange(5)
        for number in range(3):
            self.clock += TICK * self.rng.choice([1, 2, 3, 6])
            for source in self.rng.sample(self.sources, 2):
                self.add_records(source)
            if not self.is_partitioned:
                self.add_write(self.rng.choice(self.tables))
                self.add_write(self.rng.choice(self.tables[:2]))
            if number == restart_at:
                self.steps.append(Step(self.rng.choice([Kind.STOP, Kind.KILL])))
            if number > 0:
                self.steps.append(Step(Kind.CHECK))
        self.steps += [Step(Kind.QUERY, lookup) for lookup in self.lookups]
        self.add_queries(phase)

    def add_queries(self, _phase: int) -> None:
        """Ad hoc queries, and one that replays the table rates."""
        self.steps += [Step(Kind.QUERY, self.queries.select(self.rng.randint(0, 1)).node) for _ in range(8)]
        versions = f"SELECT DISTINCT ON (s) s, rate FROM rate_versions WHERE since <= '{self.clock}' ORDER BY s, since DESC"
        replay = Node("query", [f"SELECT * FROM rates AS OF '{self.clock}'"])
        replay.postgres = f"SELECT * FROM ({versions}) AS latest WHERE rate IS NOT NULL"
        self.steps.append(Step(Kind.QUERY, replay))


class SpillScenario(StreamScenario):
    """Most records have long keys, so that the state of a view exceeds the memory limit.

    The rows that one epoch changes must fit into memory. The padding keeps epochs short, because they are limited in bytes.
    """

    settings = (f"weir.sql.memory.max={1 << 20}",)
    views_per_phase = 4
    is_partitioned = True
    padding = 20_000

    def view_query(self) -> tuple[Select, str | None]:
        """No state expires, since one step of the watermark could touch all of it. A large result omits the long keys."""
        query = self.rng.choice(self.queries.forms)()
        if query.rows <= self.sources[0].rows:
            return query, None
        columns = query.relation("").columns
        items = [Node(sort, [f"left({name}, 9)" if sort == "text" else name]) for name, sort in columns.items()]
        return selected(items, ["(", query.node, ") AS wide"], query.rows), None

    def record_keys(self) -> list[str | None]:
        """Also long keys. Few of them repeat, because the index of a spilled table keeps shared prefixes in memory."""
        return super().record_keys() + super().record_keys() + [f"{self.rng.randrange(1000):03}" * 400 for _ in range(18)]

    def add_queries(self, phase: int) -> None:
        """Ad hoc queries do not spill, so there are none."""
        if phase == PHASES - 1:
            self.steps.append(Step(Kind.SPILLED))


def scenario_of(seed: int) -> Scenario:
    """The scenario of a seed."""
    scenario = (SpillScenario if seed % 9 == 0 else StreamScenario if seed % 3 == 0 else Scenario)(seed)
    scenario.settings += (f"weir.sql.threads={4 if seed % 2 else 1}",)
    if seed % 10 == 0:
        scenario.steps += type_steps(scenario.rng)
    if seed % 12 == 1:
        add_function_steps(scenario)
    if seed % 6 == 5:
        add_tool_steps(scenario)
    return scenario
