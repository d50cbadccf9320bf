"""The edits of a view, each with the outcome that docs/changing-pipelines.md promises. Pure."""

from dataclasses import dataclass, replace
from enum import Enum, auto

from views import Column, Expression, Shape, View


class Rule(Enum):
    CONTINUED = auto()
    NEW_LIMITS = auto()  # rebuilt if the input is complete, otherwise from now on
    NEW_LOGIC = auto()  # rebuilt, or from now on with keep_history over append-only input
    REBUILT = auto()


@dataclass(frozen=True)
class Edit:
    rule: Rule
    view: View  # with the history that it has if it is not rebuilt
    must_save: bool = False  # although it is continued


def condition_text(constant):
    """A marker record has a negative y, and passes every condition."""
    return f"(y + {constant}) % 4 <> 0 OR y < 0"


class Editor:
    """Each public method returns an edit of the pipeline's view, or None if it does not apply."""

    def __init__(self, pipeline):
        self.pipeline, self.view, self.random = pipeline, replace(pipeline.view, keeps_history=False), pipeline.random
        self.now = len(pipeline.records)
        self.unique = len(pipeline.steps) + 10  # for names and constants that no earlier version has
        self.never_closes = self.view.shape in (Shape.TOTALS, Shape.JOINED)
        others = [column for column in self.view.columns if column is not self.view.total]
        self.other = self.random.choice(others) if others else None

    def _edit(self, rule, must_save=False, **fields):
        return Edit(rule, replace(self.view, **fields), must_save)

    def _add(self, rule, template, argument):
        if any((column.template, column.argument) == (template, argument) for column in self.view.columns):
            return None
        columns = list(self.view.columns)
        columns.insert(self.random.randint(0, len(columns)), Column(f"c{self.unique}", template, argument))
        return self._edit(rule, columns=tuple(columns))

    def rename_column(self):
        columns = tuple(replace(one, name=f"c{self.unique}") if one is self.other else one for one in self.view.columns)
        return self.other and self._edit(Rule.CONTINUED, columns=columns)

    def reorder_columns(self):
        return self.other and self._edit(Rule.CONTINUED, columns=self.view.columns[1:] + self.view.columns[:1])

    def rename_view(self):
        return self._edit(Rule.CONTINUED, name=f"view{self.pipeline.seed}_{self.unique}") if self.pipeline.is_one_file else None

    def add_computed_column(self):
        return self._add(Rule.CONTINUED, f"{self.view.total.template} % {self.unique}", self.view.total.argument)

    def remove_column(self):
        columns = tuple(column for column in self.view.columns if column is not self.other)
        return self.other and self._edit(Rule.CONTINUED, self.other.template == "max({})", columns=columns)

    def change_output_condition(self):
        if self.view.least_total is not None and not self.never_closes:
            return None
        return self._edit(
            Rule.CONTINUED, self.view.shape in (Shape.WINDOWS, Shape.ROWS), least_total=self.random.randrange(20, 120)
        )

    def remove_having(self):
        return self._edit(Rule.CONTINUED, least_total=None) if self.never_closes else None

    def add_count(self):
        return self._add(Rule.CONTINUED, "count({})", Expression("*")) if self.never_closes else None

    def add_beside_sum(self):
        template = self.random.choice(("round(avg({}), 3)", "count({})"))
        return self._add(Rule.CONTINUED, template, self.view.total.argument) if self.never_closes else None

    def lengthen_delay(self):
        rule = Rule.NEW_LIMITS if self.view.shape in (Shape.WINDOWS, Shape.EXPIRING) else Rule.CONTINUED
        return None if self.pipeline.is_keyed else self._edit(rule, delay_seconds=self.view.delay_seconds + self.unique)

    def lengthen_limit(self):
        has_limit = self.view.shape in (Shape.WINDOWS, Shape.EXPIRING)
        return self._edit(Rule.NEW_LIMITS, limit_hours=self.view.limit_hours + self.unique) if has_limit else None

    def widen_integer(self):
        # A condition that can fail runs after the join, which therefore stores the column.
        rule = Rule.REBUILT if self.view.shape is Shape.JOINED else Rule.NEW_LIMITS
        return None if self.pipeline.is_keyed else self._edit(rule, integer_type="bigint")

    def change_where(self):
        return self._edit(Rule.NEW_LOGIC, condition=Expression(condition_text(self.unique), self.now, self.view.condition))

    def change_expression(self):
        old = self.view.total.argument
        new = Expression(f"x + {self.unique}", self.now, old)
        columns = tuple(replace(column, argument=new) if column.argument == old else column for column in self.view.columns)
        return self._edit(Rule.NEW_LOGIC, columns=columns)

    def add_independent_column(self):
        template = "({})" if self.view.shape is Shape.ROWS else self.random.choice(("max({})", "sum({})"))
        return self._add(Rule.NEW_LOGIC, template, Expression(f"x % {self.unique}", self.now))

    def change_keys(self):
        return None if self.view.shape is Shape.ROWS else self._edit(Rule.REBUILT, groups=self.random.randrange(2, 7))

    def change_window(self):
        return (
            self._edit(Rule.REBUILT, window_hours=self.random.choice((6, 12, 24))) if self.view.shape is Shape.WINDOWS else None
        )


EDITS = [method for name, method in vars(Editor).items() if not name.startswith("_")]
# These change no value that the sink and the alert have seen, and add no expression that could fail.
WITHOUT_EFFECT = (Editor.rename_column, Editor.reorder_columns, Editor.rename_view, Editor.add_count, Editor.lengthen_delay)
# Only a rebuild makes sinks wait, so those edits are more frequent.
EDITS += [Editor.change_where] * 3 + [Editor.change_expression, Editor.change_keys]
