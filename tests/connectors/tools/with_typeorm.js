// TypeORM's introspection, queries and writes.
const { ArrayContains, Between, DataSource, EntitySchema, ILike, In, IsNull, Not, Table, TableColumn } = require("typeorm");
const { server, show } = require("./steps.js");

const optional = (type, more) => ({ type, nullable: true, ...more });
const Author = new EntitySchema({
  name: "authors",
  columns: {
    id: { type: "int", primary: true },
    name: { type: "text" },
    born: optional("date"),
    active: { type: "boolean", default: true },
  },
  relations: { posts: { type: "one-to-many", target: "posts", inverseSide: "author" } },
});
const Post = new EntitySchema({
  name: "posts",
  columns: {
    id: { type: "bigint", primary: true },
    author_id: optional("int"),
    title: { type: "text" },
    price: optional("numeric", { precision: 10, scale: 2, default: 0 }),
    at: optional("timestamptz"),
    tags: optional("text", { array: true }),
    meta: optional("jsonb"),
    token: optional("uuid"),
    reading: optional("interval"),
  },
  relations: { author: { type: "many-to-one", target: "authors", joinColumn: { name: "author_id" } } },
});

async function main() {
  const source = new DataSource({ type: "postgres", ...server, username: server.user, entities: [Author, Post] });
  await source.initialize();
  const [authors, posts, runner] = [source.getRepository(Author), source.getRepository(Post), source.createQueryRunner()];
  const order = { id: "ASC" };
  const ids = async (where) => (await posts.find({ where, order })).map((post) => post.id);
  await show({
    objects: async () => [await runner.hasTable("posts"), await runner.hasColumn("posts", "at"), await runner.hasSchema("x")],
    authors: () => runner.getTable("authors"),
    posts: () => runner.getTable("posts"),
    rows: () => posts.find({ order }),
    filters: () => ids([{ title: ILike("%KAFKA%") }, { price: Between(1, 5), author_id: Not(In([2, 3])) }, { at: IsNull() }]),
    arrays: () => ids({ tags: ArrayContains(["sql"]), author: { name: "Ann" } }),
    page: () => authors.findAndCount({ relations: { posts: true }, order, skip: 1, take: 2 }),
    exists: () => authors.existsBy({ name: "Bob" }),
    aggregates: async () => [await posts.sum("price"), await posts.average("price", { author_id: 1 })],
    groups: () =>
      authors
        .createQueryBuilder("a")
        .leftJoin("a.posts", "p")
        .addSelect("count(p.id)", "n")
        .groupBy("a.id")
        .orderBy("a.id")
        .getRawMany(),
    view: () => source.createQueryBuilder().from("per_author", "v").where("v.total > :least", { least: 1 }).getRawMany(),
    insert: () => authors.save({ id: 4, name: "Dée" }),
    types: () => posts.save({ id: "10", author_id: 4, title: "'", at: new Date(1e12), tags: ['a"b'], meta: { n: [1] } }),
    save: () => authors.save({ id: 4, born: "2000-01-01" }),
    upsert: async () => (await authors.upsert([{ id: 1, name: "Anne" }, { id: 5, name: "Eve" }], ["id"])).raw,
    increment: () => source.transaction((manager) => manager.increment(Post, { author_id: 1 }, "price", 2)),
    delete: () => posts.delete({ at: IsNull() }),
    migrate: async () => {
      await runner.createTable(new Table({ name: "notes", columns: [{ name: "id", type: "int", isPrimary: true }] }));
      await runner.addColumn("notes", new TableColumn({ name: "stars", type: "int", default: 3 }));
      const table = await runner.getTable("notes");
      await runner.dropTable("notes");
      return table.columns.map((column) => [column.name, column.type, column.default, column.isPrimary]);
    },
  });
  await runner.release();
  await source.destroy();
}
main();
