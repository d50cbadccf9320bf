"""One version of a generated view: its statement for Weir, and the query that gives its rows in PostgreSQL. Pure."""

from dataclasses import dataclass, replace
from enum import Enum, auto


class Shape(Enum):
    TOTALS = auto()  # groups that never close
    JOINED = auto()  # the same over a join
    WINDOWS = auto()
    EXPIRING = auto()  # groups with a ttl that is longer than the test's records span
    ROWS = auto()  # a filter and a projection


@dataclass(frozen=True)
class Expression:
    """`text` applies from the record number `since`. Earlier records have the expression `before`, or NULL."""

    text: str
    since: int = 0
    before: Expression | None = None

    def over_history(self):
        if not self.since:
            return self.text
        return (
            f"CASE WHEN number >= {self.since} THEN {self.text} ELSE {self.before.over_history() if self.before else 'NULL'} END"
        )


@dataclass(frozen=True)
class Column:
    name: str
    template: str  # such as "sum({})"
    argument: Expression


@dataclass(frozen=True)
class View:
    name: str
    shape: Shape
    columns: tuple[Column, ...]  # after the keys; other objects read the one named "total"
    condition: Expression
    least_total: int | None = None  # HAVING, or a condition on the output
    groups: int = 3
    window_hours: int = 24
    limit_hours: int = 1  # the allowed lateness, or a part of the ttl
    delay_seconds: int = 1  # of the source's watermark
    integer_type: str = "int"  # of the source's column y
    keeps_history: bool = False
    first_record: int = 0
    has_edit_from_now_on: bool = False

    @property
    def total(self):
        return next(column for column in self.columns if column.name == "total")

    def rebuilt(self, first_record):
        columns = tuple(replace(column, argument=Expression(column.argument.text)) for column in self.columns)
        return replace(
            self,
            columns=columns,
            condition=Expression(self.condition.text),
            first_record=first_record,
            has_edit_from_now_on=False,
        )

    def statement(self, source):
        options = ["on_change = 'keep_history'"] if self.keeps_history else []
        if self.shape is Shape.WINDOWS:
            options.append(f"allowed_lateness = '{self.limit_hours} hours'")
            source = f"TUMBLE({source}, at, INTERVAL '{self.window_hours} hours')"
        if self.shape is Shape.EXPIRING:
            options.append(f"ttl = '{1000 + self.limit_hours} hours'")
        clause = f" WITH ({', '.join(options)})" if options else ""
        return f"CREATE MATERIALIZED VIEW {self.name}{clause} AS {self._query(source, lambda expression: expression.text)};"

    def oracle(self, seed):
        """The newest record of each ID is its row. An append-only source repeats no ID."""
        rows = f"""(SELECT *, date_bin('{self.window_hours} hours', at, '1970-01-01') AS window_start FROM (
            SELECT DISTINCT ON (id) * FROM records WHERE seed = {seed} AND number >= {self.first_record} ORDER BY id, number DESC
          ) AS newest WHERE NOT is_deleted) AS input"""
        return self._query(rows, Expression.over_history)

    def _query(self, source, text_of):
        values = {column.name: column.template.format(text_of(column.argument)) for column in self.columns}
        selected = ", ".join(f"{value} AS {name}" for name, value in values.items())
        least = "" if self.least_total is None else f"{values['total']} > {self.least_total}"
        where = f"WHERE ({text_of(self.condition)})"
        if self.shape is Shape.ROWS:
            return f"SELECT id, {selected} FROM {source} {where}{least and ' AND ' + least}"
        key = f"{'region' if self.shape is Shape.JOINED else 'k'} % {self.groups}"
        window = ", window_start" if self.shape is Shape.WINDOWS else ""
        join = " JOIN regions USING (k)" if self.shape is Shape.JOINED else ""
        having = least and f" HAVING {least}"
        return f"SELECT {key} AS part{window}, {selected} FROM {source}{join} {where} GROUP BY {key}{window}{having}"
