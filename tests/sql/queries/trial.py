"""Runs the steps of a scenario on PostgreSQL and on a new Weir node, and reports where they disagree."""

import contextlib
import signal
import time
from collections import Counter
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

from scenario import Kind, Step
from servers import Weir
from support import waiting
from support.node import temporary_directory
from verdict import documented, same_rows
from wire import Connection, ConnectionLostError, Outcome

CRASH = "crash"
SPILLED_BYTES = 7  # the column of SHOW STATISTICS


@dataclass
class Failure:
    """A step with different outcomes. For a view with wrong rows, the step is the one that created it."""

    step: Step
    theirs: Outcome
    ours: Outcome
    at: int  # the number of the step that showed it

    def symptom(self) -> tuple[str, str, bool]:
        """The symptom that a reduced statement must still have."""
        return self.theirs.state, self.ours.state, self.theirs.types == self.ours.types


class Trial:
    """Both databases, in the same state."""

    def __init__(self, postgres: Connection, program: Path, patience_s: float, settings: tuple[str, ...]) -> None:
        """`patience_s` is how long views may take to catch up."""
        self.postgres = postgres
        self.program = program
        self.settings = settings
        self.patience_s = patience_s
        self.views: list[Step] = []
        self.counts: Counter[str] = Counter()
        self.at = 0

    def __enter__(self) -> Trial:
        """Starts with both databases empty."""
        self.postgres.run("DROP SCHEMA public CASCADE; CREATE SCHEMA public")
        with contextlib.ExitStack() as stack:
            self.weir = stack.enter_context(Weir(self.program, stack.enter_context(temporary_directory()), self.settings))
            self.weir.start()
            self.cleanup = stack.pop_all()
        return self

    def __exit__(self, *error: object) -> None:
        """Stops the node and deletes its directory."""
        self.cleanup.__exit__(*error)

    def ask(self, sql: str) -> Outcome:
        """Weir's outcome. After a crash, the node is started again if it can be."""
        try:
            return self.weir.session.run(sql)
        except ConnectionLostError as error:
            with contextlib.suppress(waiting.Failure):  # a node that hangs is killed
                self.weir.stop()  # afterwards the log has the whole backtrace
            crash = Outcome(state=CRASH, message=f"{error}\n{self.weir.log_end()}")
        self.restart(signal.SIGKILL)
        return crash

    def restart(self, how: signal.Signals) -> Outcome:
        """An error if the node had crashed, does not stop cleanly, or does not start."""
        code = self.weir.stop(how)
        try:
            self.weir.start()
        except waiting.Failure as error:
            return Outcome(state=CRASH, message=str(error))
        is_expected = code == (-how if how == signal.SIGKILL else 0)
        return Outcome() if is_expected else Outcome(state=CRASH, message=f"exit code {code}\n{self.weir.log_end()}")

    def judge(self, step: Step, theirs: Outcome, ours: Outcome) -> Failure | None:
        """Counts the statement by its verdict."""
        is_probe = step.kind == Kind.PROBE
        if ours.state in (CRASH, "XX000"):
            verdict = "failed"
        elif step.kind == Kind.MUTATED:
            verdict = "survived"
        elif same_rows(theirs, ours, is_sorted=is_probe or step.kind == Kind.SORTED, is_exact=is_probe):
            verdict = "same error" if ours.state else "same rows"
        elif not is_probe and theirs.state[:2] in ("22", "57"):
            verdict = "undecided"  # whether a query reaches a row that fails, and in time, depends on its plan
        else:
            verdict = "documented" if documented(step.text(), theirs, ours) else "failed"
        self.counts[verdict] += 1
        return Failure(step, theirs, ours, self.at) if verdict == "failed" else None

    def compare(self, step: Step) -> Failure | None:
        """Runs a statement that changes nothing."""
        theirs = Outcome() if step.kind == Kind.MUTATED else self.postgres.run(step.postgres_text())
        return self.judge(step, theirs, self.ask(step.text()))

    def write(self, step: Step) -> Failure | None:
        """A statement that PostgreSQL rejects is not sent to Weir."""
        theirs = self.postgres.run(step.postgres_text())
        if step.kind == Kind.CONDITIONAL and theirs.state == "21000":
            return self.judge(step, theirs, self.ask(step.text()))
        if theirs.state:
            self.counts["undecided"] += 1
            return None
        if step.kind == Kind.RECORDS:
            for (envelopes,) in theirs.rows:
                self.weir.request(f"/topics/{step.name}?envelope=true", str(envelopes))
            return None
        ours = self.ask(step.text())
        self.counts["writes"] += 1
        is_same = not ours.state and (ours.tag == theirs.tag or ours.tag.startswith("CREATE"))
        if is_same and " RETURNING " in step.text():
            return self.judge(step, theirs, ours)
        return None if is_same else Failure(step, theirs, ours, self.at)

    def create_view(self, step: Step) -> Failure | None:
        """Afterwards both have the view, or neither."""
        theirs = self.postgres.run(f"CREATE VIEW {step.name} AS {step.postgres_text()}")
        if theirs.state:
            return self.judge(step, theirs, self.ask(step.text()))
        ours = self.ask(step.statement())
        if not ours.state:
            self.views.append(step)
            return None
        theirs = self.postgres.run(f"SELECT * FROM {step.name}")
        self.postgres.run(f"DROP VIEW {step.name}")
        return self.judge(step, theirs, ours)

    def read_view(self, query: str, theirs: Outcome, deadline: float) -> Outcome:
        """Views follow their topics with a delay, so this returns the first outcome that agrees, or else the last one."""
        ours = Outcome()

        def is_final() -> bool:
            nonlocal ours
            ours = self.ask(query)
            return bool(theirs.state) or ours.state == CRASH or same_rows(theirs, ours) or time.monotonic() > deadline

        waiting.eventually(is_final, what=query)
        return ours

    def check_views(self) -> Iterator[Failure]:
        """Compares the rows of every view."""
        deadline = time.monotonic() + self.patience_s
        for view in list(self.views):
            query = f"SELECT * FROM {view.name}"
            theirs = self.postgres.run(query)
            ours = self.read_view(query, theirs, deadline)
            if failure := self.judge(view, theirs, ours):
                self.views.remove(view)
                yield failure

    def check_spilling(self, step: Step) -> Failure | None:
        """Counts the views that have state on disk; there must be one."""
        statistics = [self.ask(f"SHOW STATISTICS FOR {view.name}") for view in self.views]
        spilled = sum(any(int(row[SPILLED_BYTES] or 0) > 0 for row in steps.rows) for steps in statistics)
        self.counts["spilled views"] += spilled
        return None if spilled else Failure(step, Outcome(), Outcome(state="none", message="no view has spilled"), self.at)

    def run(self, steps: list[Step]) -> Iterator[Failure]:
        """Yields each failure while the databases are still in the state that showed it."""
        for at, step in enumerate(steps):
            self.at, failure = at, None
            match step.kind:
                case Kind.TOPIC:
                    self.weir.create_topic(step.name, int(step.text()))
                case Kind.WRITE | Kind.CONDITIONAL | Kind.RECORDS:
                    failure = self.write(step)
                case Kind.VIEW:
                    failure = self.create_view(step)
                case Kind.STOP | Kind.KILL:
                    self.counts["restarts"] += 1
                    alive = self.ask("SELECT 1")
                    ours = alive if alive.state else self.restart(signal.SIGTERM if step.kind == Kind.STOP else signal.SIGKILL)
                    failure = Failure(step, Outcome(), ours, at) if ours.state else None
                case Kind.CHECK:
                    yield from self.check_views()
                case Kind.SPILLED:
                    failure = self.check_spilling(step)
                case _:
                    failure = self.compare(step)
            if failure:
                yield failure
