// What the user chooses for an alert on a panel, and its defaults. The node writes the query (docs/http.md, "Alerts from panels").
import { parse_thresholds, type Kind, type Options } from '../../dashboards/model.js';
import { extent_of } from '../../dashboards/series.js';
import { time_in } from '../../dashboards/times.js';
import { is_numeric, number_in } from '../../dashboards/values.js';
import { kDay } from '../../dashboards/zone.js';
import { send_json, type ApiResult } from '../../lib/api.js';
import type { Cell, Column, Role } from '../../lib/query.js';
import type { Definition } from './definition.js';

// A panel as the viewer saw it.
export interface WatchedPanel {
  kind: Kind;
  title: string;
  sql: string;
  columns: Column[]; // with unique names
  bindings?: { name: string; type: string | null; value: string | null }[];
  time_zone: string; // of dates, and of timestamps without a zone
  is_renamed?: true;
  is_stacked?: true;
  is_append_only?: true;
}

export type Point = 'latest' | 'early' | 'complete' | 'any';

export interface PanelChoice {
  column: string; // empty for each value column
  comparison: string;
  value: string;
  point?: Point; // by default, the first that applies
  is_total: boolean; // compare the sum of the stacked series
  last: number | null; // the length of the time range in ms; null for all time
  minutes: number | null; // for events that stop arriving
  null_minutes: number | null; // how long a series may have rows without a value; null for any time
}

// The request, which an alert stores in its option `panel`.
export interface PanelCondition {
  mode: 'threshold' | 'absence';
  choice: PanelChoice;
  panel: WatchedPanel;
}

export interface PanelQuery {
  points: Point[];
  variables: string[];
  has_range: boolean;
  problem?: string; // replaces the other three
  has_series?: boolean;
  query?: string;
  key?: string[];
}

const panel_query = (condition: unknown): Promise<ApiResult<PanelQuery>> => send_json('POST', '/api/panel-alert', condition);

// Requests a query. The result is dropped if the returned function is called first, as by an effect that runs again.
export const follow_query = (condition: unknown, use: (result: Partial<PanelQuery>) => void): (() => void) => {
  let is_current = true;
  void panel_query(condition).then((made) => is_current && use('value' in made ? made.value : { problem: made.error }));
  return () => (is_current = false);
};

const parsed = (text = ''): Partial<PanelCondition> | null => {
  try {
    return JSON.parse(text) as Partial<PanelCondition> | null;
  } catch {
    return null;
  }
};

// The stored choices, unless the query or the key has since been changed in SQL: the form would undo that change.
export const stored_condition = async ({ options, query, key }: Definition): Promise<PanelCondition | undefined> => {
  const condition = parsed(options.panel);
  if (!condition?.choice || !condition.mode) return undefined;
  const made = await panel_query(condition);
  const is_same = 'value' in made && made.value.query === query && JSON.stringify(made.value.key) === JSON.stringify(key);
  return is_same ? (condition as PanelCondition) : undefined;
};

export const with_role = (columns: Column[], role: Role): Column[] => columns.filter((column) => column.role === role);

// Twice the longest time for which a series of the panel had rows without a value, so that its usual gaps do not fire.
// A gap that has not ended is not known to be usual.
const default_null_minutes = ({ columns, time_zone }: WatchedPanel, rows: Cell[][]): number | null => {
  const [[time], series, values] = [with_role(columns, 'time'), with_role(columns, 'series'), with_role(columns, 'value')];
  if (!time) return null;
  const cell_of = (row: Cell[], column: Column) => row[columns.indexOf(column)];
  const timed = rows.map((row) => ({ row, at: time_in(cell_of(row, time), time_zone) ?? Infinity }));
  const [valued_at, gaps] = [new Map<string, number>(), new Map<string, number>()];
  const now = Date.now();
  let longest = time.interval ? time.interval.months * 31 * kDay + time.interval.ms : 0;
  for (const { row, at } of timed.filter(({ at }) => at <= now).sort((a, b) => a.at - b.at)) {
    for (const value of values) {
      const name = JSON.stringify([value.name, ...series.map((column) => cell_of(row, column))]);
      if (cell_of(row, value) == null) gaps.set(name, at - (valued_at.get(name) ?? at));
      else {
        valued_at.set(name, at);
        longest = Math.max(longest, gaps.get(name) ?? 0);
      }
    }
  }
  return Math.max(10, Math.ceil((2 * longest) / 60_000));
};

// The panel's most severe threshold, or else the greatest value shown.
export const default_choice = (panel: WatchedPanel, options: Options, rows: Cell[][], last: number | null): PanelChoice => {
  const { columns, kind } = panel;
  const values = with_role(columns, 'value');
  const bars = options.bars?.split(',').map((name) => name.trim());
  const single = values.find(({ name }) => bars?.includes(name)) ?? values.at(-1) ?? columns.at(-1)!;
  const column = values.length > 1 && kind !== 'table' && kind !== 'text' ? '' : single.name;
  const thresholds = parse_thresholds(options.thresholds) ?? [];
  const threshold = thresholds.find(({ level }) => level === 'critical') ?? thresholds[0];
  const indexes = (column ? [single] : values).map((one) => columns.indexOf(one));
  const [, most] = extent_of(rows.flatMap((row) => indexes.map((i) => number_in(row[i]))));
  const greatest = !Number.isFinite(most) ? 0 : Math.abs(most) < 10 ? Math.ceil(most * 100) / 100 : Math.ceil(most);
  const [comparison, value] =
    !column || is_numeric(single) ? [threshold?.operator ?? '>', String(threshold?.value ?? greatest)] : ['=', ''];
  return { column, comparison, value, is_total: false, last, minutes: 10, null_minutes: default_null_minutes(panel, rows) };
};
