// The choices of the form for a relation or a consumer group. The node writes the query for a relation, as it does for a panel.
import { sql_literal } from '../../lib/command.js';
import { quoted } from '../../lib/names.js';
import type { Column } from '../../lib/query.js';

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

// The end of a window can be ahead by its length, which the node does not always tell.
const kLongestWindow = { interval: { months: 12, ms: 0 }, is_end: true };

// The body of POST /api/panel-alert, with a table of the columns that the condition needs. Null while a choice is missing.
export const relation_request = (mode: Mode, chosen: Condition, all: Column[]): object | null => {
  const { relation, column, comparison, value, key, window, is_latest, minutes } = chosen;
  const is_absence = mode === 'absence';
  if (!all.length || !(is_absence ? chosen.time : value)) return null;
  const by_window = !is_absence && window !== '' && !key.includes(window);
  const time = is_absence || is_latest ? chosen.time : by_window ? window : '';
  const series = by_window ? chosen.series : key;
  const names = [...key, ...series, time, ...(is_absence ? [] : [column, is_latest ? '_offset' : ''])];
  const columns = [...new Set(names)].flatMap((name) => all.filter((one) => one.name === name));
  const described = (one: Column): Column => ({
    ...(one.name === 'window_end' && kLongestWindow),
    ...one,
    role: one.name === time ? 'time' : series.includes(one.name) ? 'series' : 'other',
    is_key: by_window && (one.name === time || series.includes(one.name)),
  });
  return {
    mode,
    choice: is_absence ? { minutes } : { column, comparison, value, key: [...key], point: time ? 'latest' : 'any' },
    panel: {
      kind: 'table',
      title: relation,
      sql: `SELECT ${columns.map(({ name }) => quoted(name)).join(', ')} FROM ${relation}`,
      columns: columns.map(described),
      is_relation: true,
      is_append_only: !all.some(({ is_key }) => is_key), // without a key, each matching row is an event
    },
  };
};

export const lag_query = ({ group, minutes }: Condition): Query | null => {
  if (!minutes || minutes < 0) return null;
  const where = `${group ? `group_id = ${sql_literal(group)} AND ` : ''}lag_time > INTERVAL '${minutes} minutes'`;
  return {
    query: `SELECT group_id, max(lag_time) AS behind FROM weir.consumer_lag\n  WHERE ${where} GROUP BY group_id`,
    key: ['group_id'],
  };
};
