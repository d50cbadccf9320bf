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
  key: string; // empty for the relation as a whole
  time: string;
  window: string; // the time column in the key of a view, whose every value is a separate firing; empty if there is none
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

export type Threshold = Pick<Condition, 'relation' | 'column' | 'value'>;

// The choices for a query that only compares one column of a relation, as in the link from a chart. Null for any other query.
export const threshold_in = (query: string): Threshold | null => {
  const parts = /^SELECT (?:\*|\w+(?:, \w+)*) FROM ([a-z0-9_]+)\nWHERE ([a-z0-9_]+) > (-?[\d.]+)$/.exec(query);
  return parts && { relation: parts[1]!, column: parts[2]!, value: parts[3]! };
};

const threshold = (condition: Condition, columns: Column[]): Query | null => {
  const { relation, column, comparison, value, key, time, window, is_latest } = condition;
  const compared = columns.find(({ name }) => name === column);
  if (!compared || !value) return null;
  const constant = is_number(compared) && /^-?\d+(\.\d+)?$/.test(value.trim()) ? value.trim() : sql_literal(value);
  const selected = [...new Set([key, window, column])].filter(Boolean).map(quoted).join(', ');
  const order = `${quoted(time)} DESC, _offset DESC`;
  const latest = key
    ? `SELECT DISTINCT ON (${quoted(key)}) ${selected} FROM ${relation} ORDER BY ${quoted(key)}, ${order}`
    : `SELECT ${selected} FROM ${relation} ORDER BY ${order} LIMIT 1`;
  const from = is_latest ? `(${latest}) AS latest` : relation;
  // Without a key, each distinct value would have its own cooldown.
  const whole = column === 'relation' ? 'relation_name' : 'relation';
  const items = key ? selected : `${sql_literal(relation)} AS ${whole}, ${selected}`;
  const query = `SELECT ${items} FROM ${from} WHERE ${quoted(column)} ${comparison} ${constant}`;
  return { query, key: [...new Set([key || whole, window])].filter(Boolean) };
};

const absence = ({ relation, key, time, minutes }: Condition): Query | null => {
  if (!time || !minutes || minutes < 0) return null;
  const last = `max(${quoted(time)})`;
  const [item, group] = key ? [`${quoted(key)}, `, ` GROUP BY ${quoted(key)}`] : ['', ''];
  return {
    query: `SELECT ${item}${last} AS last_event FROM ${relation}${group}\n  HAVING ${last} < now() - INTERVAL '${minutes} minutes'`,
    key: key ? [key] : null,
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
