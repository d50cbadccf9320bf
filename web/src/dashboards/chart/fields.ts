// Finds the fields of a topic in a sample of its rows, and what each can be in a chart: a time, a value or a series. Pure.
import { sql_literal } from '../../lib/command.js';
import { quoted } from '../../lib/names.js';
import type { Cell, Column } from '../../lib/query.js';
import { is_numeric, is_time } from '../values.js';

export interface Field {
  label: string; // with dots for a nested field
  sql: string;
  type: 'time' | 'number' | 'text';
  column: Column | null; // null if the field is nested, and so has no declared type
  samples: string[]; // without nulls
}

export interface TimeField {
  label: string;
  field: Field | null; // null for the timestamp of the record
  text: string | null; // the text that is parsed, if any
  pattern: string | null; // which texts can be parsed
  sql: string; // a timestamptz, or a timestamp if `is_local`
  is_local: boolean; // the value has no time zone
  day_first: boolean | null; // for dates such as 03/04/2026, which are offered in both readings
  rank: number; // the highest is the default
}

const kDepthMax = 4;
const kNestedFieldsMax = 200; // per column
const kMostly = 0.9; // the share of the samples that must have a form

export const kNumberPattern = '^ *[-+]?([0-9]+[.]?[0-9]*|[.][0-9]+)([eE][-+]?[0-9]{1,2})? *$';

const mostly = (samples: string[], holds: (text: string) => boolean): boolean =>
  samples.length > 0 && samples.filter(holds).length >= Math.floor(samples.length * kMostly) && samples.some(holds);
const matches = ({ samples }: Pick<Field, 'samples'>, pattern: string): boolean => {
  const expression = new RegExp(pattern);
  return mostly(samples, (text) => expression.test(text));
};

const nested_fields = (column: Column, cells: string[]): Field[] => {
  const found = new Map<string, Field>();
  const visit = (value: unknown, path: string[]): void => {
    if (value == null || Array.isArray(value)) return;
    if (typeof value === 'object') {
      if (path.length < kDepthMax) for (const [key, inner] of Object.entries(value)) visit(inner, [...path, key]);
      return;
    }
    const steps = path.map((key, i) => `${i < path.length - 1 ? '->' : '->>'}${sql_literal(key)}`);
    const sql = `(${quoted(column.name)}${steps.join('') || " #>> '{}'"})`;
    if (!found.has(sql) && found.size < kNestedFieldsMax)
      found.set(sql, { label: [column.name, ...path].join('.'), sql, type: 'text', column: null, samples: [] });
    found.get(sql)?.samples.push(String(value));
  };
  for (const cell of cells) visit(JSON.parse(cell), []);
  return [...found.values()];
};

export const fields_of = (columns: Column[], rows: Cell[][]): Field[] =>
  columns.flatMap((column, i): Field[] => {
    const samples = rows.flatMap((row) => row[i] ?? []);
    if (column.type === 'jsonb') return nested_fields(column, samples);
    if (column.type.endsWith(']') || column.type === 'bytea') return [];
    const type = is_time(column) ? 'time' : is_numeric(column) ? 'number' : 'text';
    return [{ label: column.name, sql: quoted(column.name), type, column, samples }];
  });

export const as_text = ({ sql, column }: Field): string => (column == null || column.type === 'text' ? sql : `${sql}::text`);

// Text counts if it holds numbers, as Protobuf's 64-bit integers do. Leading zeros indicate a code.
export const is_value = (field: Field): boolean =>
  field.type === 'number' ||
  (field.type === 'text' && matches(field, kNumberPattern) && !field.samples.some((text) => /^0\d/.test(text)));

// NULL for text that is not a number: an error in the argument of an aggregate would omit its whole group.
export const value_sql = (field: Field): string =>
  field.type === 'number'
    ? field.sql
    : `CASE WHEN ${as_text(field)} ~ ${sql_literal(kNumberPattern)} THEN ${field.sql}::double precision END`;

export const is_key = ({ label }: Field): boolean =>
  /(^|[^a-z])(id|key|no|nr|index|zip|code|year|month|day|hour|column_1)$/i.test(label) || /^\w+Id$/.test(label);

export const distinct_count = ({ samples }: Field): number => new Set(samples).size;

// The patterns are valid in both JavaScript and RE2.
const kClock = '[0-9]{1,2}:[0-9]{2}(:[0-9]{2}([.][0-9]+)?)?';
const kHalfDay = ' ?[AaPp][Mm]';
const kZone = ' ?(Z|UTC|GMT|[-+][0-9]{2}(:?[0-9]{2})?)';
const kMonth =
  '([Jj][Aa][Nn]|[Ff][Ee][Bb]|[Mm][Aa][RrYy]|[Aa][Pp][Rr]|[Jj][Uu][NnLl]|[Aa][Uu][Gg]|[Ss][Ee][Pp]|[Oo][Cc][Tt]|[Nn][Oo][Vv]|[Dd][Ee][Cc])[a-z]*';
// The dates that a cast reads without ambiguity: 2026-03-29, 2026/3/29, 29 Mar 2026 and Sun, March 29, 2026.
const kCastDates = [
  '[0-9]{4}[-/][0-9]{1,2}[-/][0-9]{1,2}',
  `([A-Z][a-z]+,? )?([0-9]{1,2}[ -]${kMonth}[ -]|${kMonth} [0-9]{1,2},? )[0-9]{4}`,
];
const kTimeName = /time|date|stamp|epoch|created|(^|[^a-z])(ts|t|at|day|month|year|when|on)($|[^a-z])/i;
const kEpochUnits = ['seconds', 'milliseconds', 'microseconds', 'nanoseconds'];

type Reading = Pick<TimeField, 'text' | 'pattern' | 'sql' | 'is_local' | 'rank'> &
  Partial<Pick<TimeField, 'day_first'>> & { note?: string };

const text_readings = (field: Field, is_named: boolean): Reading[] => {
  const text = as_text(field);
  const parsed = (pattern: string, format: string): Reading => ({
    text,
    pattern,
    sql: `to_timestamp(${text}, '${format}')::timestamp`,
    is_local: true,
    rank: 4,
  });
  for (const date of kCastDates) {
    const pattern = `^${date}([T ]${kClock}(${kHalfDay})?(${kZone})?)?$`;
    if (!matches(field, pattern)) continue;
    const is_local = !field.samples.some((sample) => new RegExp(`${kClock}(${kHalfDay})?${kZone}$`).test(sample));
    return [{ text, pattern, sql: `${text}::${is_local ? 'timestamp' : 'timestamptz'}`, is_local, rank: 4 }];
  }
  for (const year of ['YYYY', 'YY']) {
    for (const [clock, clock_format] of [
      [`( ${kClock})?`, 'HH24:MI:SS'],
      [` [0-9]{1,2}:[0-9]{2}${kHalfDay}`, 'HH12:MI AM'],
      [` [0-9]{1,2}:[0-9]{2}:[0-9]{2}${kHalfDay}`, 'HH12:MI:SS AM'],
    ] as const) {
      const pattern = `^[0-9]{1,2}[-./][0-9]{1,2}[-./][0-9]{${year.length}}${clock}$`;
      if (!matches(field, pattern)) continue;
      const mark = /\d([-./])/.exec(field.samples.find((sample) => new RegExp(pattern).test(sample))!)![1]!;
      return (mark === '/' ? [false, true] : [true, false]).map((day_first) => ({
        ...parsed(pattern, `${[...(day_first ? ['DD', 'MM'] : ['MM', 'DD']), year].join(mark)} ${clock_format}`),
        day_first,
        note: day_first ? 'day first' : 'month first',
      }));
    }
  }
  const partial = [parsed('^[0-9]{4}-(0[1-9]|1[0-2])$', 'YYYY-MM')];
  if (is_named)
    partial.push(parsed('^(19|20)[0-9]{2}(0[1-9]|1[0-2])[0-3][0-9]$', 'YYYYMMDD'), parsed('^(1[5-9]|20)[0-9]{2}$', 'YYYY'));
  return partial.filter(({ pattern }) => matches(field, pattern!)).map((reading) => ({ ...reading, rank: 2 }));
};

// Unix times from 1973 to 2096. Without a telling name, such a number may be anything, and is not the default.
const epoch_readings = (field: Field, is_named: boolean): Reading[] =>
  kEpochUnits.flatMap((unit, power) => {
    const scale = 1000 ** power;
    if (!mostly(field.samples, (text) => Number(text) >= 1e8 * scale && Number(text) < 4e9 * scale)) return [];
    const is_text = field.type === 'text';
    const sql = `to_timestamp(${field.sql}::double precision${power ? ` / ${scale}` : ''})`;
    const parsing = { text: is_text ? as_text(field) : null, pattern: is_text ? kNumberPattern : null };
    return [{ ...parsing, sql, is_local: false, rank: is_named ? 3 : -1, note: `Unix ${unit}` }];
  });

const readings_of = (field: Field, is_named: boolean): Reading[] => {
  if (field.type !== 'time')
    return [...text_readings(field, is_named), ...(is_value(field) ? epoch_readings(field, is_named) : [])];
  const is_local = !field.column!.type.endsWith(' with time zone');
  return [
    { text: null, pattern: null, sql: field.column!.type === 'date' ? `${field.sql}::timestamp` : field.sql, is_local, rank: 5 },
  ];
};

// A date and a time of day in two columns, as spreadsheets often have them.
const joined_fields = (fields: Field[]): Field[] => {
  const texts = fields.filter(({ type }) => type === 'text');
  const date = texts.find((field) => matches(field, '^[0-9]+[-./][0-9]+[-./][0-9]+$'));
  const clock = texts.find((field) => matches(field, `^${kClock}(${kHalfDay})?$`));
  if (!date || !clock) return [];
  const samples = date.samples.map((text, i) => `${text} ${clock.samples[i] ?? clock.samples[0]!}`);
  return [
    {
      label: `${date.label} and ${clock.label}`,
      sql: `(${as_text(date)} || ' ' || ${as_text(clock)})`,
      type: 'text',
      column: null,
      samples,
    },
  ];
};

// The best first.
export const time_fields = (fields: Field[]): TimeField[] => {
  const found = [...joined_fields(fields), ...fields].flatMap((field) => {
    const is_named = kTimeName.test(field.label);
    return readings_of(field, is_named).map(({ note, day_first = null, rank, ...reading }) => ({
      ...reading,
      label: note ? `${field.label} (${note})` : field.label,
      field,
      day_first,
      rank: rank + (is_named ? 0.5 : 0),
    }));
  });
  const record = {
    label: 'Record timestamp',
    field: null,
    text: null,
    pattern: null,
    sql: '_timestamp',
    is_local: false,
    day_first: null,
    rank: 0,
  };
  return [...found, record].sort((a, b) => b.rank - a.rank);
};
