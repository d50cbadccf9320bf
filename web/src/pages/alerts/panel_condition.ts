// Turns a panel and the choices of the form into the query and the key of an alert (docs/dashboards.md, "Alerts from panels"). Pure.
import { split_order } from '../../lib/tokens.js';
import { parse_thresholds, type Panel } from '../../dashboards/model.js';
import { extent_of } from '../../dashboards/series.js';
import { time_in } from '../../dashboards/times.js';
import { is_numeric, number_in } from '../../dashboards/values.js';
import { sql_literal } from '../../lib/command.js';
import { quoted } from '../../lib/names.js';
import type { Cell, Column } from '../../lib/query.js';
import {
  constant_of,
  is_padded,
  kClockTolerance,
  latest_current_rows,
  latest_rows,
  list_of,
  matches_or_is_due,
  newest_rows,
  silent_keys,
  trimmed,
  unused_name,
  type Query,
} from './condition.js';
import { bound_query, range_start, uses_variable, type Binding } from './panel_query.js';

// A panel as the viewer saw it.
export interface WatchedPanel extends Panel {
  sql: string;
  columns: Column[];
  rows: Cell[][];
  bindings: Binding[]; // of the variables that it uses
  last: number | null; // the length of the time range in ms; null for all time
  is_range_fixed: boolean;
  time_zone: string; // of dates, and of timestamps without a zone
}

export const kPoints = {
  latest: 'The latest point',
  early: 'The current or the last complete interval',
  complete: 'The last complete interval',
  any: 'Every row',
};
export type Point = keyof typeof kPoints;

export interface PanelChoice {
  column: string; // empty for each value column
  comparison: string;
  value: string;
  point: Point;
  is_total: boolean; // compare the sum of the stacked series
  last: number | null;
  minutes: number | null; // for events that stop arriving
  null_minutes: number | null; // how long a series may have rows without a value; null for any time
}

const names_of = (columns: Column[]): string[] => columns.map(({ name }) => name);
const is_list = ({ kind }: Panel): boolean => kind === 'table' || kind === 'text';

// The columns by their meaning, with unique names.
export const layout_of = (panel: WatchedPanel) => {
  const columns: Column[] = [];
  for (const column of panel.columns) columns.push({ ...column, name: unused_name(column.name, names_of(columns)) });
  const time = columns.find(({ role }) => role === 'time');
  const values = columns.filter(({ role }) => role === 'value');
  const key = columns.filter(({ is_key }) => is_key);
  // A label that is no part of the key, such as a status, can change while the row stays the same.
  const labels =
    key.length && (is_list(panel) || !time) ? key : columns.filter(({ role }) => role === 'axis' || role === 'series');
  return { columns, time, values, series: labels.filter((column) => column !== time) };
};

const hides_old_rows = (panel: WatchedPanel): boolean =>
  !is_list(panel) && panel.kind !== 'funnel' && layout_of(panel).time != null;
export const has_range = (panel: WatchedPanel): boolean =>
  hides_old_rows(panel) || uses_variable(panel.sql, 'time_from') || uses_variable(panel.sql, 'time_to');

const compared_columns = (panel: WatchedPanel, column: string): Column[] => {
  const { columns, values } = layout_of(panel);
  return column ? columns.filter(({ name }) => name === column) : values;
};

// The points that can be compared, the default first. A count or a sum starts from zero in each interval, which must neither fire
// a lower limit nor resolve an upper one.
export const points_of = (panel: WatchedPanel, { column, comparison }: Pick<PanelChoice, 'column' | 'comparison'>): Point[] => {
  const { time } = layout_of(panel);
  if (!time) return ['any'];
  if (!time.interval) return is_list(panel) ? ['any', 'latest'] : ['latest'];
  if (!compared_columns(panel, column).some(({ is_sum }) => is_sum)) return ['latest', 'early', 'complete'];
  return comparison.startsWith('>') ? ['early', 'complete', 'latest'] : ['complete', 'early', 'latest'];
};

// Twice the longest time for which a series of the panel had rows without a value, so that its usual gaps do not fire.
// A gap that has not ended is not known to be usual.
const default_null_minutes = (panel: WatchedPanel): number | null => {
  const { columns, time, series, values } = layout_of(panel);
  if (!time) return null;
  const cell_of = (row: Cell[], column: Column) => row[columns.indexOf(column)];
  const timed = panel.rows.map((row) => ({ row, at: time_in(cell_of(row, time), panel.time_zone) ?? Infinity }));
  const [valued_at, gaps] = [new Map<string, number>(), new Map<string, number>()];
  const now = Date.now();
  let longest = length_of(time);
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
export const default_choice = (panel: WatchedPanel): PanelChoice => {
  const { columns, values } = layout_of(panel);
  const bars = panel.options.bars?.split(',').map((name) => name.trim());
  const single = values.find(({ name }) => bars?.includes(name)) ?? values.at(-1) ?? columns.at(-1)!;
  const column = values.length > 1 && !is_list(panel) ? '' : single.name;
  const thresholds = parse_thresholds(panel.options.thresholds) ?? [];
  const threshold = thresholds.find(({ level }) => level === 'critical') ?? thresholds[0];
  const indexes = compared_columns(panel, column).map(({ name }) => names_of(columns).indexOf(name));
  const [, most] = extent_of(panel.rows.flatMap((row) => indexes.map((i) => number_in(row[i]))));
  const greatest = !Number.isFinite(most) ? 0 : Math.abs(most) < 10 ? Math.ceil(most * 100) / 100 : Math.ceil(most);
  const [comparison, value] =
    !column || is_numeric(single) ? [threshold?.operator ?? '>', String(threshold?.value ?? greatest)] : ['=', ''];
  const point = points_of(panel, { column, comparison })[0]!;
  const null_minutes = default_null_minutes(panel);
  return { column, comparison, value, point, is_total: false, last: panel.last, minutes: 10, null_minutes };
};

const instant_of = ({ name, type }: Column, zone: string): string =>
  /with time zone|timestamptz/.test(type) ? quoted(name) : `(${quoted(name)}::timestamp AT TIME ZONE ${sql_literal(zone)})`;

// Days and months follow the calendar of their zone.
const end_of = (time: Column, zone: string): string => {
  const start = instant_of(time, zone);
  if (!time.interval || time.is_end) return start;
  const { months, ms } = time.interval;
  const length = `INTERVAL '${months ? `${months} months` : `${ms / 1000} seconds`}'`;
  const local = `AT TIME ZONE ${sql_literal(start === quoted(time.name) ? (time.time_zone ?? 'UTC') : zone)}`;
  return months || ms % 86_400_000 === 0 ? `(${start} ${local} + ${length}) ${local}` : `${start} + ${length}`;
};

const length_of = ({ interval }: Column): number => (interval ? interval.months * 31 * 86_400_000 + interval.ms : 0);

// Before this time, a point can only come from a fast clock.
const earliest_of = (time: Column, zone: string): string =>
  `${instant_of(time, zone)}${time.is_end ? ` - INTERVAL '${length_of(time) / 1000} seconds'` : ''} - ${kClockTolerance}`;

const with_panel = (panel: WatchedPanel, last: number | null): string => {
  const names = names_of(layout_of(panel).columns);
  const is_renamed = names.some((name, i) => name !== panel.columns[i]!.name);
  return `WITH panel${is_renamed ? ` (${list_of(names)})` : ''} AS (${bound_query(panel.sql, panel.bindings, last)})`;
};

// Without a series, the title of the panel is the key.
const keyed = (panel: WatchedPanel, series: string[], taken: string[]) => {
  const name = unused_name('panel', taken);
  return series.length ? { key: series, title: '' } : { key: [name], title: `${sql_literal(panel.title)} AS ${name}, ` };
};

// A chart applies its range before LIMIT, and the alert after it. The rows are the same only if LIMIT keeps the newest.
const is_limited_by_value = (panel: WatchedPanel, time: Column): boolean => {
  const { query, order } = split_order(panel.sql);
  if (!['line', 'area', 'heatmap'].includes(panel.kind) || !split_order(query).order) return false;
  const position = panel.columns.findIndex(({ role }) => role === 'time') + 1;
  return ![time.name, position].some((name) => order.replaceAll('"', '').toLowerCase().startsWith(`${name} desc`.toLowerCase()));
};

// The common table expressions of an alert, each of which reads the one before it.
class Steps {
  text: string;
  last = 'panel';
  names: string[]; // the columns of the last one

  constructor(panel: WatchedPanel, last: number | null) {
    this.text = with_panel(panel, last);
    this.names = names_of(layout_of(panel).columns);
  }

  add(name: string, query: string, names = this.names): void {
    this.text += `,\n  ${name} AS (${query})`;
    [this.last, this.names] = [name, names];
  }

  aggregate(name: string, call: string, value: string, groups: string[]): void {
    const items = [...groups.map(quoted), `${call}(${quoted(value)}) AS ${quoted(value)}`].join(', ');
    this.add(name, `SELECT ${items} FROM ${this.last}${groups.length ? ` GROUP BY ${list_of(groups)}` : ''}`, [...groups, value]);
  }

  // Makes a series of each of the columns `values`, and returns the two new columns.
  unpivot(kept: string[], values: Column[]): { label: string; value: Column } {
    const [label, name] = [unused_name('series', this.names), unused_name('value', this.names)];
    const labels = names_of(values).map(sql_literal).join(', ');
    const cells = values.map((one) => quoted(one.name) + (one.type === 'boolean' ? '::int' : '')).join(', ');
    const items = [...kept.map(quoted), `unnest(ARRAY[${labels}]) AS ${label}`, `unnest(ARRAY[${cells}]) AS ${name}`];
    this.add('points', `SELECT ${items.join(', ')} FROM ${this.last}`, [...kept, label, name]);
    const is_exact = values.some(is_padded) && !values.some(({ type }) => /real|double|float/.test(type));
    return { label, value: { name, type: is_exact ? 'numeric' : 'double precision' } };
  }
}

const kNullRowsMin = 3; // so that one empty cell after a pause does not fire

// The clauses from FROM on that find the series whose rows have had no value for too long, as after a field was renamed.
const series_without_values = (panel: WatchedPanel, choice: PanelChoice, from: string, series: string[], value: string) => {
  const { time } = layout_of(panel);
  if (!time || !choice.null_minutes || choice.point === 'any') return null;
  const [at, start, has_value] = [quoted(time.name), instant_of(time, panel.time_zone), `${quoted(value)} IS NOT NULL`];
  const names = [...new Set([...series, time.name, value])];
  const [groups, order] = [[...series.map(quoted), has_value], `${at} DESC NULLS LAST`];
  const due = `(${newest_rows(names, from, groups, order)}) AS recent\n    WHERE ${earliest_of(time, panel.time_zone)} <= now()`;
  const [last_value, of_nulls] = [`max(${start}) FILTER (WHERE ${has_value})`, `FILTER (WHERE ${quoted(value)} IS NULL)`];
  const conditions = [
    `count(*) ${of_nulls} = ${kNullRowsMin}`,
    `min(${start}) ${of_nulls} > ${last_value}`,
    `max(${start}) >= ${last_value} + INTERVAL '${choice.null_minutes} minutes'`,
  ];
  if (hides_old_rows(panel) && choice.last != null) conditions.push(`max(${start}) >= ${range_start(choice.last)}`);
  const group = series.length ? ` GROUP BY ${list_of(series)}` : '';
  return `FROM (${newest_rows(names, due, groups, order, kNullRowsMin)}) AS due${group}\n    HAVING ${conditions.join('\n      AND ')}`;
};

// Returns the reason if a choice cannot apply.
export const panel_threshold = (panel: WatchedPanel, choice: PanelChoice): Query | string => {
  const layout = layout_of(panel);
  const { time, columns } = layout;
  const compared = compared_columns(panel, choice.column);
  const times = time ? [time.name] : [];
  const steps = new Steps(panel, choice.last);

  let value = compared[0]!;
  let series = names_of(layout.series).filter((name) => name !== value.name);
  if (compared.length > 1) {
    const made = steps.unpivot([...times, ...series], compared);
    [value, series] = [made.value, [...series, made.label]];
  }
  const cell = quoted(value.name);
  if ((choice.null_minutes ?? 0) < 0) return 'Enter a positive number of minutes.';
  const without_values = series_without_values(panel, choice, steps.last, series, value.name);
  if (choice.is_total) {
    // A stack has only one of the rows with the same time and series.
    if (time && !time.is_key)
      steps.aggregate('extremes', choice.comparison.startsWith('<') ? 'min' : 'max', value.name, [...times, ...series]);
    series = names_of(columns.filter(({ role }) => role === 'axis'));
    steps.aggregate('totals', 'sum', value.name, [...times, ...series]);
  }

  const constant = constant_of(value, choice.value);
  if (constant == null) return is_numeric(value) ? 'Enter the value as a number, such as 7.5.' : 'Enter a value.';
  const condition = `${cell} ${choice.comparison} ${constant}`;
  if (time && choice.point !== 'any') {
    const [start, end] = [instant_of(time, panel.time_zone), end_of(time, panel.time_zone)];
    const filters = [`${cell} IS NOT NULL`];
    const last = hides_old_rows(panel) ? choice.last : null;
    if (last != null) {
      if (is_limited_by_value(panel, time))
        return `An alert cannot apply the time range before the LIMIT of this query. Select all time, or sort by ${time.name} DESC.`;
      if (choice.point !== 'latest' && last < 2 * length_of(time))
        return 'The time range does not always contain a complete interval. Select a longer range, or compare the latest point.';
      filters.push(`${start} >= ${range_start(last)}`);
    }
    if (choice.point === 'complete') filters.push(`${end} <= now()`);
    if (choice.point === 'early') filters.push(matches_or_is_due(condition, end));
    if (choice.point === 'latest') filters.push(matches_or_is_due(condition, earliest_of(time, panel.time_zone)));
    const order = `${quoted(time.name)} DESC NULLS LAST`;
    // The matching rows are a group of their own, so no number of future rows displaces them.
    if (choice.point === 'latest' && !time.is_key && last == null)
      steps.add('newest', newest_rows(steps.names, steps.last, [...series.map(quoted), condition], order));
    const rows = `${steps.last}\n    WHERE ${filters.join('\n      AND ')}\n   `;
    // The chart may show any of the rows with the latest time.
    const preference = `${order}, (${condition}) DESC`;
    steps.add(
      'latest_points',
      choice.point === 'complete'
        ? latest_rows('*', rows, series, preference)
        : latest_current_rows(steps.names, rows, series, preference, earliest_of(time, panel.time_zone), length_of(time)),
    );
  }
  const { key, title } = keyed(panel, series, names_of(columns));
  const padded = names_of([...columns, value].filter(is_padded));
  const names = [...new Set([...series, ...steps.names])];
  const item = (name: string) => (padded.includes(name) ? trimmed(name) : quoted(name));
  const matching = `FROM ${steps.last} WHERE ${condition}`;
  if (!without_values) return { query: `${steps.text}\n  SELECT ${title}${names.map(item).join(', ')} ${matching}`, key };

  // The reason is part of the key, so that neither firing hides the other or starts its cooldown.
  const reason = unused_name('reason', [...names, ...key]);
  const latest = times.map((name) => `max(${quoted(name)}) AS ${quoted(name)}`);
  steps.add('without_values', `SELECT ${[...series.map(quoted), ...latest].join(', ')} ${without_values}`);
  const select = (text: string, cell: (name: string) => string) =>
    `SELECT ${title}${[...series.map(item), `'${text}' AS ${reason}`, ...names.slice(series.length).map(cell)].join(', ')}`;
  const missing = `${select('no value', (name) => (times.includes(name) ? quoted(name) : 'NULL'))} FROM ${steps.last}`;
  return { query: `${steps.text}\n  ${select('threshold', item)} ${matching}\n  UNION ALL ${missing}`, key: [...key, reason] };
};

// It ignores the time range, because a series that has left the range is still silent.
export const panel_absence = (panel: WatchedPanel, { minutes }: PanelChoice): Query | string => {
  const { time, series, values, columns } = layout_of(panel);
  if (!time) return 'The panel has no time column, so it cannot tell when its data stops.';
  if (!minutes || minutes < 0) return 'Enter a number of minutes.';
  const steps = new Steps(panel, null);
  const groups = names_of(series);
  // A table shows a row even if it has no value.
  let value = is_list(panel) ? undefined : values[0];
  if (value && values.length > 1) {
    const made = steps.unpivot([time.name, ...groups], values);
    value = made.value;
    groups.push(made.label);
  }
  const filters = (value ? [time, value] : [time]).map(({ name }) => `${quoted(name)} IS NOT NULL`).join(' AND ');
  const at = quoted(time.name);
  steps.add('newest', newest_rows([...groups, time.name], `${steps.last} WHERE ${filters}`, groups.map(quoted), `${at} DESC`));
  const { key, title } = keyed(panel, groups, []);
  const items = `${title || `${list_of(groups)}, `}max(${at}) AS ${unused_name('last_point', names_of(columns))}`;
  const times = { name: time.name, due: earliest_of(time, panel.time_zone), end: end_of(time, panel.time_zone) };
  return { query: `${steps.text}\n  SELECT ${items} ${silent_keys(steps.last, groups, times, minutes)}`, key };
};
