"""Steps for user-defined functions, TRY_CAST, the SHA-2 functions, random(), and views with an order and a column list."""

import random

from queries import Queries, Relation, Scope
from scenario import Kind, Scenario, Step
from sorts import SORTS, any_sort, any_value, literal

FUNCTIONS = 6
TRY_CAST = """CREATE FUNCTION try_{0}(value anyelement) RETURNS {1} LANGUAGE plpgsql
AS 'BEGIN RETURN value::{1}; EXCEPTION WHEN data_exception THEN RETURN NULL; END'"""
CAST_TARGETS = ("small", "int", "big", "float")
OVERLOADED = ("small", "int", "big", "numeric", "float", "text", "bool", "date", "stamp", "time", "ints", "texts")
ORDERED_READS = (
    "SELECT * FROM {}",
    "SELECT b, a FROM {} WHERE a <> {} LIMIT 3",
    "SELECT array_agg(a), string_agg(b::text, ','), jsonb_agg(b) FROM {} WHERE a <> {}",
    "SELECT a, row_number() OVER (), rank() OVER (), lead(b) OVER (), sum(a) OVER (ROWS 1 PRECEDING) FROM {}",
    "SELECT jsonb_agg(row_to_json(r)) FROM (SELECT a, b FROM {}) AS r",
    "SELECT id, (SELECT jsonb_agg(r) FROM (SELECT b FROM {} WHERE a > t0.id LIMIT 2) AS r) FROM t0 ORDER BY id",
)
# Their results do not depend on the values that are drawn.
RANDOM_QUERIES = (
    "SELECT count(DISTINCT random()) FROM ({}) AS q",
    "SELECT * FROM ({}) AS q WHERE random() < 1 ORDER BY random()",
    "WITH w AS (SELECT *, random() AS r FROM ({}) AS q) SELECT a.c0 FROM w AS a JOIN w AS b USING (r) WHERE b.c0 IS NOT NULL",
)


def type_name(sort: str) -> str:
    """The name of the type in SQL."""
    return SORTS[sort].spellings[0]


class Function:
    """A random signature."""

    def __init__(self, rng: random.Random, name: str) -> None:
        """All choices come from `rng`."""
        self.name = name
        self.result = any_sort(rng)
        self.parameters = [self.result, *(any_sort(rng) for _ in range(rng.randrange(3)))]

    def definition(self, queries: Queries, callees: list[Function]) -> Step:
        """Creates the function, or gives it another body."""
        rng = queries.rng
        scope = Scope({rng.choice([f"p{n}", f"${n}", f"{self.name}.p{n}"]): sort for n, sort in enumerate(self.parameters, 1)})
        scope.columns |= {callee.call(queries, scope): callee.result for callee in callees}
        body = queries.call("calls", self.result, scope, 2).text()
        parameters = ", ".join(f"p{n} {rng.choice(SORTS[sort].spellings)}" for n, sort in enumerate(self.parameters, 1))
        parameters = parameters.replace("varchar", "text")  # in PostgreSQL it would be another overload
        head = f"FUNCTION {self.name}({parameters}) RETURNS {type_name(self.result)} LANGUAGE sql{rng.choice(['', ' STRICT'])}"
        return Step(Kind.WRITE, f"CREATE OR REPLACE {head} " + rng.choice([f"RETURN {body}", f"AS $f$SELECT {body} $f$"]))

    def call(self, queries: Queries, scope: Scope) -> str:
        """A call with random arguments."""
        return f"{self.name}({', '.join(queries.value(sort, scope, 1).text() for sort in self.parameters)})"


def overload_steps(rng: random.Random) -> list[Step]:
    """Each overload returns its parameter types."""
    signatures = sorted(
        {", ".join(type_name(rng.choice(OVERLOADED[: rng.choice([5, 12])])) for _ in range(2)) for _ in range(14)}
    )
    arguments = ["NULL", "NULL", *(f"NULL::{type_name(sort)}" for sort in OVERLOADED + OVERLOADED[:4] * 2)]
    return [
        Step(Kind.WRITE, "; ".join(f"CREATE FUNCTION picked({one}) RETURNS text RETURN '{one}'" for one in signatures)),
        *(Step(Kind.PROBE, f"SELECT picked({', '.join(rng.choices(arguments, k=2))})") for _ in range(40)),
    ]


def built_in_steps(rng: random.Random) -> list[Step]:
    """PostgreSQL has no TRY_CAST, so it gets functions that catch the error."""
    peers = "; ".join(TRY_CAST.format(sort, type_name(sort)) for sort in CAST_TARGETS)
    steps = [Step(Kind.WRITE, "CREATE FUNCTION unused() RETURNS int RETURN 1", postgres=peers)]
    for target in CAST_TARGETS * 8:
        sort = rng.choice(["text", "text", "big", "numeric", "float", "json"])
        value = literal(sort, any_value(rng, sort, has_edges=True))
        steps.append(
            Step(Kind.PROBE, f"SELECT try_cast({value} AS {type_name(target)})", postgres=f"SELECT try_{target}({value})")
        )
    digests = ", ".join(
        f"sha{bits}(convert_to(repeat(s, {rng.randrange(99)}), 'UTF8')) AS h{bits}" for bits in (224, 256, 384, 512)
    )
    view = f"SELECT {digests}, {{}} AS n FROM t0"
    ours, theirs = view.format("TRY_CAST(id || s AS integer)"), view.format("try_int(id || s)")
    return [*steps, Step(Kind.VIEW, ours, "digests", postgres=theirs)]


def ordered_view_steps(rng: random.Random, table: Relation, name: str) -> list[Step]:
    """The key makes the order complete. Only a plain view can sort by columns that it does not select."""
    order = [f"{column}{rng.choice(['', ' DESC', ' NULLS FIRST'])}" for column in ("k", *table.key)]
    is_materialized = rng.random() < 0.5
    items = "id, s, k" if is_materialized else rng.choice(["id, s, k", "id, id", "id + 1, s"])
    query = f"SELECT {items} FROM {table.name} ORDER BY {', '.join(order)}{rng.choice(['', ' LIMIT 4'])}"
    steps = [Step(Kind.WRITE, f"CREATE {'MATERIALIZED ' * is_materialized}VIEW {name} (a, b) AS {query}")]
    steps += [Step(Kind.WRITE, f"REFRESH MATERIALIZED VIEW {name}")] * is_materialized
    reads = [read.format(one, rng.randrange(8)) for one in (name, f"({query}) AS q (a, b)") for read in ORDERED_READS]
    return [*steps, *(Step(Kind.SORTED, read) for read in reads), Step(Kind.VIEW, rng.choice(reads[-5:]), f"{name}_reader")]


def add_forced_drop(scenario: Scenario, table: Relation) -> None:
    """A view loses its input and misses some writes. Once it is resumed, it must equal one that never stopped."""
    steps, rng = scenario.steps, scenario.rng
    between = Step(Kind.VIEW, f"SELECT * FROM {table.name}", "between_them", is_materialized=False)
    query = Queries(rng, [Relation(between.name, table.columns)]).keyed().node
    steps += [between, Step(Kind.VIEW, query, "dependent"), Step(Kind.CHECK)]
    steps.append(Step(Kind.WRITE, f"DROP VIEW {between.name} FORCE", postgres="DROP VIEW IF EXISTS absent"))
    for _ in range(3):
        scenario.add_write(table)
    steps.append(Step(rng.choice([Kind.STOP, Kind.KILL])))
    steps.append(Step(Kind.WRITE, between.statement(), postgres="SELECT 1"))
    steps.append(
        Step(
            Kind.WRITE,
            "ALTER MATERIALIZED VIEW dependent RESUME",
            postgres="ALTER MATERIALIZED VIEW IF EXISTS absent RENAME TO other",
        )
    )


def add_function_steps(scenario: Scenario) -> None:
    """Views call random functions, which are replaced between writes and a restart."""
    rng, steps, tables = scenario.rng, scenario.steps, scenario.tables
    queries = Queries(rng, list(tables))
    functions = [Function(rng, f"f{number}") for number in range(FUNCTIONS)]
    steps += overload_steps(rng) + built_in_steps(rng)
    for number, function in enumerate(functions):
        table = rng.choice(tables)
        call = function.call(queries, Scope(dict(table.columns)))
        query = rng.choice(["SELECT id, {0} AS c FROM {1}", "SELECT {0} AS c, count(*) AS n FROM {1} GROUP BY 1"])
        steps.append(function.definition(queries, functions[:number]))
        steps.append(Step(Kind.VIEW, query.format(call, table.name), f"calls_{number}", is_materialized=number > 0))
        steps += [Step(Kind.QUERY, f"SELECT {function.call(queries, Scope())}") for _ in range(4)]
    steps.append(Step(Kind.CHECK))
    steps += [functions[number].definition(queries, functions[:number]) for number in rng.sample(range(FUNCTIONS), 2)]
    steps.append(Step(rng.choice([Kind.STOP, Kind.KILL])))
    for table in tables * 2:
        scenario.add_write(table)
    steps.append(Step(Kind.CHECK))
    for number in range(4):
        steps += ordered_view_steps(rng, tables[number % 2], f"ordered_{number}")
    add_forced_drop(scenario, rng.choice(tables[:2]))
    steps.append(Step(Kind.CHECK))
    steps += [Step(Kind.QUERY, query.format(queries.select(2).node.text())) for query in RANDOM_QUERIES * 6]
