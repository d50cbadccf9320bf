"""Ibis's introspection and queries."""

import ibis
from ibis import _
from steps import DATABASE, HOST, PORT, USER, show

db = ibis.postgres.connect(host=HOST, port=PORT, user=USER, database=DATABASE)
authors, posts = db.table("authors"), db.table("posts")


def rows(table):
    return table.order_by(table.columns[0]).execute().to_dict("records")


def copy():
    table = db.create_table("cheap", posts.filter(_.price < 5).select("id", "title"))
    db.insert("cheap", posts.filter(_.id == 1).select("id", "title"))
    result = rows(db.create_view("cheap_titles", table.select("title")))
    db.drop_view("cheap_titles")
    db.drop_table("cheap")
    return result


show(
    objects=lambda: (sorted(db.list_tables()), db.current_catalog, db.current_database, db.list_databases(like="public")),
    schemas=lambda: [db.get_schema(name) for name in ("authors", "posts", "per_author")],
    rows=lambda: rows(posts),
    arrow=lambda: authors.order_by("id").to_pyarrow().to_pylist(),
    filters=lambda: rows(posts.filter(_.title.lower().contains("s"), _.price.between(1, 20) | _.at.isnull()).select("id")),
    view=lambda: rows(authors.join(db.table("per_author"), _.id == db.table("per_author").author_id).select("name", "total")),
    groups=lambda: rows(
        authors.left_join(posts, authors.id == posts.author_id)
        .group_by("name")
        .agg(n=_.title.nunique(), mean=_.price.mean(), paid=_.price.sum(where=_.price > 5), middle=_.score.median())
    ),
    anti_join=lambda: rows(authors.anti_join(posts, authors.id == posts.author_id)),
    windows=lambda: rows(posts.select("id", rank=ibis.row_number().over(group_by="author_id", order_by="id"), all=_.price.sum())),
    times=lambda: rows(
        posts.select("id", _.at.date(), _.at.year(), _.at.truncate("M"), _.at.strftime("%Y/%m"), _.at.day_of_week.index())
    ),
    text=lambda: rows(
        posts.select("id", _.title.re_extract(r"(\w+)s", 1), _.title.split(" "), _.title.substr(1, 3), _.title.length())
    ),
    arrays=lambda: rows(posts.select(tag=_.tags.unnest()).tag.value_counts()),
    json=lambda: rows(posts.select("id", lang=_.meta["lang"].str, stars=_.meta["stars"].int)),
    sets=lambda: rows(posts.select(id=_.author_id).difference(db.table("per_author").select(id=_.author_id))),
    copy=copy,
)
