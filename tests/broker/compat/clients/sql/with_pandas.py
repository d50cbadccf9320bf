"""pandas over SQLAlchemy:  with_pandas.py HOST PORT. Prints the results as JSON."""

import pandas
import sqlalchemy
from questions import HOST, PORT, tell

engine = sqlalchemy.create_engine(f"postgresql+psycopg2://me@{HOST}:{PORT}/weir")
SALES = sqlalchemy.text("SELECT customer, price, at FROM sales WHERE id > :first ORDER BY id")
sales = pandas.read_sql(SALES, engine, params={"first": 4}, parse_dates=["at"], index_col="customer")
table = pandas.read_sql_table("per_customer", engine, columns=["customer", "sales", "worth", "last_sale"]).sort_values("customer")
parts = pandas.read_sql_query(
    "SELECT id FROM sales ORDER BY id", engine.connect().execution_options(stream_results=True), chunksize=4
)


def replace(**columns):
    pandas.DataFrame(columns).to_sql("targets", engine, if_exists="replace", index=False)
    return pandas.read_sql_table("targets", engine).to_numpy().tolist()


replaced = [replace(amount=[1]), replace(amount=[2]), replace(amount=["many"], year=[2026])]
with engine.begin() as connection:
    connection.execute(sqlalchemy.text("DROP TABLE targets"))
tell(
    {
        "sales": [len(sales), float(sales["price"].sum()), sales["at"].max().isoformat()],
        "types": [str(kind) for kind in table.dtypes],
        "table": table.drop(columns="last_sale").to_numpy().tolist(),
        "parts": [part["id"].tolist() for part in parts],
        "replaced": replaced,
    }
)
