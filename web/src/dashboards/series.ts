// Maps a result to the series of a chart, by the roles of its columns; see docs/dashboards.md, "Result columns".
import { count, plural } from '../lib/format.js';
import type { Cell, Column } from '../lib/query.js';
import { format_number, type Figure } from './figures.js';
import type { TimeRange } from './model.js';
import type { Origin } from './selectable.js';
import { calendar_of, overlaps, name_text, time_in, time_text, type Calendar } from './times.js';
import { columns_with, is_numeric, is_time, figure_in, number_in } from './values.js';
import { browser_zone, kDay } from './zone.js';

export interface Point {
  figure: Figure | null; // also if it cannot be drawn
  origin: Origin | null; // null for a sum
}
export interface Series {
  name: string;
  x: number[]; // ascending
  y: (number | null)[];
  points: (Point | null)[];
}
export interface ChartData {
  axis: 'time' | 'number' | 'label';
  calendar: Calendar; // of a time axis
  labels: string[]; // on an axis of labels, x is an index of this list
  x: number[]; // of all series, ascending
  series: Series[];
  outside: (TimeRange & { is_later: boolean }) | null; // the extent of the rows, if none of them is in the time range
  notes: string[]; // what is not drawn
}

const kMaxSeries = 500;
const kMaxStacked = 25;
const kMaxNamed = 3; // series in a note

export const kSumHint = 'A sum of several series has no list of records. Filter the query to fewer series.';

const by_name = new Intl.Collator('en', { numeric: true }).compare;

// Without an axis, x is -1, and the rows are numbered.
const roles_of = (columns: Column[]) => ({
  x: columns_with(columns, 'time', 'axis')[0] ?? -1,
  names: columns_with(columns, 'series'),
  values: columns_with(columns, 'value'),
});

const unpivoted = new WeakMap<Cell[], Point>(); // the value of each row that unpivot() has made

// Turns one row of numbers into a row per column, as bars and funnels need.
export const unpivot = (columns: Column[], rows: Cell[][]): [Column[], Cell[][]] => {
  const { x, names, values } = roles_of(columns);
  if (rows.length !== 1 || x >= 0 || names.length) return [columns, rows];
  const pair: Column[] = [
    { name: 'name', type: 'text', role: 'axis' },
    { name: 'value', type: 'numeric', role: 'value' },
  ];
  const row = rows[0]!;
  const made = values.map((column) => {
    const one = [columns[column]!.name, row[column] ?? null];
    unpivoted.set(one, { figure: figure_in(row[column], columns[column]!), origin: { row, column } });
    return one;
  });
  return [pair, made];
};

const namer = (columns: Column[], i: number, zone: string) => {
  const names = new Map<Cell | undefined, string>();
  return ({ [i]: cell }: Cell[]): string =>
    (names.has(cell) ? names : names.set(cell, name_text(cell, columns[i]!, zone))).get(cell)!;
};

const notes_about = (series: Series[], problem: string, describe: (one: Series) => string): string[] => {
  const more = series.length > kMaxNamed ? ` and ${count(series.length - kMaxNamed)} more series` : '';
  return series.length ? [`${problem}: ${series.slice(0, kMaxNamed).map(describe).join(', ')}${more}.`] : [];
};

// A line that ends in NULL looks as if no newer rows had arrived.
const missing_value_notes = (series: Series[], calendar: Calendar): string[] => {
  const due = series.map((one) => ({ ...one, points: one.points.filter((_, i) => one.x[i]! <= Date.now() + kDay) }));
  const ended = due.filter(({ points }) => points.length && points.at(-1)!.figure == null);
  return notes_about(ended, 'The newest rows have no value', ({ name, x, points }) => {
    const first = points.map((point) => point!.figure != null).lastIndexOf(true) + 1;
    return `${name} since ${time_text(x[first]!, calendar)}`;
  });
};

// A point from a fast clock looks like the current value.
const future_notes = (series: Series[], calendar: Calendar): string[] => {
  const ahead = series.filter(({ x }) => x.at(-1)! > Date.now() + kDay);
  return notes_about(ahead, 'The newest rows are in the future', ({ name, x }) => `${name} at ${time_text(x.at(-1)!, calendar)}`);
};

// With `as_labels`, a numeric axis is read as labels. `range` applies to a time axis only.
export const to_series = (
  columns: Column[],
  rows: Cell[][],
  range: TimeRange | null = null,
  as_labels = false,
  zone = browser_zone,
): ChartData => {
  const roles = roles_of(columns);
  const first = columns[roles.x];
  const axis = first && is_time(first) ? 'time' : as_labels || (first && !is_numeric(first)) ? 'label' : 'number';
  const labels = new Map<string, number>();
  const times = new Map<Cell | undefined, number | null>();
  const x_of = (row: Cell[], i: number): number | null => {
    const cell = first ? row[roles.x] : String(i + 1);
    if (axis === 'number') return number_in(cell);
    if (axis === 'time') return (times.has(cell) ? times : times.set(cell, time_in(cell, zone))).get(cell)!;
    const label = cell ?? 'null';
    return (labels.has(label) ? labels : labels.set(label, labels.size)).get(label)!;
  };

  const points = new Map<string, Map<number, Point & { y: number | null }>>();
  const order = new Map<string, string>(); // the label of a time does not sort as its cell does
  const extent = { from: Infinity, to: -Infinity };
  let [unplaced, repeated, not_finite] = [0, 0, 0];
  const value_names = roles.values.map((i, n) => {
    const { name } = columns[i]!;
    return roles.values.slice(0, n).some((other) => columns[other]!.name === name) ? `${name} ${n + 1}` : name;
  });
  const namers = roles.names.map((i) => namer(columns, i, zone));
  rows.forEach((row, i) => {
    const x = x_of(row, i);
    if (x == null) return void ++unplaced;
    [extent.from, extent.to] = [Math.min(extent.from, x), Math.max(extent.to, x)];
    if (axis === 'time' && range && !overlaps(range, x, first!, zone)) return;
    const prefix = namers.map((name_of) => name_of(row));
    roles.values.forEach((column, n) => {
      const name = (prefix.length && roles.values.length === 1 ? prefix : [...prefix, value_names[n]]).join(' · ');
      if (!points.has(name))
        order.set(
          name,
          [...roles.names.map((one) => row[one] ?? 'null'), ...(roles.values.length > 1 ? [value_names[n]] : [])].join(' · '),
        );
      const own = (points.has(name) ? points : points.set(name, new Map())).get(name)!;
      const y = number_in(row[column]);
      if (y == null && row[column] != null) ++not_finite;
      if (!n && own.has(x)) ++repeated;
      own.set(x, { y, ...(unpivoted.get(row) ?? { figure: figure_in(row[column], columns[column]!), origin: { row, column } }) });
    });
  });

  const names = roles.names.length
    ? [...points.keys()].sort((a, b) => by_name(order.get(a)!, order.get(b)!))
    : [...points.keys()];
  const series = names.slice(0, kMaxSeries).map((name) => {
    const own = points.get(name)!;
    const x = [...own.keys()].sort((a, b) => a - b);
    return { name, x, y: x.map((at) => own.get(at)!.y), points: x.map((at) => own.get(at)!) };
  });
  const notes = [
    !roles.values.length && columns.length > 0 && 'The result has no numeric column to draw.',
    names.length > kMaxSeries && `Only ${kMaxSeries} of ${count(names.length)} series are drawn.`,
    unplaced > 0 && `Not drawn: ${plural(unplaced, 'row')} without a valid ${first?.name}.`,
    not_finite > 0 && `Not drawn: ${plural(not_finite, 'value')} of NaN or infinity.`,
    repeated > 0 && `Not drawn: ${plural(repeated, 'row')} with the same ${first?.name} and series as a later row. Use GROUP BY.`,
  ].filter((note) => note !== false);
  const x = [...new Set(series.flatMap((one) => one.x))].sort((a, b) => a - b);
  const outside =
    !x.length && roles.values.length && extent.from <= extent.to
      ? { ...extent, is_later: extent.from > (range?.to ?? Infinity) }
      : null;
  const calendar =
    axis === 'time'
      ? calendar_of(
          first!,
          [...times.values()].filter((at) => at != null),
          zone,
        )
      : { zone };
  if (axis === 'time') notes.push(...missing_value_notes(series, calendar));
  if (axis === 'time' && !columns.some(({ is_end }) => is_end)) notes.push(...future_notes(series, calendar));
  return { axis, calendar, labels: [...labels.keys()], x, series, outside, notes };
};

// Removes the values that a log scale has no position for.
export const on_scale = (data: ChartData, is_log: boolean): ChartData => {
  const hidden = is_log ? data.series.flatMap(known_values).filter((value) => value <= 0).length : 0;
  if (!hidden) return data;
  return {
    ...data,
    series: data.series.map((one) => ({ ...one, y: one.y.map((value) => (value != null && value > 0 ? value : null)) })),
    notes: [...data.notes, `Not drawn on the log scale: ${plural(hidden, 'value')} of zero or less.`],
  };
};

// Whole numbers have no separators, because they may be years or identifiers.
export const label_at = ({ axis, calendar, labels }: ChartData, x: number): string => {
  if (axis === 'time') return time_text(x, calendar);
  return labels[x] ?? (Number.isInteger(x) ? String(x) : format_number(x, { unit: '', decimals: null }));
};

// The index of the element of an ascending list that is nearest to `value`, or -1 if the list is empty.
export const nearest = (list: number[], value: number): number => {
  let [low, high] = [0, list.length - 1];
  while (low < high) {
    const middle = (low + high) >> 1;
    if (list[middle]! < value) low = middle + 1;
    else high = middle;
  }
  return high > 0 && value - list[high - 1]! < list[high]! - value ? high - 1 : high;
};

export const value_at = ({ x, y }: Series, at: number): number | null => {
  const i = nearest(x, at);
  return x[i] === at ? y[i]! : null;
};

export const point_at = ({ x, points }: Series, at: number): Point | null => {
  const i = nearest(x, at);
  return x[i] === at ? points[i]! : null;
};

export const known_values = ({ y }: Series): number[] => y.filter((value) => value != null);

export const extent_of = (values: Iterable<number | null>): [number, number] => {
  let [least, most] = [Infinity, -Infinity];
  for (const value of values) if (value != null) [least, most] = [Math.min(least, value), Math.max(most, value)];
  return [least, most];
};

export const value_extent = ({ series }: ChartData): [number, number] => extent_of(series.flatMap(({ y }) => y));

// The median distance between neighbouring points, and whether most points are that far apart.
export const spacing_of = (x: number[]): { step: number; regular: boolean } => {
  const steps = Float64Array.from(x.slice(1), (at, i) => at - x[i]!).sort();
  const step = steps[(steps.length - 1) >> 1] ?? 0;
  return { step, regular: steps.length > 2 && steps[steps.length >> 2]! >= 0.8 * step };
};

// Gives all series the same x, as stacking needs. The series beyond the limit are summed.
export const aligned = (series: Series[], x: number[]): Series[] => {
  const kept = series.length > kMaxStacked ? series.slice(0, kMaxStacked - 1) : series;
  const result = kept.map((one) => ({
    name: one.name,
    x,
    y: x.map((at) => value_at(one, at)),
    points: x.map((at) => point_at(one, at)),
  }));
  if (kept === series) return result;
  const sums = new Map<number, number>();
  for (const one of series.slice(kept.length))
    one.y.forEach((y, i) => y != null && sums.set(one.x[i]!, (sums.get(one.x[i]!) ?? 0) + y));
  const y = x.map((at) => sums.get(at) ?? null);
  return [
    ...result,
    { name: `${series.length - kept.length} others`, x, y, points: y.map((figure) => ({ figure, origin: null })) },
  ];
};
