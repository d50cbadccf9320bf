"""The generator of migrations in the dialect of MySQL and MariaDB. Their DDL commits, so a migration is several transactions."""

import itertools
from typing import NamedTuple

from migration_generator import KEYS, SECRET, Generator


class Kind(NamedTuple):
    in_weir: str
    value: str  # an expression, from the bigint {0}
    default: str
    wider: str = "text"
    narrower: str | None = None  # a type that changes most of the values


ENUM = "enum('m', 'z', 'a')"
KINDS = {
    "integer": Kind("integer", "{0} % 100000", "-7", "bigint", "smallint"),
    "int unsigned": Kind("bigint", "{0} + 3000000000", "4000000000", "bigint", "mediumint unsigned"),
    "bigint": Kind("bigint", "{0} + 5000000000", "7", narrower="integer"),
    "numeric(12,2)": Kind("numeric(12,2)", "{0} % 100000 / 7.0", "0.07", "numeric(20,6)", "numeric(12,0)"),
    "numeric(20,6)": Kind("numeric(20,6)", "{0} / 7.0", "0.000007", narrower="numeric(12,2)"),
    "double": Kind("double precision", "{0} / 7e0", "0.7", narrower="float"),
    "date": Kind("date", "DATE '2020-01-01' + INTERVAL {0} % 999 DAY", "'2020-07-07'", "datetime(6)"),
    "datetime(6)": Kind(
        "timestamp", "TIMESTAMP '2020-01-01 00:00:00' + INTERVAL {0} * 999 MICROSECOND", "'2020-07-07'", narrower="date"
    ),
    ENUM: Kind("text", "elt(1 + {0} % 3, 'a', 'm', 'z')", "'z'", narrower="enum('a', 'm')"),
    "varchar(40) CHARACTER SET latin1": Kind("text", "concat('é€', {0})", "'ü'", narrower="char(4) CHARACTER SET latin1"),
    "text": Kind("text", "repeat(concat('😀', hex({0})), 1 + ({0} % 9 = 0) * 1500)", "('new')", narrower="varchar(5)"),
}
# The column alt is below this and unique. The column id equals it modulo this, and so is unique too.
ALT_LIMIT = 100_000


class MysqlGenerator(Generator):
    def __init__(self, seed):
        super().__init__(seed)
        self.migrating = [table for table in self.migrating if table.key]
        self.tables = [self.steady, *self.migrating]
        self.alts = itertools.count(1)

    def schema(self):
        statements = []
        for table in self.tables:
            columns = ["id int NOT NULL, alt int NOT NULL, part int NOT NULL", *map(" ".join, table.columns.items())]
            columns += [f"secret varchar(20) DEFAULT '{SECRET}'"] * table.has_secret
            parts = ", ".join(map(self.partition, table.partitions))
            partitioning = f" PARTITION BY LIST (part) ({parts})" if parts else ""
            statements.append(f"CREATE TABLE {table.name} ({', '.join(columns)}, {self.key(table)}){partitioning}")
            statements.append(self.insert(table, 30))
        return "; ".join(statements)

    def key(self, table):
        return f"PRIMARY KEY ({table.key}{', part' if table.partitions else ''})"

    def partition(self, part):
        return f"PARTITION p{part} VALUES IN ({part})"

    def value(self, kind, row="alt"):
        number = f"({row} * 7919 + {self.random.randrange(10**6)})"
        return f"CASE WHEN {number} % 11 <> 0 THEN {KINDS[kind].value.format(number)} END"

    def insert(self, table, count, part=None, into=None):
        values = [
            "n",
            "n",
            str(self.some_part(table) if part is None else part),
            *(self.value(kind, "n") for kind in table.columns.values()),
        ]
        numbers = " UNION ".join(f"SELECT {next(self.alts)} AS n" for _ in range(count))
        names = ", ".join(["id", "alt", "part", *table.columns])
        return f"INSERT INTO {into or table.name} ({names}) SELECT {', '.join(values)} FROM ({numbers}) numbers"

    def change(self, table):
        name, rows = table.name, self.some_rows()
        column, kind = self.random.choice(list(table.columns.items()))
        weights = {
            self.insert(table, self.random.randint(1, 12)): 8,
            f"UPDATE {name} SET {column} = {self.value(kind)} WHERE {rows}": 8,
            f"UPDATE {name} SET id = alt + {next(self.numbers) * ALT_LIMIT} WHERE {rows}": 3,
            f"UPDATE {name} SET part = {self.some_part(table)} WHERE {rows}": 3,
            f"REPLACE {name} SELECT * FROM {name} WHERE {rows}": 1,
            f"DELETE FROM {name} WHERE {rows}": 3,
            f"SAVEPOINT s; DELETE FROM {name}; ROLLBACK TO s": 1,
            f"COMMIT; XA START 'x'; DELETE FROM {name} WHERE {rows}; XA END 'x'; XA PREPARE 'x'; XA COMMIT 'x'": 1,
            f"COMMIT; XA START 'x'; DELETE FROM {name}; XA END 'x'; XA PREPARE 'x'; XA ROLLBACK 'x'": 1,
            f"TRUNCATE {name}; {self.insert(table, 10)}": 1,
        }
        return self.random.choices(list(weights), list(weights.values()))[0]

    def new_column(self, table):
        name, kind = self.unused_name(table), self.random.choice(list(KINDS))
        table.columns[name] = kind
        place = self.random.choice(["", " FIRST", " AFTER alt"])
        return f"ADD {name} {kind} DEFAULT {self.random.choice(['NULL', KINDS[kind].default])}{place}"

    def add_column(self, table):
        return f"ALTER TABLE {table.name} {self.new_column(table)}"

    def drop_column(self, table):
        """Sometimes the same statement adds a column, which can have that name."""
        name = self.random.choice(list(table.columns))
        del table.columns[name]
        drop = f"ALTER TABLE {table.name} DROP {name}"
        return drop if table.columns and self.random.randrange(3) else f"{drop}, {self.new_column(table)}"

    def rename_column(self, table):
        return super().rename_column(table).replace(" RENAME ", " RENAME COLUMN ")

    def widen_column(self, table):
        name = self.random.choice([*table.columns, "id"])
        if name == "id":
            return (
                f"ALTER TABLE {table.name} MODIFY id bigint NOT NULL; UPDATE {table.name} SET id = id + 5000000000 WHERE id < 50"
            )
        table.columns[name] = KINDS[table.columns[name]].wider
        return f"ALTER TABLE {table.name} MODIFY {name} {table.columns[name]}"

    def retype_column(self, table):
        """Gives the column another type, or changes its values through a narrower type and back."""
        name, kind = self.random.choice(list(table.columns.items()))
        modify = f"ALTER TABLE {table.name} MODIFY {name}"
        if KINDS[kind].narrower and self.random.randrange(2):
            return f"{modify} {KINDS[kind].narrower}; {modify} {kind}"
        kind = table.columns[name] = self.random.choice(list(KINDS))
        return f"UPDATE {table.name} SET {name} = NULL; {modify} {kind}; UPDATE {table.name} SET {name} = {self.value(kind)}"

    def change_key(self, table):
        table.key = self.random.choice([key for key in KEYS if key and key != table.key])
        return f"ALTER TABLE {table.name} DROP PRIMARY KEY, ADD {self.key(table)}"

    def add_partition(self, table):
        part = next(self.numbers)
        table.partitions[part] = f"p{part}"
        return part, f"ALTER TABLE {table.name} ADD PARTITION ({self.partition(part)})"

    def attach_partition(self, table):
        part, add = self.add_partition(table)
        statements = [
            add,
            f"ALTER TABLE {table.name} FORCE",  # a table with instantly added columns cannot exchange a partition
            f"CREATE TABLE loaded LIKE {table.name}; ALTER TABLE loaded REMOVE PARTITIONING",
            self.insert(table, 15, part, "loaded"),
            "SET autocommit = ON",  # otherwise MariaDB waits for a lock of its own
            f"ALTER TABLE {table.name} EXCHANGE PARTITION p{part} WITH TABLE loaded; DROP TABLE loaded; SET autocommit = OFF",
        ]
        return "; ".join(statements)

    def change_partitions(self, table):
        if len(table.partitions) == 1 or self.random.randrange(3) == 0:
            return self.add_partition(table)[1]
        part, verb = self.some_part(table), self.random.choice(["DROP", "TRUNCATE"])
        if verb == "DROP":
            del table.partitions[part]
        return f"ALTER TABLE {table.name} {verb} PARTITION p{part}"

    def swap(self, table):
        """As tools for online migrations do. The old table is dropped, or receives a change that must not arrive."""
        old = f"old{next(self.numbers)}"
        statements = [
            f"CREATE TABLE ghost LIKE {table.name}",
            f"INSERT INTO ghost SELECT * FROM {table.name} WHERE NOT {self.some_rows()}",
            f"RENAME TABLE {table.name} TO {old}, ghost TO {table.name}",
            self.random.choice([f"DROP TABLE {old}", f"DELETE FROM {old}"]),
        ]
        return "; ".join(statements)

    def maintain(self, table):
        statements = ["OPTIMIZE TABLE {}", "ALTER TABLE {} ADD INDEX (alt)", "ALTER TABLE {} MODIFY alt int NOT NULL FIRST"]
        return self.random.choice(statements).format(table.name)
