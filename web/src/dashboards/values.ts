// Reads the cells of a result as numbers, and formats them with a panel's unit and thresholds.
import { seconds } from '../lib/format.js';
import { is_number, type Cell, type Column, type Role } from '../lib/query.js';
import { format_number, type Figure, type Format } from './figures.js';
import { number_option, parse_thresholds, type Options, type Threshold } from './model.js';
import { compare_numbers } from './order.js';
import { time_cell_text, time_in } from './times.js';
import { browser_zone } from './zone.js';

export const is_time = ({ type }: Column): boolean => /^(timestamp|date)/.test(type) && !type.endsWith(']');
export const is_numeric = (column: Column): boolean => is_number(column) && !column.type.endsWith(']');
// Whether the numbers of a column are written as they are: an ID or a year has no unit and no separators.
export const is_identifier = ({ role = 'value', type, scale }: Column): boolean =>
  role !== 'value' && !scale && !/^(real|double)/.test(type);
// The indexes of the columns that have one of the roles.
export const columns_with = (columns: Column[], ...roles: Role[]): number[] =>
  columns.flatMap(({ role }, i) => (role && roles.includes(role) ? [i] : []));
export const has_time_axis = (columns: Column[]): boolean => columns.some(({ role }) => role === 'time');

// NaN and the infinities have no position on a scale, and count as missing.
export const number_in = (cell: Cell | undefined): number | null => {
  if (cell === 'true' || cell === 'false') return Number(cell === 'true');
  const number = cell ? Number(cell) : NaN;
  return Number.isFinite(number) ? number : null;
};

// A numeric without a declared scale and with more decimals is taken to be the result of a division.
const kExact = /^-?(\d+(\.\d{1,10})?|\d{14,}\.\d+)$/;

// The text of a cell of an exact type, and otherwise its number, which may be NaN or infinite.
export const figure_in = (cell: Cell | undefined, { type, scale }: Column): Figure | null => {
  if (cell == null || type === 'boolean') return number_in(cell);
  return !/^(real|double)/.test(type) && (scale != null || kExact.test(cell)) ? cell : Number(cell);
};

// `extent` is that of the values that are shown together.
export const format_of = (options: Options, [least, most]: [number, number] = [0, 0]): Format => ({
  unit: options.unit ?? '',
  decimals: number_option(options, 'decimals'),
  limits: parse_thresholds(options.thresholds)?.map(({ exact }) => exact),
  spread: Math.max(0, most - least),
});

// The format of one column: its entry in the option `units`, or else the panel's unit.
export const column_format = (options: Options, column: string, extent?: [number, number]): Format => {
  const entry = options.units?.split(',').find((item) => item.slice(0, item.lastIndexOf(':')).trim() === column);
  return {
    ...format_of(options, extent),
    ...(entry ? { unit: entry.slice(entry.lastIndexOf(':') + 1).trim(), has_own_unit: true } : {}),
  };
};

export const format_cell = (cell: Cell | undefined, column: Column, format: Format, now: number, zone = browser_zone): string => {
  if (cell == null) return '-';
  if (!is_time(column))
    return is_numeric(column) && (!is_identifier(column) || format.has_own_unit || cell.includes('.'))
      ? format_number(figure_in(cell, column), format)
      : cell;
  const at = format.unit === 'ago' ? time_in(cell, zone) : null;
  if (at == null) return time_cell_text(cell, column, zone, now);
  return at > now + 5000 ? `in ${seconds(at - now)}` : `${seconds(now - at)} ago`;
};

const exceeds = (value: Figure, { operator, exact }: Threshold): boolean =>
  operator.includes('<=>'[compare_numbers(value, exact) + 1]!);

// The most severe threshold that the value exceeds.
export const exceeded = (value: Figure | null | undefined, thresholds: Threshold[]): Threshold | null => {
  const found = value == null || Number.isNaN(Number(value)) ? [] : thresholds.filter((threshold) => exceeds(value, threshold));
  return found.find(({ level }) => level === 'critical') ?? found[0] ?? null;
};

export const tone_of = ({ level }: Threshold): 'warn' | 'bad' => (level === 'critical' ? 'bad' : 'warn');

const kOperatorWords = { '>': 'above', '>=': 'at or above', '<': 'below', '<=': 'at or below' };
export const threshold_text = ({ level, operator, exact }: Threshold, { unit }: Format): string =>
  `${level === 'critical' ? 'Critical' : 'Warning'}: ${kOperatorWords[operator]} ${format_number(exact, { unit, decimals: null, limits: [exact] }, true)}`;
