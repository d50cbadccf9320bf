// Turns the choices of the form into the query and the key of an alert.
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

export const list_of = (names: string[]): string => names.map(quoted).join(', ');

export const unused_name = (name: string, taken: string[]): string =>
  taken.includes(name) ? unused_name(`${name}_`, taken) : name;

// The constant with which a column is compared, or null if `value` is not valid for it. A real would be widened to match a number.
export const constant_of = (column: Column, value: string): string | null => {
  if (!is_number(column) || column.type.endsWith(']')) return value ? sql_literal(value) : null;
  if (!/^[-+]?(\d+\.?\d*|\.\d+)(e[-+]?\d+)?$/i.test(value.trim())) return null;
  return column.type === 'real' ? sql_literal(value.trim()) : value.trim();
};

// The query for the first row of each key in `order`.
export const latest_rows = (items: string, from: string, key: string[], order: string): string =>
  key.length
    ? `SELECT DISTINCT ON (${list_of(key)}) ${items} FROM ${from} ORDER BY ${list_of(key)}, ${order}`
    : `SELECT ${items} FROM ${from} ORDER BY ${order} LIMIT 1`;

// A row from a fast clock would remain the latest, and hide the real ones. Until it is due, it counts only if it matches.
export const kClockTolerance = "INTERVAL '5 minutes'";
export const matches_or_is_due = (condition: string, time: string): string =>
  `CASE WHEN ${condition} THEN TIMESTAMPTZ '0001-01-01' ELSE ${time} END <= now()`;

const threshold = (condition: Condition, columns: Column[]): Query | null => {
  const { relation, column, comparison, value, key, time, window, series, is_latest } = condition;
  const compared = columns.find(({ name }) => name === column);
  if (!compared || !value) return null;
  const constant = constant_of(compared, value) ?? sql_literal(value);
  const names = [...new Set([...key, window, column])].filter(Boolean);
  const selected = list_of(names);
  const matches = `${quoted(column)} ${comparison} ${constant}`;
  let from = relation;
  if (is_latest) from = `(${latest_rows(selected, relation, key, `${quoted(time)} DESC NULLS LAST, _offset DESC`)}) AS latest`;
  else if (window && !key.includes(window)) {
    // A local time can be ahead by its unknown offset, and the end of a window by its unknown length.
    const is_local = !/with time zone|timestamptz/.test(columns.find(({ name }) => name === window)?.type ?? '');
    const due = `${quoted(window)}${is_local ? "::timestamptz - INTERVAL '14 hours'" : ` - ${kClockTolerance}`}`;
    const rows = window === 'window_end' ? relation : `${relation}\n    WHERE ${matches_or_is_due(matches, due)}\n   `;
    from = `(${latest_rows(selected, rows, series, `${quoted(window)} DESC NULLS LAST`)}) AS latest`;
  }
  // Without a key, each distinct value would have its own cooldown.
  const whole = unused_name('relation', names);
  const items = key.length ? selected : `${sql_literal(relation)} AS ${whole}, ${selected}`;
  return {
    query: `SELECT ${items} FROM ${from} WHERE ${matches}`,
    key: key.length ? key : [whole],
  };
};

const absence = ({ relation, key, time, minutes }: Condition): Query | null => {
  if (!time || !minutes || minutes < 0) return null;
  const last = `max(${quoted(time)})`;
  const [item, group] = key.length ? [`${list_of(key)}, `, ` GROUP BY ${list_of(key)}`] : ['', ''];
  return {
    query: `SELECT ${item}${last} AS last_event FROM ${relation}${group}\n  HAVING ${last} < now() - INTERVAL '${minutes} minutes'`,
    key: key.length ? key : null,
  };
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
  return mode === 'threshold' ? threshold(condition, columns) : absence(condition);
};
