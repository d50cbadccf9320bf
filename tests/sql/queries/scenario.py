"""The steps of one seed: a schema, then views, writes, restarts and queries interleaved. No server is involved."""

import random
from dataclasses import dataclass
from enum import Enum, auto

from grammar import Node
from queries import Queries, Relation, Scope, optional, ordinals
from sorts import SORTS, any_sort, any_value, literal, quoted
from translation import for_postgres

PHASES = 4


class Kind(Enum):
    """What a step does."""

    TOPIC = auto()  # creates the topic `name` with `sql` partitions
    WRITE = auto()  # DDL or DML that must succeed on both sides
    CONDITIONAL = auto()  # the same, unless both report that it meets a key twice
    RECORDS = auto()  # PostgreSQL inserts rows; the envelopes that it returns are produced to the topic `name`
    VIEW = auto()  # creates the view `name` for the query
    STOP = auto()  # a clean restart
    KILL = auto()  # a restart after SIGKILL
    CHECK = auto()  # every view must reach PostgreSQL's rows
    SPILLED = auto()  # some view must have state on disk
    QUERY = auto()  # the same rows, in any order
    SORTED = auto()  # the same rows in the same order
    PROBE = auto()  # the same text of each value, or the same SQLSTATE
    MUTATED = auto()  # its result may depend on the plan: Weir must only survive it


@dataclass
class Step:
    """`sql` is for Weir, and for PostgreSQL too unless `postgres` is given."""

    kind: Kind
    sql: Node | str = ""
    name: str = ""
    postgres: str = ""
    is_materialized: bool = True
    options: str = ""  # of a view

    def text(self) -> str:
        """The statement, or the query of a view."""
        return self.sql if isinstance(self.sql, str) else self.sql.text()

    def postgres_text(self) -> str:
        """The same for PostgreSQL."""
        return self.postgres or (self.sql if isinstance(self.sql, str) else for_postgres(self.sql.postgres_text()))

    def statement(self) -> str:
        """The statement that is sent to Weir."""
        if self.kind != Kind.VIEW:
            return self.text()
        options = f" WITH ({self.options})" if self.options else ""
        return f"CREATE {'MATERIALIZED ' if self.is_materialized else ''}VIEW {self.name}{options} AS {self.text()}"


class Scenario:
    """Two tables with a primary key, one without, and a source; each has its own topic."""

    settings: tuple[str, ...] = ()  # of the node

    def __init__(self, seed: int) -> None:
        """The same seed gives the same `steps`."""
        self.rng = random.Random(seed)
        self.steps: list[Step] = []
        self.tables = [self.create_table("t0", ["id"]), self.create_table("t1", ["id", "s"]), self.create_table("t2", [])]
        self.add_steps()

    def add_steps(self) -> None:
        """Everything after the tables."""
        self.source = self.create_source("events")
        self.queries = Queries(self.rng, [*self.tables, self.source])
        for phase in range(PHASES):
            self.add_phase(phase)
        self.alter_tables()

    def alter_tables(self) -> None:
        """New columns, whose names other relations may have; then writes with RETURNING. The views must not change."""
        for table in self.tables:
            sort = any_sort(self.rng)
            column = f"a_{sort} {self.rng.choice(SORTS[sort].spellings)} DEFAULT {quoted(any_value(self.rng, sort))}"
            self.steps.append(Step(Kind.WRITE, f"ALTER TABLE {table.name} ADD IF NOT EXISTS {column}"))
            table.columns[f"a_{sort}"] = sort
            if table.key:
                self.steps.append(Step(Kind.WRITE, f"CREATE INDEX ON {table.name} (k)"))
            for _ in range(3):
                self.add_write(table)
                write, returning = self.steps.pop(), " RETURNING id + 1, *"
                self.steps.append(Step(Kind.WRITE, write.text() + returning, postgres=write.postgres_text() + returning))
            if table.key:
                self.steps.append(Step(Kind.WRITE, f"UPDATE {table.name} SET k = DEFAULT, a_{sort} = DEFAULT WHERE id % 2 = 0"))
            self.steps.append(Step(Kind.QUERY, Node("query", [f"SELECT * FROM {table.name}"])))
        self.steps.append(Step(Kind.CHECK))

    def columns(self) -> tuple[dict[str, str], str]:
        """Random columns, and their definitions. A name implies a type, so that NATURAL JOIN is valid."""
        columns = {"id": "int", "k": "int", "s": "text"}
        columns |= {f"a_{sort}": sort for sort in [any_sort(self.rng) for _ in range(self.rng.randint(2, 6))]}
        spelled = {name: self.rng.choice(SORTS[sort].spellings) for name, sort in columns.items()}
        spelled["k"] += self.rng.choice(["", " DEFAULT 2"])
        spelled["id"] += self.rng.choice(["", " NOT NULL"])
        return columns, ", ".join(f"{name} {definition}" for name, definition in spelled.items())

    def create_table(self, name: str, key: list[str]) -> Relation:
        """Adds the step that creates it."""
        columns, text = self.columns()
        create = f"CREATE TABLE {name} ({text}{', PRIMARY KEY (' + ', '.join(key) + ')' if key else ''})"
        self.steps.append(Step(Kind.WRITE, f"{create} WITH (partitions = {self.rng.randint(1, 3)})", postgres=create))
        return Relation(name, columns, key)

    def create_source(self, name: str) -> Relation:
        """Adds the steps that create it. No record is late: event times are within one day."""
        columns, text = self.columns()
        text = text.replace(" DEFAULT 2", "").replace(" NOT NULL", "") + ", at timestamptz"
        create = f"CREATE SOURCE {name} ({text}, WATERMARK FOR at AS at - INTERVAL '1 minute')"
        self.steps.append(Step(Kind.TOPIC, str(self.rng.randint(1, 3)), name))
        options = f" WITH (topic = '{name}', format = 'json')"
        self.steps.append(Step(Kind.WRITE, create + options, postgres=f"CREATE TABLE {name} ({text})"))
        return Relation(name, columns | {"at": "time"}, event_time="at")

    def rows(self, table: Relation, count: int) -> str:
        """VALUES with different ids."""
        rows = []
        for number in self.rng.sample(range(8), count):
            row = {name: any_value(self.rng, sort) for name, sort in table.columns.items()} | {"id": str(number)}
            if "s" in table.key:
                row["s"] = self.rng.choice(["a", "x y"])
            if table.event_time:  # in a record, a JSON null is NULL
                row = {name: None if value == "null" else value for name, value in row.items()}
            texts = {name: quoted(value) for name, value in row.items()}
            if self.rng.random() < 0.1 and not table.event_time:
                texts["k"] = "DEFAULT"
            rows.append(f"({', '.join(texts.values())})")
        return "VALUES " + ", ".join(rows)

    def conditional_insert(self, table: Relation, changeable: list[str]) -> str:
        """An INSERT with ON CONFLICT, whose rows may repeat a key."""
        rows = self.rows(table, self.rng.randint(1, 5))
        if self.rng.random() < 0.3:
            rows += self.rows(table, 1).replace("VALUES ", ", ", 1)
        target = self.rng.choice([f"({', '.join(reversed(table.key))})", f"ON CONSTRAINT {table.name}_pkey"])
        action = self.rng.choice(["DO NOTHING", f"{target} DO NOTHING"])
        if self.rng.random() < 0.7:
            columns = {f"{side}.{name}": sort for side in (table.name, "excluded") for name, sort in table.columns.items()}
            name = self.rng.choice(changeable)
            value = self.rng.choice([column for column, sort in columns.items() if sort == table.columns[name]] + ["DEFAULT"])
            where = self.rng.choice(["", f" WHERE {table.name}.k < excluded.k", f" WHERE {table.name}.k IS DISTINCT FROM 2"])
            counter = "" if name == "k" else f", k = ({table.name}.k % 100 + excluded.k % 100) % 7"
            action = f"{target} DO UPDATE SET {name} = {value}{counter}{where}"
        return f"INSERT INTO {table.name} {rows} ON CONFLICT {action} RETURNING id, k, s"

    def add_write(self, table: Relation) -> None:
        """One statement that changes rows."""
        scope = Scope({f"{table.name}.{name}": sort for name, sort in table.columns.items()}, rows=table.rows)
        changeable = [name for name in table.columns if name not in table.key]
        if table.event_time:
            insert = f"INSERT INTO {table.name} {self.rows(table, 2)} RETURNING jsonb_build_object('value', {table.name})"
            self.steps.append(Step(Kind.RECORDS, insert, table.name))
        elif not table.key and self.rng.random() < 0.2:
            insert = f"INSERT INTO {table.name} (s, id) SELECT s, id FROM t0 WHERE id < {self.rng.randint(1, 4)}"
            self.steps.append(Step(Kind.WRITE, insert))
        elif table.key and self.rng.random() < 0.3:
            self.steps.append(Step(Kind.CONDITIONAL, self.conditional_insert(table, changeable)))
        elif not table.key or self.rng.random() < 0.55:
            insert = f"INSERT INTO {table.name} {self.rows(table, self.rng.randint(1, 5 if table.key else 3))}"
            replace = ", ".join(f"{name} = excluded.{name}" for name in changeable)
            upsert = f"{insert} ON CONFLICT ({', '.join(table.key)}) DO UPDATE SET {replace}"
            self.steps.append(Step(Kind.WRITE, insert, postgres=upsert if table.key else ""))
        elif self.rng.random() < 0.6:
            name = self.rng.choice(changeable)
            value = self.queries.value(table.columns[name], scope, 1).text()
            self.steps.append(Step(Kind.WRITE, f"UPDATE {table.name} SET {name} = {value}{self.queries.where(scope, 1).text()}"))
        else:
            other = literal("int", any_value(self.rng, "int"))
            where = self.rng.choice([f"id % 3 = {other}", f"k < {other}", self.queries.value("bool", scope, 1).text()])
            self.steps.append(Step(Kind.WRITE, f"DELETE FROM {table.name} WHERE {where}"))

    def add_phase(self, phase: int) -> None:
        """New views, which may read older ones; writes, with a restart among them; then the comparisons."""
        for number in range(6):
            query = self.queries.keyed() if number == 0 else self.queries.select(2, needs_from=True)
            name = f"v{phase}_{number}"
            self.steps.append(Step(Kind.VIEW, query.node, name, is_materialized=self.rng.random() < 0.85))
            self.queries.relations.append(query.relation(name))
        restart_at = self.rng.randrange(16)
        for number in range(10):
            self.add_write(self.rng.choice([*self.tables, *self.tables[:2], self.source]))
            if number == restart_at:
                self.steps.append(Step(self.rng.choice([Kind.STOP, Kind.KILL])))
            elif number == 4:
                self.steps.append(Step(Kind.CHECK))
        self.steps.append(Step(Kind.CHECK))
        for _ in range(12):
            query = self.queries.select(2)
            if self.rng.random() < 0.7:
                self.steps.append(Step(Kind.QUERY, query.node))
                continue
            order = ordinals(len(query.sorts)) + self.rng.choice(["", " DESC", " ASC NULLS FIRST", " DESC NULLS LAST"])
            limit = optional(self.rng.choice(["", " LIMIT 3", " LIMIT 2 OFFSET 1"]))
            parts: list[str | Node] = ["SELECT * FROM (", query.node, f") AS q ORDER BY {order}", limit]
            self.steps.append(Step(Kind.SORTED, Node("query", parts)))
        self.steps += [Step(Kind.PROBE, self.queries.probe()) for _ in range(100)]
        self.steps += [Step(Kind.PROBE, self.queries.mistake()) for _ in range(6)]
        self.steps += [Step(Kind.MUTATED, self.queries.mutated()) for _ in range(20)]
