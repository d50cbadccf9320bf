"""SQLAlchemy 2 over psycopg 2 and psycopg 3:  with_sqlalchemy.py HOST PORT. Prints the results as JSON."""

import sqlalchemy as sa
from questions import EVERY_TYPE, HOST, PORT, tell


def ask(driver):
    engine = sa.create_engine(f"postgresql+{driver}://me@{HOST}:{PORT}/weir")
    found = sa.inspect(engine)
    answers = {
        "dialect": [engine.dialect.name, engine.dialect.default_schema_name],
        "schemas": "public" in found.get_schema_names(),
        "views": sorted(found.get_view_names()),
        "tables": found.get_table_names(),
        "has": [found.has_table("per_customer"), found.has_table("nothing")],
        "columns": [[column["name"], str(column["type"]), column["nullable"]] for column in found.get_columns("every_type")],
        "keys": [
            found.get_pk_constraint("per_customer")["constrained_columns"],
            found.get_foreign_keys("per_customer"),
            found.get_indexes("per_customer"),
        ],
        "definition": "GROUP BY customer" in found.get_view_definition("per_customer"),
    }
    per_customer = sa.Table("per_customer", sa.MetaData(), autoload_with=engine)
    with engine.connect() as session:
        answers["every type"] = [*session.execute(sa.text(EVERY_TYPE)).one()]
        query = sa.select(per_customer.c.customer, per_customer.c.worth).where(
            per_customer.c.sales >= 2, per_customer.c.customer.in_(["ann", "cleo"])
        )
        answers["parameters"] = [[*row] for row in session.execute(query.order_by(per_customer.c.worth.desc()).limit(1))]
        answers["total"] = session.scalar(sa.select(sa.func.sum(per_customer.c.worth)))
        pages = session.execution_options(stream_results=True).execute(sa.text("SELECT id FROM sales ORDER BY id"))
        answers["pages"] = [[row[0] for row in page] for page in pages.partitions(4)]
        try:
            session.execute(sa.text("SELECT nothing FROM per_customer"))
        except sa.exc.ProgrammingError as error:
            answers["mistake"] = str(error.orig).split("\n", maxsplit=1)[0]
        session.rollback()
        answers["afterwards"] = session.scalar(sa.text("SELECT count(*) FROM sales"))
    return answers


tell({driver: ask(driver) for driver in ("psycopg2", "psycopg")})
