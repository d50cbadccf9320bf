// Drizzle's introspection, queries and writes.
const { execFileSync } = require("node:child_process");
const fs = require("node:fs");
const path = require("node:path");
const { and, arrayContains, avg, between, count, eq, exists, gt, ilike, isNull, or, sum } = require("drizzle-orm");
const { relations, sql } = require("drizzle-orm");
const { drizzle } = require("drizzle-orm/node-postgres");
const pg = require("drizzle-orm/pg-core");
const { server, show } = require("./steps.js");

const authors = pg.pgTable("authors", { id: pg.integer().primaryKey(), name: pg.text(), born: pg.date(), active: pg.boolean() });
const posts = pg.pgTable("posts", {
  id: pg.bigint({ mode: "number" }).primaryKey(),
  author_id: pg.integer(),
  title: pg.text(),
  price: pg.numeric(),
  at: pg.timestamp({ withTimezone: true }),
  tags: pg.text().array(),
  meta: pg.jsonb(),
  token: pg.uuid(),
  reading: pg.interval(),
});
const totals = pg.pgView("per_author", { author_id: pg.integer(), total: pg.numeric() }).existing();
const schema = {
  authors,
  posts,
  ofAuthors: relations(authors, ({ many }) => ({ posts: many(posts) })),
  ofPosts: relations(posts, ({ one }) => ({ author: one(authors, { fields: [posts.author_id], references: [authors.id] }) })),
};
const db = drizzle({ connection: server, schema });
const own = eq(posts.author_id, authors.id);
const ids = (condition) => db.select({ id: posts.id }).from(posts).where(condition).orderBy(posts.id);

// The text of a view's query is not compared: PostgreSQL reformats it.
function pull() {
  const out = `pulled-${server.port}`;
  const url = `postgresql://${server.user}@${server.host}:${server.port}/${server.database}`;
  const kit = path.join(process.env.NODE_PATH, "drizzle-kit/bin.cjs");
  execFileSync(process.execPath, [kit, "pull", "--dialect=postgresql", `--url=${url}`, `--out=${out}`]);
  const { tables, views } = JSON.parse(fs.readFileSync(`${out}/meta/0000_snapshot.json`));
  return [Object.entries(tables).sort(), Object.entries(views).sort().map(([name, view]) => [name, view.columns])];
}

show({
  pull,
  rows: () => db.select().from(posts).orderBy(posts.id),
  filters: () => ids(or(ilike(posts.title, "%KAFKA%"), between(posts.price, "1", "5"), isNull(posts.at))),
  arrays: () => ids(and(arrayContains(posts.tags, ["sql"]), gt(posts.at, new Date("2026-03-29")))),
  view: () => db.select().from(authors).innerJoin(totals, eq(totals.author_id, authors.id)).orderBy(authors.id).offset(1),
  groups: () =>
    db
      .select({ name: authors.name, n: count(posts.id), sum: sum(posts.price), mean: avg(posts.price) })
      .from(authors)
      .leftJoin(posts, own)
      .groupBy(authors.id)
      .orderBy(authors.id),
  exists: () => db.$count(authors, exists(db.select().from(posts).where(own))),
  many: () => db.query.authors.findMany({ with: { posts: { orderBy: posts.id, limit: 5 } }, orderBy: authors.id }),
  one: () => db.query.posts.findFirst({ with: { author: true }, where: eq(posts.id, 3) }),
  prepared: () => ids(eq(posts.author_id, sql.placeholder("author"))).prepare("by_author").execute({ author: 1 }),
  insert: () => db.insert(authors).values({ id: 4, name: "Dée" }).returning(),
  types: () => db.insert(posts).values({ id: 10, title: "'", at: new Date(1e12), tags: ['a"b'], meta: { n: [1] } }).returning(),
  upsert: () =>
    db
      .insert(authors)
      .values([1, 5].map((id) => ({ id, name: "Eve" })))
      .onConflictDoUpdate({ target: authors.id, set: { name: sql`${authors.name} || excluded.name` } })
      .returning(),
  update: () => db.transaction((t) => t.update(posts).set({ price: sql`${posts.price} + 2` }).where(eq(posts.id, 1)).returning()),
  from: async () => (await db.update(posts).set({ title: authors.name }).from(authors).where(own)).rowCount,
  delete: () => db.delete(posts).where(isNull(posts.at)).returning({ id: posts.id }),
}).then(() => db.$client.end());
