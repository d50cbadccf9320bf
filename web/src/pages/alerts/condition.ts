// Turns the choices of the form into the query and the key of an alert.
import { kDay } from '../../dashboards/zone.js';
import { sql_literal } from '../../lib/command.js';
import { quoted } from '../../lib/names.js';
import { is_number, type Column } from '../../lib/query.js';

export type Mode = 'threshold' | 'absence' | 'lag' | 'sql';

export interface Condition {
  relation: string; // quoted for SQL
  column: string;
  comparison: string;
  value: string;
  key: string[]; // empty for the relation as a whole
  time: string;
  window: string; // the time column in the key of a view, of which only the latest value is compared; empty if there is none
  series: string[]; // the rest of that key
  is_latest: boolean; // compare only the latest record of each key
  minutes: number | null;
  group: string; // empty for all consumer groups
}
export interface Query {
  query: string;
  key: string[] | null;
  panel?: string; // the option that stores the choices for a panel
}

export const kComparisons = {
  '>': 'is above',
  '>=': 'is at least',
  '<': 'is below',
  '<=': 'is at most',
  '=': 'equals',
  '<>': 'does not equal',
};

export const is_time = ({ type }: Column): boolean => type.startsWith('timestamp');

const list_of = (names: string[]): string => names.map(quoted).join(', ');

export const unused_name = (name: string, taken: string[]): string =>
  taken.includes(name) ? unused_name(`${name}_`, taken) : name;

// The constant with which a column is compared, or null if `value` is not valid for it. A real would be widened to match a number.
const constant_of = (column: Column, value: string): string | null => {
  if (!is_number(column) || column.type.endsWith(']')) return value ? sql_literal(value) : null;
  if (!/^[-+]?(\d+\.?\d*|\.\d+)(e[-+]?\d+)?$/i.test(value.trim())) return null;
  return column.type === 'real' ? sql_literal(value.trim()) : value.trim();
};

// The query for the first row of each key in `order`.
const latest_rows = (items: string, from: string, key: string[], order: string): string =>
  key.length
    ? `SELECT DISTINCT ON (${list_of(key)}) ${items} FROM ${from} ORDER BY ${list_of(key)}, ${order}`
    : `SELECT ${items} FROM ${from} ORDER BY ${order} LIMIT 1`;

// A row from a fast clock would remain the latest, and hide the real ones. Until it is due, it counts only if it matches.
const kClockTolerance = "INTERVAL '5 minutes'";
const matches_or_is_due = (condition: string, time: string): string =>
  `CASE WHEN ${condition} THEN TIMESTAMPTZ '0001-01-01' ELSE ${time} END <= now()`;

// Like latest_rows(), but prefers the current rows, so that one matching row in the far future does not keep its key firing.
// `length` is that of the time's intervals in ms.
const latest_current_rows = (names: string[], from: string, key: string[], order: string, time: string, length = 0) => {
  const priority = unused_name('priority', names);
  const is_current = `${time} BETWEEN now() - INTERVAL '${3600 + Math.ceil(length / 500)} seconds' AND now() + INTERVAL '24 hours'`;
  const rows = `SELECT *, 1 AS ${priority} FROM due WHERE ${is_current}\n      UNION ALL SELECT *, 2 FROM due`;
  const latest = latest_rows(list_of(names), `(\n      ${rows}) AS candidates\n   `, key, `${priority}, ${order}`);
  return `WITH due AS (SELECT ${list_of(names)} FROM ${from.trimEnd()})\n    ${latest}`;
};

// A condition on now() before the search for the latest record would keep every record in memory, so it applies to these only.
const kNewestRows = 100;
const newest_rows = (names: string[], from: string, groups: string[], order: string): string => {
  const place = unused_name('place', names);
  const over = `${groups.length ? `PARTITION BY ${groups.join(', ')} ` : ''}ORDER BY ${order}`;
  const ranked = `SELECT ${list_of(names)}, row_number() OVER (${over}) AS ${place}\n    FROM ${from}`;
  return `SELECT ${list_of(names)} FROM (\n    ${ranked}) AS ranked WHERE ${place} <= ${kNewestRows}`;
};

// The clauses from FROM on that find the silent keys. The rows with NULL keep a key whose times are all in the future.
const silent_keys = (from: string, key: string[], time: { name: string; due: string; end: string }, minutes: number) => {
  const select = (cell: string) => `SELECT ${[...key.map(quoted), cell].join(', ')} FROM ${from}`;
  const rows = `${select(quoted(time.name))} WHERE ${time.due} <= now()\n    UNION ALL ${select('NULL')}`;
  const having = key.length ? `GROUP BY ${list_of(key)} HAVING` : 'HAVING count(*) > 0 AND';
  return `FROM (\n    ${rows}) AS due\n  ${having} coalesce(max(${time.end}), '0001-01-01') < now() - INTERVAL '${minutes} minutes'`;
};

// An average of numeric values has 16 fractional digits, which a message would show.
const is_padded = ({ type, scale }: Column): boolean => type === 'numeric' && scale == null;
const trimmed = (name: string): string => `trim_scale(${quoted(name)}) AS ${quoted(name)}`;

// A local time can be ahead by its unknown offset.
const due_time = (time: string, columns: Column[]): string => {
  const is_local = !/with time zone|timestamptz/.test(columns.find(({ name }) => name === time)?.type ?? '');
  return `${quoted(time)}${is_local ? "::timestamptz - INTERVAL '14 hours'" : ` - ${kClockTolerance}`}`;
};

const threshold = (condition: Condition, columns: Column[]): Query | null => {
  const { relation, column, comparison, value, key, time, window, series, is_latest } = condition;
  const compared = columns.find(({ name }) => name === column);
  if (!compared || !value) return null;
  const constant = constant_of(compared, value) ?? sql_literal(value);
  const names = [...new Set([...key, window, column])].filter(Boolean);
  const selected = list_of(names);
  const matches = `${quoted(column)} ${comparison} ${constant}`;
  let from = relation;
  if (is_latest) {
    const order = `${quoted(time)} DESC NULLS LAST, _offset DESC`;
    const read = [...new Set([...names, time, '_offset'])];
    const newest = newest_rows(read, relation, [...key.map(quoted), matches], order);
    const is_due = matches_or_is_due(`${matches} OR ${quoted(time)} IS NULL`, due_time(time, columns));
    const rows = `(${newest}) AS newest\n    WHERE ${is_due}`;
    from = `(${latest_current_rows(read, rows, key, order, `${quoted(time)}::timestamptz`)}) AS latest`;
  } else if (window && !key.includes(window)) {
    const due = due_time(window, columns);
    // The end of a window can be ahead by its unknown length.
    const rows = window === 'window_end' ? relation : `${relation}\n    WHERE ${matches_or_is_due(matches, due)}\n   `;
    const [read, order] = [[...new Set([...names, ...series])], `${quoted(window)} DESC NULLS LAST`];
    const latest =
      window === 'window_end'
        ? latest_rows(selected, rows, series, order)
        : latest_current_rows(read, rows, series, order, due, kDay);
    from = `(${latest}) AS latest`;
  }
  // Without a key, each distinct value would have its own cooldown.
  const whole = unused_name('relation', names);
  const cells = names.map((name) => (name === column && is_padded(compared) ? trimmed(name) : quoted(name))).join(', ');
  const items = key.length ? cells : `${sql_literal(relation)} AS ${whole}, ${cells}`;
  const query = `SELECT ${items} FROM ${from} WHERE ${matches}`;
  // With several rows for a key, each new value would be a row with its own delay.
  const worst = quoted(column) + (comparison.startsWith('<') ? '' : ' DESC');
  const is_coarse = series.some((name) => !key.includes(name));
  return {
    query: is_coarse ? `WITH matching AS (${query})\n  ${latest_rows('*', 'matching', key, worst)}` : query,
    key: key.length ? key : [whole],
  };
};

const absence = ({ relation, key, time, minutes }: Condition, columns: Column[]): Query | null => {
  if (!time || !minutes || minutes < 0) return null;
  const [names, end] = [[...key, time], quoted(time)];
  const newest = newest_rows(names, `${relation} WHERE ${end} IS NOT NULL`, key.map(quoted), `${end} DESC`);
  const items = [...key.map(quoted), `max(${end}) AS last_event`].join(', ');
  const group = key.length ? ` GROUP BY ${list_of(key)}` : '';
  const silent = silent_keys('newest', key, { name: time, due: due_time(time, columns), end }, minutes);
  const query =
    time === 'window_end' || key.includes(time)
      ? `SELECT ${items} FROM ${relation}${group}\n  HAVING max(${end}) < now() - INTERVAL '${minutes} minutes'`
      : `WITH newest AS (${newest})\n  SELECT ${items} ${silent}`;
  return { query, key: key.length ? key : null };
};

const lag = ({ group, minutes }: Condition): Query | null => {
  if (!minutes || minutes < 0) return null;
  const where = `${group ? `group_id = ${sql_literal(group)} AND ` : ''}lag_time > INTERVAL '${minutes} minutes'`;
  return {
    query: `SELECT group_id, max(lag_time) AS behind FROM weir.consumer_lag\n  WHERE ${where} GROUP BY group_id`,
    key: ['group_id'],
  };
};

// Returns null while a choice is missing.
export const query_of = (mode: Exclude<Mode, 'sql'>, condition: Condition, columns: Column[]): Query | null => {
  if (mode === 'lag') return lag(condition);
  if (!columns.length) return null;
  return mode === 'threshold' ? threshold(condition, columns) : absence(condition, columns);
};
