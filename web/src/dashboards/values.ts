// Reads the cells of a result as numbers and times, and formats them with a panel's unit and thresholds.
import { bytes, duration, moment, seconds } from '../lib/format.js';
import { is_number, type Cell, type Column } from '../lib/query.js';
import { number_option, type Options, type Threshold } from './model.js';

export const is_time = ({ type }: Column): boolean => /^(timestamp|date)/.test(type) && !type.endsWith(']');
export const is_numeric = (column: Column): boolean => is_number(column) && !column.type.endsWith(']');
// A numeric column that names something instead of measuring it.
export const is_identifier = ({ name }: Column): boolean => /(^|_)(id|partition|node|year)$/i.test(name);

// NaN and the infinities have no position on a scale, and count as missing.
export const number_in = (cell: Cell | undefined): number | null => {
  if (cell === 'true' || cell === 'false') return Number(cell === 'true');
  const number = cell ? Number(cell) : NaN;
  return Number.isFinite(number) ? number : null;
};

const kTime = /^(\d{4}-\d\d-\d\d)(?:[ T](\d\d:\d\d:\d\d(?:\.\d{1,3})?)\d*(Z|[+-]\d\d(?::\d\d)?)?)?$/;

// Dates, and timestamps without a time zone, are read as local time, so that they are displayed as they are written.
export const time_in = (cell: Cell | undefined): number | null => {
  const parts = cell ? kTime.exec(cell) : null;
  if (!parts) return null;
  const [, day, clock = '00:00:00', zone = ''] = parts;
  const at = Date.parse(`${day}T${clock}${zone}${zone.length === 3 ? ':00' : ''}`);
  return Number.isNaN(at) ? null : at;
};

export interface Format {
  unit: string;
  decimals: number | null;
}
export const format_of = (options: Options): Format => ({
  unit: options.unit ?? '',
  decimals: number_option(options, 'decimals'),
});

// The format of one column: its entry in the option `units`, or else the panel's unit.
export const column_format = (options: Options, column: string): Format => {
  const entry = options.units?.split(',').find((item) => item.slice(0, item.lastIndexOf(':')).trim() === column);
  return { ...format_of(options), ...(entry ? { unit: entry.slice(entry.lastIndexOf(':') + 1).trim() } : {}) };
};

const kThin = '\u202f';
const kPrefixes = ['', 'k', 'M', 'G', 'T', 'P', 'E'];
const kCurrency = /^[€$£¥₹]$/;

const formatters = new Map<number, Intl.NumberFormat>();
// Accepts a string in order to keep all digits of a bigint or numeric.
const grouped = (value: number | string, least: number, most: number): string => {
  const key = least * 100 + most;
  if (!formatters.has(key))
    formatters.set(key, new Intl.NumberFormat('en-GB', { minimumFractionDigits: least, maximumFractionDigits: most }));
  return formatters.get(key)!.format(value as number);
};

const digits = (value: number, decimals: number | null, compact: boolean): string => {
  const size = Math.abs(value);
  if (size >= 9.995e20) return value.toExponential(2);
  if (compact && size >= 99_999.5) {
    const power = Math.floor(Math.log10(Number(size.toPrecision(3))) / 3);
    return Number((value / 1000 ** power).toPrecision(3)) + kThin + kPrefixes[power];
  }
  if (decimals != null) return grouped(value, decimals, decimals);
  if (size && size < 1) return size < 1e-4 ? value.toExponential(2) : String(Number(value.toPrecision(3)));
  return grouped(value, 0, compact && size >= 1000 ? 0 : 2);
};

const with_unit = (text: string, unit: string): string => {
  if (!unit) return text;
  return kCurrency.test(unit) ? text.replace(/^-?/, (sign) => sign + unit) : text + kThin + unit;
};

export const is_scaled_unit = (unit: string): boolean => unit === 'bytes' || unit === 'ms' || unit === 'seconds';

// `compact` shortens numbers above 99,999 to three digits.
export const format_number = (value: number | null | undefined, { unit, decimals }: Format, compact = false): string => {
  if (value == null) return '-';
  const [sign, size] = [value < 0 ? '-' : '', Math.abs(value)];
  if (unit === 'bytes') return sign + bytes(size);
  if (unit === 'ms' || unit === 'seconds') {
    const ms = unit === 'ms' ? size : size * 1000;
    return sign + (ms < 1000 ? with_unit(digits(ms, decimals, false), 'ms') : duration(ms));
  }
  return with_unit(digits(value || 0, decimals, compact), unit);
};

const kLongFraction = 6; // digits; a longer fraction is the result of a division, and is rounded

export const format_cell = (cell: Cell | undefined, column: Column, format: Format, now: number): string => {
  if (cell == null) return '-';
  if (is_time(column)) {
    const at = time_in(cell);
    if (at != null && format.unit === 'ago') return at > now + 5000 ? `in ${seconds(at - now)}` : `${seconds(now - at)} ago`;
    if (at == null || column.type === 'date') return cell;
    const year = new Date(at).getFullYear();
    return year === new Date(now).getFullYear() ? moment(at, now) : moment(at, now).replace(/ (?=\S+$)/, ` ${year} `);
  }
  const number = is_numeric(column) && !is_identifier(column) ? number_in(cell) : null;
  if (number == null) return cell;
  const exact = /^-?\d+(?:\.(\d+))?$/.exec(cell);
  const scale = exact?.[1]?.length ?? 0;
  if (!exact || is_scaled_unit(format.unit) || (format.decimals == null && scale > kLongFraction))
    return format_number(number, format);
  const decimals = format.decimals ?? scale;
  return with_unit(grouped(cell, decimals, decimals), format.unit);
};

const exceeds = (value: number, { operator, value: limit }: Threshold): boolean =>
  (operator.endsWith('=') && value === limit) || (operator.startsWith('>') ? value > limit : value < limit);

// The most severe threshold that the value exceeds.
export const exceeded = (value: number | null | undefined, thresholds: Threshold[]): Threshold | null => {
  const found = value == null ? [] : thresholds.filter((threshold) => exceeds(value, threshold));
  return found.find(({ level }) => level === 'critical') ?? found[0] ?? null;
};

export const tone_of = ({ level }: Threshold): 'warn' | 'bad' => (level === 'critical' ? 'bad' : 'warn');

const kOperatorWords = { '>': 'above', '>=': 'at or above', '<': 'below', '<=': 'at or below' };
export const threshold_text = ({ level, operator, value }: Threshold, format: Format): string =>
  `${level === 'critical' ? 'Critical' : 'Warning'}: ${kOperatorWords[operator]} ${format_number(value, format, true)}`;
