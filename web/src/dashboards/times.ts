// Reads the times of a result, and labels them in a time zone as moments, days, months, quarters or years.
import type { Cell, Column } from '../lib/query.js';
import type { TimeRange } from './model.js';
import {
  browser_zone,
  from_local,
  is_known_zone,
  kDay,
  local_text,
  moments_of,
  offset_text,
  starts_day,
  to_local,
} from './zone.js';

const kTime = /^(\d{4}-\d\d-\d\d)(?:[ T](\d\d:\d\d:\d\d)(\.\d+)?(Z|[+-]\d\d(?::\d\d)?)?)?$/;
const kMonths = ['Jan', 'Feb', 'Mar', 'Apr', 'May', 'Jun', 'Jul', 'Aug', 'Sep', 'Oct', 'Nov', 'Dec'];

const has_zone = ({ type }: Column): boolean => /^timestamp.*(tz| with time zone)$/.test(type);

// Dates, and timestamps without a time zone, are local times of `zone`, so that they are displayed as they are written.
export const time_in = (cell: Cell | undefined, zone = browser_zone): number | null => {
  const parts = cell ? kTime.exec(cell) : null;
  if (!parts) return null;
  const [, day, clock = '00:00:00', fraction = '', offset] = parts;
  const at = Date.parse(`${day}T${clock}${fraction.slice(0, 4)}${offset ?? 'Z'}${offset?.length === 3 ? ':00' : ''}`);
  return Number.isNaN(at) ? null : offset ? at : from_local(at, zone);
};

// Whether a time of `column` is in the range, or its interval overlaps it. Days and months follow the calendar of their zone.
export const overlaps = ({ from, to }: TimeRange, at: number, column: Column, shown: string): boolean => {
  const { months, ms } = column.interval ?? { months: 0, ms: column.type === 'date' ? kDay : 0 };
  if (column.is_end) return at > from && at - ms <= to;
  if (at >= from) return at <= to;
  if (!months && (!ms || ms % kDay)) return at + ms > from;
  const zone = has_zone(column) ? (column.time_zone ?? 'UTC') : shown;
  const start = new Date(to_local(at, zone));
  return from_local(start.setUTCMonth(start.getUTCMonth() + months) + ms, zone) > from;
};

// How the times of one column are labelled.
export interface Calendar {
  zone: string;
  unit?: 'day' | 'month' | 'quarter' | 'year'; // the period that each time begins
  days?: number; // the length of a period of several days
  names_zone?: boolean; // the periods are not those of the dashboard's zone
}

const kPeriods = [
  ['year', 12],
  ['quarter', 3],
  ['month', 1],
] as const;
const kTimesToInfer = 3; // fewer times may begin a month by chance

// The period is the column's interval, or else the longest that all `times` begin. Periods are labelled in their own zone: March in
// UTC begins in February in New York.
export const calendar_of = (column: Column, times: number[], shown: string): Calendar => {
  const { interval } = column;
  if (interval && interval.ms % kDay) return { zone: shown };
  const is_evident = interval != null || times.length >= kTimesToInfer;
  const zones = has_zone(column) && is_evident ? [shown, column.time_zone ?? 'UTC'] : [shown];
  const zone = zones.find((one) => is_known_zone(one) && times.every((at) => starts_day(at, one)));
  if (!zone) return { zone: shown };
  const dates = times.map((at) => new Date(to_local(at, zone)));
  // The end of March is the first of April, and must not be labelled as that month.
  const fits = (months: number) =>
    !column.is_end &&
    (interval ? interval.months > 0 && (months === 1 || interval.months === months) : is_evident && months !== 3) &&
    dates.every((date) => date.getUTCDate() === 1 && date.getUTCMonth() % months === 0);
  const days = interval && !interval.months && !column.is_end ? interval.ms / kDay : undefined;
  return { zone, days, unit: kPeriods.find(([, months]) => fits(months))?.[0] ?? 'day', names_zone: zone !== shown };
};

// The day or the longer period of a local time.
export const period_text = (local: number, unit: Calendar['unit'], has_year = true): string => {
  const date = new Date(local);
  const [year, month] = [date.getUTCFullYear(), date.getUTCMonth()];
  if (unit === 'year') return String(year);
  if (unit === 'quarter') return `Q${Math.floor(month / 3) + 1} ${year}`;
  return `${unit === 'month' ? '' : date.getUTCDate() + ' '}${kMonths[month]}${has_year ? ' ' + year : ''}`;
};

// The first `length` characters of "14:05:00.250".
export const clock_text = (local: number, length: number): string => new Date(local).toISOString().slice(-13).slice(0, length);

// A moment has its date unless that is today, and its offset if daylight saving repeats its local time.
export const time_text = (at: number, { zone, unit, days = 1, names_zone }: Calendar, now = Date.now()): string => {
  const [local, today] = [to_local(at, zone), to_local(now, zone)];
  const last_day = days > 1 ? ` – ${period_text(local + (days - 1) * kDay, 'day')}` : '';
  if (unit) return period_text(local, unit) + last_day + (names_zone ? ` (${zone})` : '');
  const differs = (period: Calendar['unit']) => period_text(local, period) !== period_text(today, period);
  const day = differs('day') ? period_text(local, 'day', differs('year')) + ' ' : '';
  return day + clock_text(local, at % 1000 ? 12 : 8) + (moments_of(local, zone).length > 1 ? ' ' + offset_text(at, zone) : '');
};

// A cell of a timestamp or date column. One without a zone is shown as written, even if daylight saving skips that time.
export const time_cell_text = (cell: string, column: Column, shown: string, now: number): string => {
  const zone = has_zone(column) ? shown : 'UTC';
  const at = time_in(cell, zone);
  if (at == null || (column.type === 'date' && !column.interval?.months)) return cell;
  return time_text(
    at,
    column.interval ? calendar_of(column, [at], zone) : { zone },
    has_zone(column) ? now : to_local(now, shown),
  );
};

// A cell as the name of a series or a bar. Different times have different names, which do not depend on today's date.
export const name_text = (cell: Cell | undefined, column: Column, zone = browser_zone): string => {
  if (cell == null || !has_zone(column)) return cell ?? 'null';
  return /\.\d{4}/.test(cell) ? rows_in_zone([column], [[cell]], zone)[0]![0]! : time_cell_text(cell, column, zone, 0);
};

// The rows with each timestamptz as an ISO 8601 local time and offset.
export const rows_in_zone = (columns: Column[], rows: Cell[][], zone: string): Cell[][] => {
  const is_zoned = columns.map(has_zone);
  const convert = (cell: Cell, i: number): Cell => {
    const at = is_zoned[i] ? time_in(cell) : null;
    return at == null
      ? cell
      : local_text(at, zone) + (kTime.exec(cell!)![3] ?? '') + offset_text(at, zone).replace(/\+00:00$/, 'Z');
  };
  return rows.map((row) => row.map(convert));
};
