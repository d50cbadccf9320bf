"""psycopg 2:  with_psycopg2.py HOST PORT. Prints the results as JSON."""

import io

import psycopg2
from questions import COPY, EVERY_TYPE, HOST, LONG, MISTAKES, PORT, tell, until_over

PARAMETERS = "SELECT customer, worth FROM per_customer WHERE sales >= %(least)s AND customer <> %(not)s ORDER BY customer"


def state_of(session, sql):
    with session.cursor() as cursor:
        try:
            cursor.execute(sql)
        except psycopg2.Error as error:
            return error.pgcode
    return "none"


def rows_of(session, sql, values=None):
    with session.cursor() as cursor:
        cursor.execute(sql, values)
        return cursor.fetchall()


session = psycopg2.connect(host=HOST, port=PORT, user="me", dbname="weir")
session.set_session(isolation_level="SERIALIZABLE", readonly=True, autocommit=True)
answers = {
    "every type": rows_of(session, EVERY_TYPE)[0],
    "parameters": rows_of(session, PARAMETERS, {"least": 2, "not": "bob"}),
    "text": rows_of(session, "SELECT %s, %s IS NULL", ("it's; DROP VIEW per_customer --", None))[0],
    "array": rows_of(session, "SELECT customer FROM per_customer WHERE customer = ANY(%s) ORDER BY 1", (["bob", "dan", "eve"],)),
    "mistakes": [state_of(session, sql) for sql in MISTAKES],
}
session.autocommit = False
answers["aborted"] = [state_of(session, "SELECT 1 / 0"), state_of(session, "SELECT 1")]
session.rollback()
with session.cursor() as cursor:
    lines = io.StringIO()
    cursor.copy_expert(COPY, lines)
    answers["copy"] = lines.getvalue()
with session.cursor(name="pages") as pages:
    pages.itersize = 4
    pages.execute("SELECT id FROM sales ORDER BY id")
    answers["one by one"] = [row[0] for row in pages]
session.rollback()
stop_canceling = until_over(session.cancel)
answers["cancelled"] = state_of(session, LONG)
stop_canceling()
session.rollback()
answers["afterwards"] = rows_of(session, "SELECT count(*) FROM sales")[0]
tell(answers)
