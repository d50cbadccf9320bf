"""psqlODBC through pyodbc:  with_odbc.py HOST PORT. Prints the results as JSON."""

import datetime
import decimal

import pyodbc
from questions import HOST, LONG, MISTAKES, PORT, tell, until_over

WAY = f"Driver={{PostgreSQL Unicode}};Server={HOST};Port={PORT};Uid=me;Database=weir;"
PARAMETERS = """SELECT customer, worth FROM per_customer
    WHERE sales >= ? AND worth > ? AND customer <> ? AND last_sale > ? ORDER BY customer"""


def state_of(session, sql):
    try:
        session.execute(sql).fetchall()
    except pyodbc.Error as error:
        return error.args[0]
    return "none"


session = pyodbc.connect(WAY, autocommit=True)
look = session.cursor()
answers = {
    "tables": sorted((row.table_name, row.table_type) for row in look.tables(schema="public")),
    "columns": [[row.column_name, row.type_name, row.nullable] for row in look.columns(table="every_type")],
    "keys": [row.column_name for row in look.primaryKeys(table="per_customer")],
    "foreign keys": [look.foreignKeys(table="sales").fetchall(), look.foreignKeys(foreignTable="sales").fetchall()],
    "indexes": [row.index_name for row in look.statistics(table="per_customer")],
    "types": "numeric" in [row.type_name for row in look.getTypeInfo()],
    "every type": list(
        session.execute(
            "SELECT small, whole, big, exact, price, float, words, yes, nothing, day, local FROM every_type"
        ).fetchone()
    ),
    "parameters": [
        list(row)
        for row in session.execute(
            PARAMETERS,
            (2, decimal.Decimal("25.5"), "bob", datetime.datetime(2026, 3, 29, 1)),
        )
    ],
    "mistakes": [state_of(session, sql) for sql in MISTAKES],
}
session.autocommit = False
answers["aborted"] = [state_of(session, "SELECT 1 / 0"), state_of(session, "SELECT 1")]
session.rollback()
session.autocommit = True
with pyodbc.connect(WAY + "UseDeclareFetch=1;Fetch=4", autocommit=True) as pages:
    answers["one by one"] = [row.id for row in pages.execute("SELECT id FROM sales WHERE id > ? ORDER BY id", 2)]
cursor = session.cursor()
stop_canceling = until_over(cursor.cancel)
try:
    cursor.execute(LONG)
except pyodbc.Error as error:
    answers["cancelled"] = error.args[0]
stop_canceling()
answers["afterwards"] = session.execute("SELECT count(*) FROM sales").fetchone()[0]
tell(answers)
