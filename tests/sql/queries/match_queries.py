"""Random MATCH_RECOGNIZE queries of a fixed length, which PostgreSQL computes as joins of consecutive rows.

They cover the column types and the closing of views. tests/sql/streaming/random_patterns.py covers quantifiers.
"""

import random

from grammar import Node
from queries import Relation


def match_query(rng: random.Random, source: Relation, closed: str = "'infinity'") -> Node:
    """The matches that end before the time `closed`."""
    names = ["p", "q", "r"][: rng.randint(2, 3)]
    key, within = rng.choice(["s", "k"]), f"INTERVAL '{rng.choice([20, 60, 240])} minutes'"
    columns = rng.sample([column for column in source.columns if column.isidentifier()], 3)
    measures = ", ".join(f"{rng.choice(names)}.{column} AS c{i}" for i, column in enumerate(["id", *columns]))
    tests = {name: rng.choice([f"{name}.id % 4 > 0", f"{name}.id >= p.id", f"{name}.k IS NOT NULL"]) for name in names}
    ours = (
        f"SELECT c0, c1, c2, c3 FROM {source.name} MATCH_RECOGNIZE (PARTITION BY {key} ORDER BY at, id DESC MEASURES {measures} "
        f"PATTERN ({' '.join(names)}) WITHIN {within} DEFINE {', '.join(f'{name} AS {test}' for name, test in tests.items())})"
    )
    numbered = f"(SELECT *, row_number() OVER (ORDER BY {key}, at, id DESC) AS place FROM {source.name})"
    conditions = [f"{name}.place = p.place + {i} AND {name}.{key} IS NOT DISTINCT FROM p.{key}" for i, name in enumerate(names)]
    conditions += [*tests.values(), f"{names[-1]}.at < least(p.at + {within}, {closed})"]
    theirs = f"SELECT {measures} FROM {', '.join(f'{numbered} AS {name}' for name in names)} WHERE {' AND '.join(conditions)}"
    return Node("query", [ours], postgres=theirs)
