"""Session features through psycopg 3:  sessions.py HOST PORT. Prints the results as JSON."""

import psycopg
from questions import HOST, PORT, tell

TARGET = f"host={HOST} port={PORT} user=me dbname=weir"
PARAMETERS_MAX = 65535


def error_of(session, sql, parameters=None):
    try:
        session.execute(sql, parameters)
    except psycopg.Error as error:
        return error
    raise AssertionError(f"no error: {sql}")


def word_at_error(session, sql, parameters):
    """The word that the error's position points at, in the text as the driver sends it."""
    position = int(error_of(session, sql, parameters).diag.statement_position)
    return (sql % tuple(f"${number + 1}" for number in range(len(parameters))))[position - 1 :].split()[0]


answers = {}
with psycopg.connect(TARGET, autocommit=True) as session:
    session.execute("CREATE TABLE triples (a int, b int, c int)")
    rows = ",".join(["(%s,%s,%s)"] * (PARAMETERS_MAX // 3))
    session.execute(f"INSERT INTO triples VALUES {rows}", range(1, PARAMETERS_MAX + 1))
    answers["rows"] = list(session.execute("SELECT count(*), max(c) FROM triples").fetchone())
    listed = ",".join(["%s"] * PARAMETERS_MAX)
    answers["in"] = list(
        session.execute(f"SELECT count(*) FROM triples WHERE a IN ({listed})", range(2, PARAMETERS_MAX + 2)).fetchone()
    )
    answers["positions"] = [
        word_at_error(session, "SELECT %s, %s, oops", ["a long value, żółć", 7]),
        word_at_error(session, "SELECT %s, 1 + %s", ["a long value", "not a number"]),
    ]
    with psycopg.connect(TARGET) as reader:
        reader.read_only = True
        answers["read-only"] = error_of(reader, "INSERT INTO triples VALUES (%s, 0, 0)", [1]).sqlstate
    session.execute("DROP TABLE triples")
    session.execute("PREPARE twice (int) AS SELECT 2 * $1", binary=True)
    answers["prepared"] = list(session.execute("EXECUTE twice(21)", binary=True).fetchone())
with psycopg.connect(TARGET, options="-c statement_timeout=0.2s") as session:
    answers["timeout"] = error_of(session, "SELECT pg_sleep(%s)", [600]).sqlstate
tell(answers)
