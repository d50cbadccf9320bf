"""Generates random DML and migrations for a PostgreSQL schema. Performs no I/O, so a seed always gives the same statements."""

import itertools
import random
from dataclasses import dataclass, field

# An expression for a value of each type, from the bigint {0}. A narrower type cannot hold most of the values.
VALUES = {
    "integer": "{0} % 100000",
    "bigint": "{0} + 5000000000",
    "numeric(12,2)": "{0} % 100000 / 7.0",
    "numeric(20,6)": "{0} / 7.0",
    "double precision": "{0}::float8 / 7",
    "boolean": "{0} % 2 = 0",
    "date": "date '2020-01-01' + ({0} % 999)::int",
    "timestamptz": "to_timestamp({0} / 7.0)",
    "jsonb": "jsonb_build_object('n', {0})",
    "bigint[]": "ARRAY[{0}, NULL]",
    # Some are large enough to be stored out of line.
    "text": "(SELECT string_agg(md5(({0} + i)::text), ' ') FROM generate_series(0, ({0} % 9 = 0)::int * 150) i)",
}
WIDER = {"integer": "bigint", "numeric(12,2)": "numeric(20,6)", "date": "timestamptz"}
KEYS = ("id", "alt", "id, alt", None)
NEXT_ID = "nextval('ids')"
SECRET = "personal data"


@dataclass
class Table:
    """Besides `columns`, it has id and alt, which are unique if it has a key, and part, which selects the partition."""

    name: str
    key: str | None = "id"
    partitions: dict[int, str] = field(default_factory=dict)
    has_secret: bool = False
    listed: list[str] | None = None  # the only ones of `columns` that the source captures
    columns: dict[str, str] = field(default_factory=lambda: {"a": "integer", "b": "text", "c": "numeric(12,2)"})

    def captured(self):
        """The names and types of the columns that must arrive."""
        columns = {name: kind for name, kind in self.columns.items() if self.listed is None or name in self.listed}
        return {"id": "bigint", "alt": "bigint", "part": "integer"} | columns

    def identity(self):
        if self.key is None:
            return "REPLICA IDENTITY FULL"
        return f"ADD PRIMARY KEY ({self.key}{', part' if self.partitions else ''}), REPLICA IDENTITY DEFAULT"


class Generator:
    """The methods that take a table return the SQL of one transaction, and update the table's description."""

    def __init__(self, seed):
        self.random = random.Random(seed)
        self.numbers = itertools.count(2)
        self.steady = Table("steady")  # has no migrations
        self.partitioned = Table("partitioned", partitions={0: "p0", 1: "p1"})
        self.with_list = Table("listed", has_secret=True, listed=["a", "b"])
        self.migrating = [
            Table("plain"),
            Table("keyless", key=None),
            self.with_list,
            Table("masked", has_secret=True),
            self.partitioned,
        ]
        self.tables = [self.steady, *self.migrating]
        self.due = []

    def schema(self):
        statements = ["CREATE SEQUENCE ids"]
        for table in self.tables:
            columns = [f"{name} {kind}" for name, kind in table.columns.items()]
            columns += [f"secret text DEFAULT '{SECRET}'"] * table.has_secret
            statements += self.create(table, f"id int NOT NULL, alt int NOT NULL, part int NOT NULL, {', '.join(columns)}")
            statements.append(self.insert(table, 30))
        return "; ".join(statements)

    def create(self, table, columns):
        return [
            f"CREATE TABLE {table.name} ({columns}){' PARTITION BY LIST (part)' if table.partitions else ''}",
            *(f"CREATE TABLE {name} PARTITION OF {table.name} FOR VALUES IN ({part})" for part, name in table.partitions.items()),
            f"ALTER TABLE {table.name} {table.identity()}",
        ]

    def value(self, kind, row="alt"):
        number = f"({row}::bigint * 7919 + {self.random.randrange(10**6)})"
        return f"CASE WHEN {number} % 11 <> 0 THEN ({VALUES[kind].format(number)})::{kind} END"

    def some_rows(self):
        divisor = self.random.randint(2, 7)
        return f"alt % {divisor} = {self.random.randrange(divisor)}"

    def some_part(self, table):
        return self.random.choice(list(table.partitions) or [0, 1])

    def insert(self, table, count, part=None):
        """With `part`, it writes that partition directly."""
        into, part = (table.name, self.some_part(table)) if part is None else (table.partitions[part], part)
        values = [NEXT_ID, NEXT_ID, str(part), *(self.value(kind, "n") for kind in table.columns.values())]
        names = ", ".join(["id", "alt", "part", *table.columns])
        return f"INSERT INTO {into} ({names}) SELECT {', '.join(values)} FROM generate_series(1, {count}) n"

    def change(self, table):
        name, rows = table.name, self.some_rows()
        column, kind = self.random.choice(list(table.columns.items()))
        weights = {
            self.insert(table, self.random.randint(1, 12)): 8,
            f"UPDATE {name} SET {column} = {self.value(kind)} WHERE {rows}": 8,
            f"UPDATE {name} SET id = {NEXT_ID} WHERE {rows}": 3,
            f"UPDATE {name} SET part = {self.some_part(table)} WHERE {rows}": 3,
            f"DELETE FROM {name} WHERE {rows}": 3,
            f"SAVEPOINT s; DELETE FROM {name}; ROLLBACK TO s": 1,
            f"TRUNCATE {name}; {self.insert(table, 10)}": 1,
        }
        if table.key is None:
            weights[f"INSERT INTO {name} SELECT * FROM {name} WHERE {rows}"] = 6
            weights[f"DELETE FROM {name} WHERE ctid IN (SELECT min(ctid) FROM {name} WHERE {rows} GROUP BY id)"] = 4
        return self.random.choices(list(weights), list(weights.values()))[0]

    def changes(self):
        return "; ".join(self.change(self.random.choice(self.tables)) for _ in range(self.random.randint(2, 6)))

    def migration(self):
        """Returns a table and its migration. Every kind occurs once before any is repeated."""
        if not self.due:
            self.due = [self.add_column, self.drop_column, self.rename_column, self.widen_column, self.retype_column]
            self.due += [self.change_key, self.attach_partition, self.change_partitions, self.swap, self.maintain]
            self.random.shuffle(self.due)
        migrate = self.due.pop()
        is_for_partitions = migrate in (self.attach_partition, self.change_partitions)
        table = self.partitioned if is_for_partitions else self.random.choice(self.migrating)
        steps = self.random.choice([[migrate], [self.change, migrate, self.change]])
        return table, "; ".join(step(table) for step in steps)

    def unused_name(self, table):
        """Prefers the name of an earlier column."""
        return next((name for name in "abcdef" if name not in table.columns), f"c{next(self.numbers)}")

    def add_column(self, table):
        name, kind = self.unused_name(table), self.random.choice(list(VALUES))
        table.columns[name] = kind
        default = self.random.choice(["NULL", "'new'" if kind == "text" else self.value(kind, "1")])
        return f"ALTER TABLE {table.name} ADD {name} {kind} DEFAULT {default}"

    def drop_column(self, table):
        name = self.random.choice(list(table.columns))
        del table.columns[name]
        drop = f"ALTER TABLE {table.name} DROP {name}"
        return drop if table.columns and self.random.randrange(3) else f"{drop}; {self.add_column(table)}"

    def rename_column(self, table):
        """Sometimes two columns exchange their names."""
        first, second = self.random.choices(list(table.columns), k=2)
        unused = self.unused_name(table)
        is_exchange = first != second and self.random.randrange(2)
        renames = [(first, unused), (second, first), (unused, second)] if is_exchange else [(first, unused)]
        for old, new in renames:
            table.columns[new] = table.columns.pop(old)
        return "; ".join(f"ALTER TABLE {table.name} RENAME {old} TO {new}" for old, new in renames)

    def widen_column(self, table):
        name = self.random.choice([*table.columns, "id"])
        if name == "id":
            return f"ALTER TABLE {table.name} ALTER id TYPE bigint; UPDATE {table.name} SET id = id + 5000000000 WHERE id < 50"
        table.columns[name] = WIDER.get(table.columns[name], "text")
        return f"ALTER TABLE {table.name} ALTER {name} TYPE {table.columns[name]}"

    def retype_column(self, table):
        """Rewrites the values, sometimes with the same type."""
        name = self.random.choice(list(table.columns))
        kind = table.columns[name] = self.random.choice([*VALUES, *[table.columns[name]] * 3])
        value = f"'{next(self.numbers)}-' || alt" if kind == "text" else self.value(kind)
        return f"ALTER TABLE {table.name} ALTER {name} DROP DEFAULT, ALTER {name} TYPE {kind} USING {value}"

    def change_key(self, table):
        name = table.name
        drop = f"SELECT 'ALTER TABLE {name} DROP CONSTRAINT ' || conname FROM pg_constraint"
        prepare = f"DO $$BEGIN EXECUTE ({drop} WHERE conrelid = '{name}'::regclass AND contype = 'p'); END$$"
        if table.key is None:
            prepare = f"UPDATE {name} SET id = {NEXT_ID}, alt = {NEXT_ID}"
        table.key = self.random.choice([key for key in KEYS if key != table.key and (key or not table.partitions)])
        return f"{prepare}; ALTER TABLE {name} {table.identity()}"

    def attach_partition(self, table):
        part = next(self.numbers)
        name = table.partitions[part] = f"p{part}"
        attach = f"ALTER TABLE {table.name} ATTACH PARTITION {name} FOR VALUES IN ({part})"
        return f"CREATE TABLE {name} (LIKE {table.name}); {self.insert(table, 15, part)}; {attach}"

    def change_partitions(self, table):
        if len(table.partitions) == 1 or self.random.randrange(3) == 0:
            part = next(self.numbers)
            table.partitions[part] = f"p{part}"
            return f"CREATE TABLE p{part} PARTITION OF {table.name} FOR VALUES IN ({part})"
        part = self.some_part(table)
        name = table.partitions[part]
        detach = f"ALTER TABLE {table.name} DETACH PARTITION {name}"
        if self.random.randrange(2):
            del table.partitions[part]
            return self.random.choice([detach, f"DROP TABLE {name}"])
        attach = f"ALTER TABLE {table.name} ATTACH PARTITION {name} FOR VALUES IN ({part})"
        return self.random.choice([f"TRUNCATE {name}", f"{detach}; DELETE FROM {name} WHERE {self.some_rows()}; {attach}"])

    def swap(self, table):
        """The old table is dropped, or receives a change that must not arrive."""
        old = f"old{next(self.numbers)}"
        table.partitions = {part: f"p{next(self.numbers)}" for part in table.partitions}
        statements = [
            f"ALTER TABLE {table.name} RENAME TO {old}",
            *self.create(table, f"LIKE {old} INCLUDING DEFAULTS"),
            f"INSERT INTO {table.name} SELECT * FROM {old} WHERE NOT {self.some_rows()}",
            self.random.choice([f"DROP TABLE {old}", f"DELETE FROM {old}"]),
        ]
        return "; ".join(statements)

    def maintain(self, table):
        statements = ["GRANT SELECT ON {} TO PUBLIC", "CREATE INDEX ON {} (alt)"]
        if not table.partitions:
            statements.append("ALTER TABLE {} REPLICA IDENTITY FULL")
        return self.random.choice(statements).format(table.name)
