"""psycopg 3:  with_psycopg3.py HOST PORT. Prints the results as JSON."""

import psycopg
from questions import COPY, EVERY_TYPE, HOST, LONG, MISTAKES, PORT, tell, until_over

PARAMETERS = "SELECT customer, worth FROM per_customer WHERE sales >= %s AND customer <> %s AND last_sale > %s ORDER BY customer"


def state_of(session: psycopg.Connection, sql: str) -> str | None:
    try:
        session.execute(sql)  # type: ignore[arg-type]
    except psycopg.Error as error:
        return error.sqlstate
    return "none"


with psycopg.connect(host=HOST, port=PORT, user="me", dbname="weir", autocommit=True) as session:
    answers: dict[str, object] = {}
    text = session.execute(EVERY_TYPE)
    answers["names"] = [column.name for column in text.description or []]
    answers["every type"] = text.fetchone()
    answers["every type, binary"] = session.cursor(binary=True).execute(EVERY_TYPE).fetchone()
    moment = session.execute("SELECT max(at) - INTERVAL '3 hours' FROM sales").fetchone()
    assert moment is not None
    answers["parameters"] = session.execute(PARAMETERS, (2, "bob", moment[0])).fetchall()
    answers["again"] = [
        session.execute("SELECT customer FROM per_customer WHERE sales > %s ORDER BY 1", (n % 4,), prepare=True).fetchall()
        for n in range(8)
    ]
    answers["text"] = session.execute("SELECT %s, %s::text IS NULL", ("it's; DROP VIEW per_customer --", None)).fetchone()
    answers["array"] = session.execute(
        "SELECT customer FROM per_customer WHERE customer = ANY(%s) ORDER BY 1", (["bob", "dan", "eve"],)
    ).fetchall()
    answers["mistakes"] = [state_of(session, sql) for sql in MISTAKES]
    session.autocommit = False
    answers["aborted"] = [state_of(session, "SELECT 1 / 0"), state_of(session, "SELECT 1"), session.info.transaction_status.name]
    session.rollback()
    with session.transaction():
        try:
            with session.transaction():  # a savepoint
                session.execute("SELECT 1 / 0")
        except psycopg.errors.DivisionByZero:
            answers["savepoint"] = session.execute("SELECT 'goes on'").fetchone()
    with session.cursor().copy(COPY) as lines:
        answers["copy"] = b"".join(bytes(line) for line in lines).decode()
    with session.cursor(name="pages") as pages:
        pages.execute("SELECT id FROM sales ORDER BY id")
        answers["pages"] = [[row[0] for row in pages.fetchmany(4)] for _ in range(4)]
    session.rollback()
    session.autocommit = True
    stop_canceling = until_over(session.cancel_safe)
    answers["cancelled"] = state_of(session, LONG)
    stop_canceling()
    answers["afterwards"] = session.execute("SELECT count(*) FROM sales").fetchone()
tell(answers)
