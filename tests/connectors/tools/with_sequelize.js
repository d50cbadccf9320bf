// Sequelize's introspection, queries and writes.
const { DataTypes: types, Op, Sequelize, col, fn } = require("sequelize");
const { server, show } = require("./steps.js");

const options = { logging: false, define: { timestamps: false } };
const db = new Sequelize({ dialect: "postgres", ...server, username: server.user, ...options });
const key = (type) => ({ type, primaryKey: true });
const Author = db.define("author", { id: key(types.INTEGER), name: types.TEXT, born: types.DATEONLY, active: types.BOOLEAN });
const Post = db.define("post", {
  id: key(types.BIGINT),
  title: types.TEXT,
  price: types.DECIMAL(10, 2),
  at: types.DATE,
  tags: types.ARRAY(types.TEXT),
  meta: types.JSONB,
  token: types.UUID,
});
const Totals = db.define("totals", { author_id: key(types.INTEGER), total: types.DECIMAL }, { tableName: "per_author" });
Author.hasMany(Post, { foreignKey: "author_id" });
Author.hasOne(Totals, { foreignKey: "author_id" });

const schema = db.getQueryInterface();
const order = ["id"];
const ids = async (where) => (await Post.findAll({ where, order })).map((post) => post.id);
const sorted = (object) => Object.entries(object).sort();

show({
  tables: async () => (await schema.showAllTables()).sort(),
  posts: async () => sorted(await schema.describeTable("posts")),
  per_author: async () => sorted(await schema.describeTable("per_author")),
  indexes: () => schema.showIndex("posts"),
  references: () => schema.getForeignKeyReferencesForTable("posts"),
  rows: () => Post.findAll({ order }),
  filters: () => ids({ [Op.or]: [{ title: { [Op.iLike]: "%KAFKA%" } }, { price: { [Op.between]: [1, 5] } }, { at: null }] }),
  arrays: () => ids({ tags: { [Op.contains]: ["sql"] }, id: [1, 3] }),
  json: () => ids({ "meta.lang": "en", meta: { stars: { [Op.gt]: 3 } } }),
  page: () => Author.findAndCountAll({ include: { model: Post, required: true }, distinct: true, order, offset: 1, limit: 2 }),
  view: () => Author.findAll({ include: Totals, order }),
  aggregates: async () => [await Post.sum("price"), await Post.max("at")],
  groups: () =>
    Author.findAll({
      attributes: { include: [[fn("count", col("posts.id")), "n"]] },
      include: { model: Post, attributes: [] },
      group: "author.id",
      order,
    }),
  create: () => Author.create({ id: 4, name: "Dée" }),
  bulk: () => Post.bulkCreate([10, 11].map((id) => ({ id, title: "'", at: new Date(1e12), tags: ['a"b'], meta: { n: [id] } }))),
  save: () => db.transaction(async (transaction) => (await Author.findByPk(4)).update({ born: "2000-01-01" }, { transaction })),
  upsert: async () => [await Author.upsert({ id: 1, name: "Anne" }), await Author.upsert({ id: 5, name: "Eve" })],
  increment: async () => (await Post.increment({ price: 2 }, { where: { id: 1 } }))[0],
  destroy: () => Post.destroy({ where: { at: null } }),
  migrate: async () => {
    const Note = await db.define("note", { id: key(types.INTEGER), text: types.TEXT }).sync();
    await schema.addColumn("notes", "stars", { type: types.INTEGER, defaultValue: 3 });
    const columns = sorted(await schema.describeTable("notes"));
    await Note.drop();
    return columns;
  },
}).then(() => db.close());
