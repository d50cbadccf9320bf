"""Expressions in the form that evaluate.cc reads, as lists, and the same as SQL."""

import json

POSTFIX = {"is null", "is not null", "is true", "is not true", "is false", "is not false", "is unknown", "is not unknown"}


class Number:
    """A number in a query, with its digits as written."""

    def __init__(self, digits):
        self.digits = digits


def parse(text):
    return json.loads(text, parse_int=Number, parse_float=Number)


def as_json(tree):
    if isinstance(tree, Number):
        return tree.digits
    if isinstance(tree, list):
        return "[" + ", ".join(map(as_json, tree)) + "]"
    return json.dumps(tree, ensure_ascii=False)


def as_sql(tree):
    """Fully parenthesized, because this tests functions and not the parser."""
    if isinstance(tree, Number):
        return f"({tree.digits})"
    if isinstance(tree, str):
        return "'" + tree[1:].replace("'", "''") + "'" if tree.startswith("'") else tree
    if not isinstance(tree, list):
        return {None: "NULL", True: "TRUE", False: "FALSE"}[tree]
    name, arguments = tree[0], [as_sql(part) for part in tree[1:]]
    if name == "cast":
        return f"CAST({arguments[0]} AS {tree[2]})"
    if name == "case":
        branches = "".join(f" WHEN {arguments[i]} THEN {arguments[i + 1]}" for i in range(0, len(arguments) - 1, 2))
        return f"(CASE{branches}{' ELSE ' + arguments[-1] if len(arguments) % 2 else ''} END)"
    if name == "in":
        return f"({arguments[0]} IN ({', '.join(arguments[1:])}))"
    if name == "extract":
        return f"extract({arguments[0]} FROM {arguments[1]})"
    if name in POSTFIX:
        return f"({arguments[0]} {name.upper()})"
    if name in ("and", "or", "not") or " " in name or not name[0].isalpha():
        return f"({name.upper()} {arguments[0]})" if len(arguments) == 1 else "(" + f" {name.upper()} ".join(arguments) + ")"
    return f"{'pg_catalog.position' if name == 'position' else name}({', '.join(arguments)})"


def has_column(tree):
    return any(map(has_column, tree[1:])) if isinstance(tree, list) else isinstance(tree, str) and not tree.startswith("'")
