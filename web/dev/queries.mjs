// A minimal SQL mock: SELECT of columns or count(*) from one relation, with comparisons joined by AND. It is not a model of the
// real engine; it only gives the console rows, progress and errors.
import { columns, hidden } from './log.mjs';

const kChunkInterval = 15; // ms between chunks
const kRecordsPerChunk = 5000; // records of the synthetic topic scanned per chunk

const mistake = (sql, word, sentence, hint) => {
  const at = sql.search(new RegExp(`\\b${word}\\b`));
  const begin = sql.lastIndexOf('\n', at) + 1;
  const end = sql.indexOf('\n', at);
  const label = `line ${sql.slice(0, at).split('\n').length}: `;
  return `${sentence}\n${label}${sql.slice(begin, end < 0 ? undefined : end)}\n${' '.repeat(label.length + at - begin)}^ ${hint}`;
};

const type_of = (value) => (typeof value === 'number' ? (Number.isInteger(value) ? 'bigint' : 'numeric') : 'text');
const cell = (value) => (value == null ? null : typeof value === 'object' ? JSON.stringify(value) : String(value));

const relation = (mock, name) => {
  if (/^topics\."?shop\.events"?$/.test(name)) return { columns, hidden, log: mock.log };
  if (name === 'events') return { columns, hidden, log: mock.log };
  const rows = mock.rows(name)?.map(([, row]) => row);
  if (!rows || name.startsWith('~')) return null;
  return {
    columns: Object.entries(rows[0] ?? { nothing: '' }).map(([column, value]) => [column, type_of(value)]),
    hidden: [],
    rows,
  };
};

const kQuery =
  /^\s*select\s+([\s\S]+?)\s+from\s+([\w."]+)(?:\s+where\s+([\s\S]+?))?(?:\s+order\s+by\s+(\w+)(\s+desc)?[^]*?)?(?:\s+limit\s+(\d+))?(?:\s+offset\s+(\d+))?[\s;]*$/i;

// Parses a query. Returns { error } if it is invalid.
const read = (mock, sql) => {
  const bare = sql.replace(/--[^\n]*/g, '');
  const [, list, from, where, order, descending, limit, offset] = kQuery.exec(bare) ?? [];
  if (!list)
    return {
      error: mistake(sql, /\w+/.exec(bare)?.[0] ?? '', 'syntax error', 'expected SELECT, CREATE, DROP, SHOW or EXPLAIN'),
    };
  const source = relation(mock, from);
  if (!source) return { error: mistake(sql, from, `relation "${from}" does not exist`, 'did you mean "events"?') };
  const known = new Map([...source.columns, ...source.hidden]);
  const conditions = [];
  for (const text of (where ?? '')
    .replace(/[()]/g, ' ')
    .split(/\s+and\s+/i)
    .filter((one) => one.trim())) {
    const [, column, sign, value] = /^\s*(\w+)\s*(<=|>=|<>|=|<|>)\s*'?([^']*?)'?\s*$/.exec(text) ?? [];
    if (!known.has(column)) {
      const near = [...known.keys()].find((name) => name.startsWith((column ?? '').slice(0, 3))) ?? 'event';
      return { error: mistake(sql, column ?? text.trim(), `column "${column}" does not exist`, `did you mean "${near}"?`) };
    }
    conditions.push({ column, sign, value });
  }
  const shown = list.split(',').flatMap((one) => (one.trim() === '*' ? source.columns.map(([name]) => name) : [one.trim()]));
  const wrong = shown.find((name) => !known.has(name) && name !== 'count(*)');
  if (wrong) return { error: mistake(sql, wrong, `column "${wrong}" does not exist`, `did you mean "${source.columns[0][0]}"?`) };
  return { source, known, conditions, shown, order, descending, limit: Number(limit ?? Infinity), offset: Number(offset ?? 0) };
};

const holds = ({ column, sign, value }, row) => {
  const [a, b] = typeof row[column] === 'number' ? [row[column], Number(value)] : [String(row[column]), value];
  return { '=': a === b, '<>': a !== b, '<': a < b, '>': a > b, '<=': a <= b, '>=': a >= b }[sign];
};

function* rows_of({ source, conditions }) {
  if (source.rows) return yield* source.rows;
  const bound = (sign, column) => conditions.find((one) => one.column === column && one.sign === sign)?.value;
  const [since, until] = [bound('>=', '_timestamp'), bound('<', '_timestamp')];
  const partition = bound('=', '_partition');
  const from = Math.max(since ? source.log.offset_at(Date.parse(since)) : 0, Number(bound('>=', '_offset') ?? 0));
  const to = until ? source.log.offset_at(Date.parse(until)) : source.log.next();
  for (let offset = from; offset < to; ++offset) {
    for (let one = 0; one < 6; ++one) if (partition == null || Number(partition) === one) yield source.log.row(one, offset);
  }
}

const describe = ({ shown, known }) =>
  shown.map((name) => ({ name: name === 'count(*)' ? 'count' : name, type: known.get(name) ?? 'bigint' }));

const answer_select = async (query, tell, is_gone) => {
  tell({ columns: describe(query) });
  const counts = query.shown[0] === 'count(*)';
  const found = [];
  let [looked, given, fresh, total] = [0, 0, [], 0];
  const all = query.source.rows?.length ?? query.source.log.next() * 6;
  const give = (row) => {
    if (++total <= query.offset || given >= query.limit) return;
    ++given;
    fresh.push(query.shown.map((name) => cell(row[name])));
  };
  const flush = () => {
    if (fresh.length) tell({ rows: fresh });
    fresh = [];
  };
  for (const row of rows_of(query)) {
    ++looked;
    if (query.conditions.every((condition) => holds(condition, row))) {
      if (counts) ++total;
      else if (query.order) found.push(row);
      else give(row);
    }
    if (!query.order && given >= query.limit) break;
    if (looked % kRecordsPerChunk) continue;
    flush();
    tell({ progress: { read: looked, remaining: Math.max(0, all - looked) } });
    await new Promise((done) => setTimeout(done, kChunkInterval));
    if (is_gone()) return;
  }
  const sign = query.descending ? -1 : 1;
  if (query.order)
    found.sort((a, b) => (a[query.order] < b[query.order] ? -1 : a[query.order] > b[query.order] ? 1 : 0) * sign).forEach(give);
  if (counts) fresh.push([String(total)]);
  flush();
  tell({ progress: { read: query.source.rows ? 0 : looked, remaining: 0 } });
  tell({ end: { tag: `SELECT ${counts ? 1 : given}`, text: null, warning: null } });
};

const body_of = async (request) => {
  let text = '';
  for await (const piece of request) text += piece;
  return text;
};

// POST /api/query and /api/describe.
export const handle_sql = async (mock, request, response, path) => {
  const sql = await body_of(request);
  const refuse = (error) => {
    response.writeHead(400, { 'content-type': 'application/json' });
    response.end(JSON.stringify({ error }));
  };
  const tell = (line) => response.write(JSON.stringify(line) + '\n');
  const begin = () => response.writeHead(200, { 'content-type': 'application/x-ndjson' });
  const [, explained, change] =
    /^\s*(?:(explain)|(create\s+(?:\w+\s+)*?(?:view|source|alert)|drop\s+(?:materialized\s+)?\w+))\b/i.exec(sql) ?? [];
  if (change) {
    begin();
    tell({ end: { tag: change.toUpperCase(), text: null, warning: null } });
    return response.end();
  }
  const query = read(mock, sql.replace(/^\s*explain\s/i, ''));
  if (query.error) return refuse(query.error);
  if (path === '/api/describe') {
    response.writeHead(200, { 'content-type': 'application/json' });
    return response.end(JSON.stringify({ columns: describe(query) }));
  }
  begin();
  if (explained) tell({ end: { tag: 'EXPLAIN', text: `select ${query.shown.join(', ')}\n  source events`, warning: null } });
  else await answer_select(query, tell, () => response.destroyed);
  response.end();
};
