"""The pipeline of a seed: its files, records, cuts and steps, and a model of its versions. Pure."""

import random
from dataclasses import dataclass, replace
from datetime import UTC, datetime, timedelta

from editor import EDITS, WITHOUT_EFFECT, Editor, Rule, condition_text
from views import Column, Expression, Shape, View

FIRST_TIME = datetime(2024, 1, 1, tzinfo=UTC)
KEYS = 8
RECORDS_PER_BATCH = 8
# Batch N begins with a marker record whose x is this times 2 ** N. All other values add up to less.
MARKER_UNIT = 100_000


@dataclass(frozen=True)
class Step:
    """A change, and what Weir must report about the view. None stands for any value."""

    name: str
    action: str | None
    statement: str | None = None  # without one, `file` is loaded
    file: str = ""
    accepts: bool = False
    is_rejected: bool = False
    has_loss: bool | None = False
    from_now_on: bool | None = False
    saves: bool | None = None
    may_have_effect: bool = True  # on the sink or the alert

    @property
    def outcome(self):
        action = self.action or ("rejected" if self.is_rejected else "accepted")
        return action + (" with loss" if self.has_loss else " from now on" if self.from_now_on else "")


class Pipeline:
    def __init__(self, seed, postgres_url):
        self.seed, self.random = seed, random.Random(seed)
        self.input, self.reader, self.sink, self.alert = (f"{kind}{seed}" for kind in ("input", "reader", "sink", "alert"))
        shape = self.random.choice([*Shape, Shape.TOTALS, Shape.TOTALS, Shape.WINDOWS])
        self.is_keyed = shape not in (Shape.WINDOWS, Shape.EXPIRING) and self.chance(0.35)
        self.partitions = self.random.choice((1, 1, 2))
        self.is_one_file = self.chance(0.5)
        self.exports_reader = self.chance(0.3)
        self.sink_appends = shape is Shape.ROWS and not self.is_keyed and not self.exports_reader
        self.target_url = postgres_url if self.chance(0.2) and not self.sink_appends else None
        total, other = ("({})", "({})") if shape is Shape.ROWS else ("sum({})", self.random.choice(("sum({})", "max({})")))
        columns = (Column("total", total, Expression("x + 1")), Column("other", other, Expression("x % 7")))
        self.view = View(f"view{seed}", shape, columns, Expression(condition_text(1)))
        self.waited_on = None  # the saved version that the sink and the alert stay on
        self.previous = None  # the last two fields before the last edit, if that has saved a version
        self.definitions = {self.view.rebuilt(0)}
        self.saved_by_rebuild = set()
        self.records, self.batch_starts, self.steps = [], [], []
        self.first_record = 0  # that the topic still has

    def chance(self, probability):
        return self.random.random() < probability

    @property
    def exported(self):
        return self.waited_on or self.view

    @property
    def would_lose(self):
        return self.first_record > self.view.first_record or self.view.has_edit_from_now_on

    def reader_query(self, view):
        key = "id" if self.view.shape is Shape.ROWS else "part"
        return f"SELECT {key} % 2 AS half, sum(total) AS total, count(*) AS parts FROM {view} GROUP BY 1"

    def alert_query(self, view):
        """Its one row has a bit for each marker in the view, so it fires once for each batch, and if history disappears."""
        return f"SELECT sum(total)::bigint / {MARKER_UNIT} AS markers FROM {view} HAVING sum(total) >= {MARKER_UNIT}"

    def files(self, view):
        """Only the first file is ever edited."""
        columns = f"k int, x int, y {view.integer_type}, at timestamptz"
        if self.is_keyed:
            source = f"CREATE TABLE {self.input} (id int PRIMARY KEY, {columns}) WITH (topic = '{self.input}');"
        else:
            columns += f", WATERMARK FOR at AS at - INTERVAL '{view.delay_seconds} seconds'"
            source = f"CREATE SOURCE {self.input} (id int, {columns}) WITH (topic = '{self.input}', idle_timeout = 'never');"
        target = f"connector = 'postgres', url = '{self.target_url}'" if self.target_url else "partitions = 1"
        exported = f"FROM {self.reader if self.exports_reader else view.name}"
        files = [
            f"{source}\n{view.statement(self.input)}",
            f"CREATE MATERIALIZED VIEW {self.reader} AS {self.reader_query(view.name)};",
            f"CREATE SINK {self.sink} {'AS SELECT id, total ' if self.sink_appends else ''}{exported} WITH ({target});\n"
            f"CREATE ALERT {self.alert} AS {self.alert_query(view.name)} KEY (markers);",
        ]
        return ["\n".join(files)] if self.is_one_file else files

    def next_batch(self):
        """Times ascend, so windows close and no record is late. A table also gets updates and deletions of rows of any age."""
        first = len(self.records)
        for number in range(first, first + RECORDS_PER_BATCH):
            record = {"seed": self.seed, "number": number, "id": number, "is_deleted": False, "k": self.random.randrange(KEYS)}
            record |= {"x": None if self.chance(0.1) else self.random.randrange(100), "y": self.random.randrange(100)}
            record["at"] = (FIRST_TIME + timedelta(hours=5 * number)).isoformat()
            if number == first:
                record |= {"x": MARKER_UNIT << len(self.batch_starts), "y": -1}
            elif self.is_keyed and first and self.chance(0.6):
                record["id"] = self.random.choice([old["id"] for old in self.records if old["y"] >= 0])
                record["is_deleted"] = self.chance(0.4)
            self.records.append(record)
        self.batch_starts.append(first)
        return self.records[first:]

    def partition_of(self, record):
        return record["id"] % self.partitions

    def next_cut(self):
        """The new first offset of each partition, or nothing. The last batch stays."""
        if self.first_record == self.batch_starts[-1] or self.chance(0.3):
            return []
        self.first_record = self.random.randint(self.first_record + 1, self.batch_starts[-1])
        partitions = [self.partition_of(record) for record in self.records[: self.first_record]]
        return [partitions.count(partition) for partition in range(self.partitions)]

    def next_step(self):
        """Also applies the step to the model."""
        if self.previous and self.chance(0.3):
            step = self._undo()
        elif self.waited_on and self.chance(0.4):
            step = self._accept()
        elif self.chance(0.04):
            step = Step("reload", "kept", saves=False, may_have_effect=False)
        elif self.chance(0.04):
            step = self._rebuild(Step("REBUILD", "rebuilt", self._alter("REBUILD")), self.view)
            if step.saves:
                self.saved_by_rebuild.add(self.view.rebuilt(0))
        else:
            step = self._edit()
        self.steps.append(replace(step, file=step.file or self.files(self.view)[0]))
        return self.steps[-1]

    def _alter(self, action):
        return f"ALTER MATERIALIZED VIEW {self.view.name} {action}"

    def _undo(self):
        edited = self.view
        (self.view, self.waited_on), self.previous = self.previous, None
        # With keep_history, the previous file would be another edit from now on.
        reverts = edited.rebuilt(0) == self.view.rebuilt(0) or self.view.keeps_history or self.chance(0.5)
        # After REBUILD, the file matches two saved versions, and would restore the one with the longer history.
        if reverts or self.view.rebuilt(0) in self.saved_by_rebuild:
            return Step("REVERT", "restored", self._alter("REVERT"))
        return Step("previous_file", "restored")

    def _accept(self):
        self.waited_on = None
        self.previous = self.previous and (self.previous[0], None)
        return Step("ACCEPT", None, self._alter("ACCEPT"), accepts=True, has_loss=None)

    def _new_edit(self):
        """Skips earlier definitions, which might be restored."""
        while True:
            method = self.random.choice(EDITS)
            edit = method(Editor(self))
            if edit and edit.view.rebuilt(0) not in self.definitions:
                self.definitions.add(edit.view.rebuilt(0))
                return method, edit

    def _edit(self):
        method, edit = self._new_edit()
        name = method.__name__
        if edit.rule is Rule.CONTINUED:
            step = Step(name, "continued", saves=edit.must_save or None, may_have_effect=method not in WITHOUT_EFFECT)
            return self._continue(step, edit.view)
        from_now_on = Step(name, "continued", from_now_on=True, saves=True)
        if edit.rule is Rule.NEW_LIMITS and self.would_lose:
            return self._continue(from_now_on, edit.view)
        can_keep = edit.rule is Rule.NEW_LOGIC and not self.is_keyed and self.view.shape is not Shape.JOINED
        keeping = replace(edit.view, keeps_history=True)
        if can_keep and self.chance(0.5):
            return self._continue(from_now_on, keeping)
        if (self.is_keyed or edit.rule is Rule.REBUILT) and self.chance(0.15):
            return Step(name, None, file=self.files(keeping)[0], is_rejected=True)
        return self._rebuild(Step(name, "rebuilt", accepts=not self.waited_on and self.chance(0.15)), edit.view)

    def _continue(self, step, view):
        self.previous = (self.view, self.waited_on) if step.saves else None
        self.view = replace(view, has_edit_from_now_on=view.has_edit_from_now_on or step.from_now_on)
        return step

    def _rebuild(self, step, view):
        has_loss = self.would_lose
        self.previous = (self.view, self.waited_on) if has_loss else None
        if has_loss and not step.accepts:
            self.waited_on = self.exported
        self.view = view.rebuilt(self.first_record)
        return replace(step, has_loss=has_loss, saves=has_loss)
