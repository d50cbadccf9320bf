"""Random DML, migrations, pauses and kills through a source that captures tables, and its sinks to PostgreSQL.

WEIR_LONG=1 runs more seeds and rounds, and WEIR_SEEDS=7,8 selects the seeds. A seed fixes the statements and the faults, but not
their timing.
"""

import os
import random
import re
import signal
import sys
from collections import Counter

from migration_generator import SECRET
from support.node import IS_LONG
from support.postgres import PostgresTest
from support.waiting import Failure

SEEDS = [int(seed) for seed in os.environ.get("WEIR_SEEDS", "").split(",") if seed]
ROUNDS = 15 if IS_LONG else 5
MIGRATIONS_PER_ROUND = 2
FAULTS = ("none", "pause source", "pause sink", "kill node", "kill server")


def comparable(column, kind):
    """A target's column may be wider than the origin's, which changes the text of equal values."""
    is_exact_number = kind in ("integer", "bigint") or kind.startswith("numeric")
    return f"trim_scale({column}::text::numeric)" if is_exact_number else f"{column}::text::{kind}"


class MigrationTest(PostgresTest):
    """`server` is the origin, with its tables in `schema`. The sinks write to the database copy of `target`."""

    schema = None

    def prepare(self, seed):
        """Sets `generator`, `server` and `target`, and `connector` to the options that name the origin."""
        raise NotImplementedError

    def run_in_origin(self, sql):
        raise NotImplementedError

    def origin_rows(self, tables):
        """As rows() returns them."""
        raise NotImplementedError

    def target_type(self, kind):
        return kind

    @classmethod
    def add_seeds(cls, long_count):
        for number in SEEDS or range(1, 1 + (long_count if IS_LONG else 1)):
            setattr(cls, f"test_seed_{number}", lambda self, seed=number: self.run_seed(seed))

    def origin(self, sql):
        self.history.append(f"origin: {sql}")
        self.run_in_origin(sql)

    def weir(self, sql):
        self.history.append(f"weir: {sql}")
        self.node.query(sql)

    def define_source(self, without=()):
        tables = [table for table in self.generator.tables if table.name not in without]
        options = {
            "tables": [table.name for table in tables],
            "columns": [f"{t.name}.{name}" for t in tables if t.listed is not None for name in ("id", "alt", "part", *t.listed)],
            "exclude_columns": [f"{table.name}.secret" for table in tables if table.has_secret and table.listed is None],
        }
        lists = "".join(f", {name} = '{', '.join(values)}'" for name, values in options.items() if values)
        self.change_source(f"CREATE OR REPLACE SOURCE db WITH ({self.connector}, snapshot_chunk_rows = '20'{lists})", without)

    def change_source(self, sql, without=()):
        try:
            self.weir(sql)
        except Failure as error:
            self.history.append(f"error: {error}")
            if not self.correct_column_list(str(error)):
                raise
            self.define_source(without)

    def correct_column_list(self, message):
        """Returns whether the message asks for that."""
        listed = self.generator.with_list.listed
        if column := re.search(r"columns names a column that does not exist: listed\.(\w+)", message):
            listed.remove(column[1])
        elif column := re.search(r"also list listed\.(\w+) in the option columns", message):
            listed.append(column[1])
        return column is not None

    def create_sink(self, name):
        sql = f"CREATE SINK {name} FROM db.{name} WITH (connector = 'postgres', url = '{self.target.url('copy')}')"
        while True:
            try:
                return self.weir(sql)
            except Failure as error:
                self.repair_target(str(error))

    def repair_target(self, error):
        statement = re.search(r'run (ALTER TABLE \S+ DROP COLUMN "\w+")', error)
        self.assertTrue(statement, f"no remedy: {error}")
        self.history.append(f"target: {statement[1]}")
        self.target.query(statement[1], database="copy")

    def rows(self, tables, database):
        queries = []
        for table in tables:
            values = (comparable(name, self.target_type(kind)) for name, kind in table.captured().items())
            queries.append(f"SELECT '{table.name}', {', '.join(values)} FROM {table.name}")
        return Counter(self.target.query(*queries, database=database))

    def differences(self, tables):
        expected = self.origin_rows(tables)
        try:
            actual = self.rows(tables, "copy")
        except Failure as error:  # the sink has not adapted its table yet
            return [str(error)]
        return [f"missing {row:.150}" for row in expected - actual] + [f"extra {row:.150}" for row in actual - expected]

    def statuses(self):
        return {name: entry["connector"] for name, entry in self.node.objects().items() if entry.get("connector")}

    def check_stops(self, migrated):
        """Only a table that was migrated may stop, and no row may be rejected. Returns the statuses."""
        statuses = self.statuses()
        for name, status in statuses.items():
            self.assertTrue(status["state"] != "failed" or name in migrated, f"{name} has failed: {status}")
            self.assertNotIn("the target has rejected", str(status["warnings"]))
        for warning in statuses["db"]["warnings"]:
            stopped = re.match(rf"table {self.schema}\.(\w+) has stopped", warning)
            self.assertTrue(not stopped or stopped[1] in migrated, warning)
        return statuses

    def apply_remedy(self, migrated):
        """Does what one of the connectors' messages says. Returns those messages."""
        statuses = self.check_stops(migrated)
        for name, status in statuses.items():
            if status["state"] == "failed":
                self.repair_target(status["last_error"])
                self.weir(f"ALTER SINK {name} RESUME")
                return [status["last_error"]]
        messages = [text for text in statuses["db"]["warnings"] if "has stopped" in text or "REFRESH" in text]
        self.history += [f"status: {text}" for text in messages]
        text = "\n".join(messages)
        if names := re.findall(
            rf"table {self.schema}\.(\w+) has stopped.*remove the table from the source and add it again", text
        ):
            for name in names:
                self.weir(f"DROP SINK {name}")
            self.define_source(without=names)
            self.define_source()
            for name in names:
                self.create_sink(name)
        elif statement := re.search(r"run (ALTER SOURCE \w+ REFRESH)", text):
            self.change_source(statement[1])
        elif self.correct_column_list(text):
            self.define_source()
        elif statement := re.search(r"run in PostgreSQL: (.*)", text):
            self.origin(statement[1])
        return messages

    def converge(self, migrated):
        """The other tables must become equal before any remedy is applied. A new row in each shows that it is not stopped."""
        tables = self.generator.tables
        self.origin("; ".join(self.generator.insert(table, 1) for table in tables))
        others = [table for table in tables if table.name not in migrated]
        wait = {"what": self.statuses, "poll_seconds": (0.2, 0.5)}
        self.eventually(lambda: self.check_stops(migrated) and self.differences(others), [], **wait)
        self.eventually(lambda: self.apply_remedy(migrated) or self.differences(tables), [], **wait)

    def begin_fault(self, fault):
        """Returns the function that ends it."""
        self.history.append(f"fault: {fault}")
        if fault.startswith("pause"):
            paused = "SOURCE db" if fault == "pause source" else f"SINK {self.random.choice(self.generator.tables).name}"
            self.weir(f"ALTER {paused} PAUSE")
            return lambda: self.weir(f"ALTER {paused} RESUME")
        if fault == "kill node":
            self.node.stop(signal.SIGKILL)
            return self.node.start
        if fault == "kill server":
            self.server.kill()
            self.server.start()
        return lambda: None

    def run_round(self, fault):
        steps = ["fault", *["migration"] * MIGRATIONS_PER_ROUND, *["changes"] * 4]
        self.random.shuffle(steps)
        migrated = set()
        for step in steps:
            if step == "fault":
                end_fault = self.begin_fault(fault)
            elif step == "changes":
                self.origin(self.generator.changes())
            else:
                table, sql = self.generator.migration()
                migrated.add(table.name)
                self.origin(sql)
        end_fault()
        self.origin(self.generator.changes())
        self.converge(migrated)

    def run_seed(self, seed):
        """Property: each target equals its origin, or that table alone has stopped with a remedy that makes it so. Fails if a
        row or value differs, if a message lacks a remedy, if Weir makes a statement of the application fail, or if a column
        that is not captured reaches a topic."""
        self.random, self.history, self.node = random.Random(f"faults {seed}"), [], self.start_node()
        self.prepare(seed)
        self.target.query("CREATE DATABASE copy")
        try:
            self.origin(self.generator.schema())
            self.define_source()
            for table in self.generator.tables:
                self.create_sink(table.name)
            for _ in range(ROUNDS // len(FAULTS)):
                for fault in self.random.sample(FAULTS, len(FAULTS)):
                    self.run_round(fault)
                    for table in self.generator.tables:
                        if table.has_secret:
                            self.assertNotIn(SECRET, self.node.command("consume", f"db.{self.schema}.{table.name}"))
        except AssertionError:
            print(f"\nWEIR_SEEDS={seed} failed after:", *self.history, sep="\n", file=sys.stderr)
            raise
