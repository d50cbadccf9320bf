// The SQL of "Chart this": the queries that survey and preview a topic, and the statements that store the chart. Pure.
import { sql_literal } from '../../lib/command.js';
import { quoted } from '../../lib/names.js';
import { free_name } from '../editor/statement.js';
import type { Kind, Panel } from '../model.js';
import { value_sql, type Field, type TimeField } from './fields.js';

export const kAggregates = { avg: 'Average', sum: 'Sum', min: 'Minimum', max: 'Maximum', count: 'Count' } as const;
export type Aggregate = keyof typeof kAggregates;

const kUnits = { second: 1e3, minute: 6e4, hour: 36e5, day: 864e5, week: 6048e5, month: 2_629_746e3, year: 31_556_952e3 };
export const span_ms = (span: string): number => {
  const [count, unit] = span.split(' ');
  return Number(count) * kUnits[unit!.replace(/s$/, '') as keyof typeof kUnits];
};
export const kIntervals = [
  '1 second',
  '10 seconds',
  '1 minute',
  '5 minutes',
  '15 minutes',
  '1 hour',
  '6 hours',
  '1 day',
  '1 week',
  '1 month',
  '1 year',
];
export const kRetentions = ['1 day', '7 days', '30 days', '365 days'];

export interface Choice {
  time: TimeField | null; // null: one bar per series
  zone: string; // of times that have none, and of the start of a day
  value: Field | null; // null: the number of records
  aggregate: Aggregate;
  series: Field | null;
  interval: string;
}

const kPointsMax = 400; // per series, by default

// The shortest interval that gives few enough points, and most of them a record. `times` counts the distinct times.
export const default_interval = (span: number, times: number, is_live: boolean): string => {
  const least = Math.max(span / kPointsMax, (0.9 * span) / Math.max(times - 1, 1), is_live ? span_ms('10 seconds') : 0);
  return kIntervals.find((interval) => span_ms(interval) >= least) ?? kIntervals.at(-1)!;
};

const instant_sql = ({ sql, is_local }: TimeField, zone: string): string =>
  is_local ? `${sql} AT TIME ZONE ${sql_literal(zone)}` : sql;
const is_readable = ({ condition, field }: TimeField): string | null => condition ?? (field && `${field.sql} IS NOT NULL`);

// Parsing is lenient: the format DD.MM.YYYY reads 22.12.26 as a date in the year 26. The cast makes such a row fail instead.
const checked_instant_sql = (time: TimeField, zone: string): string =>
  time.condition == null
    ? instant_sql(time, zone)
    : `CASE WHEN ${time.condition}
      THEN ${instant_sql(time, zone)}
      ELSE ('unexpected time format: ' || ${time.text!})::timestamptz END`;

// A record without the field fails too, so that the view reports it whatever the time range of its panel.
const required_sql = ({ sql, label }: Field): string =>
  `CASE WHEN ${sql} IS NOT NULL THEN true
    ELSE concat(${sql_literal(`the time is missing: ${label}`)}, ${sql})::timestamptz IS NULL END`;

const bucket_sql = (instant: string, { interval, zone }: Choice): string =>
  span_ms(interval) < kUnits.day
    ? `date_bin(INTERVAL '${interval}', ${instant}, TIMESTAMPTZ '2000-01-01')`
    : `date_trunc('${interval.split(' ')[1]!}', ${instant}, ${sql_literal(zone)})`;

// One row: the number of records, of readable times and of distinct times, the first and the last time, and the oldest record.
export const survey_query = (relation: string, time: TimeField, zone: string): string => {
  const instant =
    time.text == null ? instant_sql(time, zone) : `CASE WHEN ${is_readable(time)!} THEN ${instant_sql(time, zone)} END`;
  return `SELECT count(*), count(t), approx_count_distinct(t), min(t), max(t), min(stored)
FROM (SELECT ${instant} AS t, _timestamp AS stored FROM ${relation}) AS times`;
};

// One row: the numbers of dates that begin, and that continue, with a number above 12.
export const date_order_query = (relation: string, { text }: TimeField): string => {
  const having = (prefix: string) => `count(*) FILTER (WHERE ${text!} ~ '^${prefix}(1[3-9]|[23][0-9])[-./]')`;
  return `SELECT ${having('')}, ${having('[0-9]+[-./]')} FROM ${relation}`;
};

// One row: the numbers of values that are present but are not numbers, and of missing values.
export const bad_values_query = (relation: string, value: Field): string =>
  `SELECT count(${value.sql}) - count(${value_sql(value)}), count(*) - count(${value.sql}) FROM ${relation}`;

// The names of the view's columns.
const names_of = ({ time, value, aggregate, series }: Choice) => {
  const taken = new Set(['time']);
  const series_name = series && free_name(series.label, taken);
  if (series_name) taken.add(series_name);
  return {
    time: time && 'time',
    series: series_name,
    value: free_name(value ? `${aggregate} ${value.label}` : 'records', taken),
  };
};

// An ad hoc query fails on a time that cannot be parsed, so the preview skips such records. A view counts and reports them.
export const view_query = (relation: string, choice: Choice, is_preview: boolean): string => {
  const { time, value, aggregate, series, zone } = choice;
  const names = names_of(choice);
  const keys = [
    ...(time ? [`${bucket_sql(checked_instant_sql(time, zone), choice)} AS time`] : []),
    ...(series ? [series_sql(series, names.series!)] : []),
  ];
  const measure = `${value ? `${aggregate}(${value_sql(value)})` : 'count(*)'} AS ${names.value}`;
  const condition = time?.field && (is_preview ? is_readable(time) : required_sql(time.field));
  return [
    `SELECT ${[...keys, measure].join(',\n    ')}`,
    `FROM ${relation}`,
    ...(condition ? [`WHERE ${condition}`] : []),
    ...(keys.length ? [`GROUP BY ${keys.map((_, i) => i + 1).join(', ')}`] : []),
  ].join('\n  ');
};

// A time would be taken for the axis.
const series_sql = ({ sql, type }: Field, name: string): string =>
  type !== 'text' ? `${sql}::text AS ${name}` : sql === name ? sql : `${sql} AS ${name}`;

export const kind_of = ({ time, series }: Choice): Kind => (time ? 'line' : series ? 'bar' : 'number');

export const order_of = (choice: Choice): string =>
  kind_of(choice) === 'bar' ? ` ORDER BY ${names_of(choice).value} DESC NULLS LAST` : '';

const per = ({ time, interval }: Choice): string => (time ? ` per ${interval.replace(/^1 /, '')}` : '');

export const title_of = (choice: Choice): string => {
  const { value, aggregate, series } = choice;
  const measure = value
    ? `${kAggregates[aggregate]} ${aggregate === 'sum' || aggregate === 'count' ? 'of ' : ''}${value.label}`
    : 'Records';
  return measure + per(choice) + (series ? ` by ${series.label}` : '');
};

export const view_name = (topic: string, choice: Choice, taken: ReadonlySet<string>): string => {
  const grouping = choice.series ? ` by ${choice.series.label}` : per(choice);
  return free_name(`${topic.slice(0, 20)} ${choice.value?.label ?? 'records'}${grouping}`, taken);
};

export const panel_of = (view: string, choice: Choice, title: string): Panel => ({
  kind: kind_of(choice),
  title,
  options: choice.time ? { width: '12' } : {},
  sql: `SELECT ${Object.values(names_of(choice)).filter(Boolean).join(', ')} FROM ${quoted(view)}${order_of(choice)}`,
});

export const view_statement = (name: string, query: string, ttl: string): string =>
  `CREATE MATERIALIZED VIEW ${quoted(name)}${ttl && ` WITH (ttl = ${sql_literal(ttl)})`} AS\n  ${query};`;
