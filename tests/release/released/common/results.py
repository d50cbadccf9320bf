"""What clients and external systems see of a deployment. A result is named "KIND SUBJECT", and is a sorted list of strings."""

import json

from release.released.common.lake_table import lake_rows
from support.waiting import Failure, eventually


def fields(entries, *names):
    return [[entry.get(name) for name in names] for entry in entries]


def read(deployment, name):
    node = deployment[0]
    kind, _, subject = name.partition(" ")
    readers = {
        "rows": lambda: node.rows(subject),
        "query": lambda: node.sql(deployment.queries[subject])["rows"],
        "topic": lambda: node.sink_rows(subject),
        "postgres": lambda: deployment.database.query(f"SELECT * FROM mart.{subject}"),
        "lake": lambda: lake_rows(deployment.work, subject),
        "alert": lambda: fields(node.request(f"/api/firings?alert={subject}")["firings"], "kind", "state", "row", "due"),
        "messages": deployment.messages,
        "objects": lambda: fields(node.objects().values(), "name", "kind", "unit"),
        "dashboard": lambda: fields(node.request(f"/api/dashboards/{subject}")["panels"], "kind", "title", "sql"),
        "schemas": lambda: fields(node.request("/registry/schemas"), "subject", "version", "id", "schema", "references"),
    } | deployment.readers(subject)
    return sorted(one if isinstance(one, str) else json.dumps(one, ensure_ascii=False) for one in readers[kind]())


def difference(deployment, name, expected):
    try:
        extra = read(deployment, name)
    except (OSError, Failure) as error:
        return f"{name}: {error}"
    missing = []
    for row in expected:
        if row in extra:
            extra.remove(row)
        else:
            missing.append(row)
    return f"{name}: missing {missing!s:.600}, unexpected {extra!s:.600}" if missing or extra else None


def expect(deployment, expected, step):
    """Returns after one pass in which all results agree, so a result that is only briefly right does not count."""
    wrong = {}

    def compare(names):
        return {name: text for name in names if (text := difference(deployment, name, expected[name]))}

    def agrees():
        nonlocal wrong
        wrong = compare(wrong) or compare(expected)
        return not wrong

    eventually(agrees, what=lambda: "\n".join([f"the results {step}; {len(wrong)} of {len(expected)} differ", *wrong.values()]))
