// node-postgres with pg-cursor:  with_node.js HOST PORT. Prints the results as JSON.
const pg = require("pg");
const Cursor = require("pg-cursor");

const LONG = "SELECT sum(a + b + c) FROM generate_series(1, 9999) a, generate_series(1, 9999) b, generate_series(1, 9999) c";
const [host, port] = process.argv.slice(2);
const way = { host, port: Number(port), user: "me", database: "weir" };

async function stateOf(session, sql) {
  try {
    await session.query(sql);
  } catch (error) {
    return error.code;
  }
  return "none";
}

async function main() {
  const answers = {};
  const pool = new pg.Pool({ ...way, max: 1 });
  const session = await pool.connect();
  answers["every type"] = Object.values((await session.query("SELECT * FROM every_type")).rows[0]);
  const query = {
    name: "customers",
    text: "SELECT customer, worth FROM per_customer WHERE sales >= $1 AND worth > $2 AND last_sale > $3 AND customer <> ALL($4) ORDER BY 1",
    values: [2, "25.5", new Date("2026-03-29T01:00:00Z"), ["bob", "eve"]],
    rowMode: "array",
  };
  answers["parameters"] = (await session.query(query)).rows;
  answers["again"] = (await session.query({ ...query, values: [3, 0, new Date(0), []] })).rows;
  answers["text"] = (await session.query({ text: "SELECT $1::text, $2::jsonb, $3::int", values: ["it's; --", { a: [1] }, null], rowMode: "array" })).rows;
  answers["several"] = (await session.query("SELECT 1 AS a; SELECT 2 AS b")).map((one) => one.rows[0]);
  await session.query("BEGIN");
  answers["aborted"] = [await stateOf(session, "SELECT 1 / 0"), await stateOf(session, "SELECT 1")];
  await session.query("ROLLBACK");
  const cursor = session.query(new Cursor("SELECT id FROM sales WHERE id > $1 ORDER BY id", [0], { rowMode: "array" }));
  answers["pages"] = [];
  for (let page = await cursor.read(4); page.length > 0; page = await cursor.read(4)) answers["pages"].push(page.map((row) => row[0]));
  await cursor.close();
  answers["afterwards"] = (await session.query("SELECT count(*) FROM sales")).rows[0].count;
  session.release();
  await pool.end();
  const hasty = new pg.Client({ ...way, statement_timeout: 500 });
  await hasty.connect();
  answers["out of time"] = [await stateOf(hasty, LONG), await stateOf(hasty, "SELECT 1")];
  await hasty.end();
  console.log(JSON.stringify(answers));
}

main();
