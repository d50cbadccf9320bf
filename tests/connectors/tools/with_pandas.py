"""pandas and SQLAlchemy's ORM: reflection, queries and writes."""

import pandas
import sqlalchemy
from sqlalchemy.dialects.postgresql import insert
from sqlalchemy.ext.automap import automap_base
from sqlalchemy.orm import Session
from steps import DATABASE, HOST, PORT, USER, show

engine = sqlalchemy.create_engine(f"postgresql+psycopg://{USER}@{HOST}:{PORT}/{DATABASE}")
base = automap_base()
base.prepare(autoload_with=engine)
Author, Post = base.classes.authors, base.classes.posts
inspector = sqlalchemy.inspect(engine)


def append(first, method=None):
    frame = pandas.DataFrame({"id": [first, first + 1], "name": ["Dée", "'"], "born": pandas.to_datetime(["2000-01-01", None])})
    frame.to_sql("authors", engine, if_exists="append", index=False, method=method)


def upsert(table, connection, names, rows):
    statement = insert(table.table).values([dict(zip(names, row, strict=True)) for row in rows])
    connection.execute(statement.on_conflict_do_update(index_elements=["id"], set_={"name": statement.excluded.name}))


def insert_missing():
    statement = insert(Author).values([{"id": 1, "name": "Nobody"}, {"id": 12, "name": "Lu"}])
    with engine.begin() as connection:
        return connection.execute(statement.on_conflict_do_nothing(index_elements=["id"]).returning(Author.id)).all()


def copy():
    pandas.read_sql("SELECT id, title, at, score FROM posts", engine).to_sql("copied", engine, index=False)
    return pandas.read_sql_table("copied", engine).sort_values("id").to_dict("records")


def write():
    with Session(engine) as session, session.begin():
        session.add_all([Post(id=n, author_id=3, title="new", tags=["a"], meta={"n": n}) for n in (10, 11)])
        session.get(Author, 2).name = "Bo"
        session.delete(session.get(Post, 4))
        return session.execute(sqlalchemy.update(Post).where(Post.author_id == Author.id, Author.active).values(price=1)).rowcount


counts = (
    sqlalchemy.select(Author, sqlalchemy.func.count(Post.id)).outerjoin(Post, Post.author_id == Author.id).group_by(Author.id)
)
show(
    objects=lambda: (sorted(inspector.get_table_names()), sorted(inspector.get_view_names())),
    columns=lambda: [inspector.get_columns(name) for name in ("authors", "posts", "per_author")],
    rows=lambda: pandas.read_sql_table("posts", engine).sort_values("id").to_dict("records"),
    counts=lambda: pandas.read_sql(counts.where(Author.id < 9).order_by(Author.id), engine).to_dict("records"),
    append=lambda: (append(4), append(6, "multi"), append(1, upsert)),
    insert_missing=lambda: [tuple(row) for row in insert_missing()],
    copy=copy,
    write=write,
)
