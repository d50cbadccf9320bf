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
  parts?: Field[]; // of a date and a time of day that are joined
}

export interface TimeField {
  label: string;
  field: Field | null; // null for the timestamp of the record
  text: string | null; // the text that is parsed, if any
  condition: string | null; // the SQL that tells whether a value has the detected form; null if the type ensures it
  sql: string; // a timestamptz, or a timestamp if `is_local`
  is_local: boolean; // the value has no time zone
  day_first: boolean | null; // for dates such as 03/04/2026, which are offered in both readings
  rank: number; // the highest is the default
}

const kDepthMax = 4;
const kNestedFieldsMax = 200; // per column
const kMostly = 0.9; // the share of the samples that must have a form

const kNumberPattern = '^ *[-+]?([0-9]+[.]?[0-9]*|[.][0-9]+)([eE][-+]?[0-9]{1,2})? *$';
const kCommaPattern = '^ *[-+]?[0-9]+([.,][0-9]+)? *$'; // 8,4, and the 8.4 of a later upload without text in that column
const kGroupedCommaPattern = '^ *[-+]?([0-9]+|[0-9]{1,3}([.][0-9]{3})+)(,[0-9]+)? *$'; // 1.234,5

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

// How the numbers of a text field are written. A comma counts as decimal if some value cannot be a group of thousands.
const number_form = (field: Field): { pattern: string; sql: string } => {
  const has = (form: RegExp) => field.samples.some((text) => form.test(text));
  if (!has(/^ *[-+]?[\d.]+,(\d{1,2}|\d{4,}) *$/) || has(/,\d{3}[.,]/)) return { pattern: kNumberPattern, sql: field.sql };
  return has(/\d\.\d{3},/)
    ? { pattern: kGroupedCommaPattern, sql: `replace(replace(${as_text(field)}, '.', ''), ',', '.')` }
    : { pattern: kCommaPattern, sql: `replace(${as_text(field)}, ',', '.')` };
};

// Text counts if it holds numbers, as Protobuf's 64-bit integers do. Leading zeros indicate a code.
export const is_value = (field: Field): boolean =>
  field.type === 'number' ||
  (field.type === 'text' && matches(field, number_form(field).pattern) && !field.samples.some((text) => /^0\d/.test(text)));

// The field holds some numbers, but too few for a value.
export const is_partly_numeric = (field: Field): boolean =>
  field.type === 'text' &&
  !matches(field, number_form(field).pattern) &&
  field.samples.filter((text) => new RegExp(kCommaPattern).test(text)).length * 4 > field.samples.length;

// NULL for text that is not a number: an error in the argument of an aggregate would omit its whole group.
export const value_sql = (field: Field): string => {
  if (field.type === 'number') return field.sql;
  const { pattern, sql } = number_form(field);
  return `CASE WHEN ${as_text(field)} ~ ${sql_literal(pattern)} THEN ${sql}::double precision END`;
};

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

type Reading = Pick<TimeField, 'text' | 'condition' | 'sql' | 'is_local' | 'rank'> &
  Partial<Pick<TimeField, 'day_first'>> & { note?: string };

const text_readings = (field: Field, is_named: boolean): Reading[] => {
  const text = as_text(field);
  const condition_of = (pattern: string) => `${text} ~ ${sql_literal(pattern)}`;
  const parsed = (pattern: string, format: string): Reading => ({
    text,
    condition: condition_of(pattern),
    sql: `to_timestamp(${text}, '${format}')::timestamp`,
    is_local: true,
    rank: 4,
  });
  for (const date of kCastDates) {
    const clock = `[T ]${kClock}(${kHalfDay})?`;
    if (!matches(field, `^${date}(${clock}(${kZone})?)?$`)) continue;
    // A cast would ignore an unexpected offset, and take a missing one for UTC.
    const zoned = new RegExp(`${clock}${kZone}$`);
    const is_local = field.samples.filter((sample) => zoned.test(sample)).length * 2 < field.samples.length;
    const condition = condition_of(is_local ? `^${date}(${clock})?$` : `^${date}${clock}${kZone}$`);
    return [{ text, condition, sql: `${text}::${is_local ? 'timestamp' : 'timestamptz'}`, is_local, rank: 4 }];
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
        ...parsed(
          pattern.replaceAll('[-./]', `[${mark}]`),
          `${[...(day_first ? ['DD', 'MM'] : ['MM', 'DD']), year].join(mark)} ${clock_format}`,
        ),
        day_first,
        note: day_first ? 'day first' : 'month first',
      }));
    }
  }
  const partial: [string, string][] = [['^[0-9]{4}-(0[1-9]|1[0-2])$', 'YYYY-MM']];
  if (is_named) partial.push(['^(19|20)[0-9]{2}(0[1-9]|1[0-2])[0-3][0-9]$', 'YYYYMMDD'], ['^(1[5-9]|20)[0-9]{2}$', 'YYYY']);
  return partial.filter(([pattern]) => matches(field, pattern)).map((form) => ({ ...parsed(...form), rank: 2 }));
};

// Unix times from 1973 to 2096. Without a telling name, such a number may be anything, and is not the default.
const epoch_readings = (field: Field, is_named: boolean): Reading[] =>
  kEpochUnits.flatMap((unit, power) => {
    const scale = 1000 ** power;
    if (!mostly(field.samples, (text) => Number(text) >= 1e8 * scale && Number(text) < 4e9 * scale)) return [];
    const sql = `to_timestamp(${field.sql}::double precision${power ? ` / ${scale}` : ''})`;
    const condition = `${value_sql(field)} BETWEEN ${1e8 * scale} AND ${4e9 * scale}`;
    return [{ text: as_text(field), condition, sql, is_local: false, rank: is_named ? 3 : -1, note: `Unix ${unit}` }];
  });

const readings_of = (field: Field, is_named: boolean): Reading[] => {
  if (field.type !== 'time')
    return [...text_readings(field, is_named), ...(is_value(field) ? epoch_readings(field, is_named) : [])];
  const is_local = !field.column!.type.endsWith(' with time zone');
  return [
    {
      text: null,
      condition: null,
      sql: field.column!.type === 'date' ? `${field.sql}::timestamp` : field.sql,
      is_local,
      rank: 5,
    },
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
      parts: [date, clock],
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
    condition: null,
    sql: '_timestamp',
    is_local: false,
    day_first: null,
    rank: 0,
  };
  return [...found, record].sort((a, b) => b.rank - a.rank);
};
