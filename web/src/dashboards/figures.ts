// Formats the numbers of a panel; see docs/dashboards.md, "Figures".
//
// Invariant: a figure is on the same side of each threshold as its value.
import { duration, percent } from '../lib/format.js';
import { compare_numbers } from './order.js';

// Text is an exact value, such as a bigint or numeric, and is shown with all its digits.
export type Figure = number | string;

export interface Format {
  unit: string;
  decimals: number | null;
  has_own_unit?: boolean; // the unit is that of one column, not of the panel
  limits?: Figure[]; // the thresholds
  spread?: number; // between the least and the greatest of the values that are shown together
}

const kThin = '\u202f';
const kPrefixes = ['', 'k', 'M', 'G', 'T', 'P', 'E'];
const kByteUnits = ['B', 'KiB', 'MiB', 'GiB', 'TiB', 'PiB'];
const kCurrency = /^[€$£¥₹]$/;
const kDecimalsMax = 20; // of Intl
const kStoredDigitsMax = 13; // a fraction with more significant digits is taken to be the result of a division
const kNoise = 1e-13; // the relative error of floating-point sums

const formatters: Intl.NumberFormat[] = [];
const fixed = (value: Figure, decimals: number): string => {
  formatters[decimals] ??= new Intl.NumberFormat('en-GB', {
    minimumFractionDigits: decimals,
    maximumFractionDigits: decimals,
    useGrouping: false,
  });
  return formatters[decimals]!.format(value as number).replace(/^-(?=[0.]*$)/, '');
};
const trimmed = (text: string): string => text.replace(/\.0*$|(\.\d*[1-9])0+$/, '$1');
const grouped = (text: string): string =>
  text.replace(/\d+/, (whole) => (whole.length > 3 ? BigInt(whole).toLocaleString('en-GB') : whole));
const magnitude = (value: number): number => (value ? Math.floor(Math.log10(Math.abs(value))) : 0);

const with_unit = (text: string, unit: string): string => {
  if (!unit) return text;
  return kCurrency.test(unit) ? text.replace(/^-?/, (sign) => sign + unit) : text + kThin + unit;
};

const keeps_sides = (shown: Figure, value: Figure, limits: Figure[] = []): boolean =>
  limits.every((limit) => compare_numbers(shown, limit) === compare_numbers(value, limit));

// The decimals that show two digits of the spread.
const spread_decimals = (value: number, spread = 0, divisor = 1): number =>
  spread > Math.abs(value) * kNoise ? 1 - magnitude(spread / divisor) : 0;

const in_full = (value: Figure, { decimals, limits = [], spread }: Format): string => {
  if (decimals == null && typeof value === 'string') return grouped(value);
  const number = Number(value);
  const size = Math.abs(number);
  if (decimals == null && size && (size < 1e-6 || size >= 1e21)) {
    const short = Number(
      number.toPrecision(Math.max(4, spread && size < 1 ? spread_decimals(number, spread) + magnitude(number) + 1 : 0)),
    );
    return (keeps_sides(short, value, limits) ? short : number).toExponential();
  }
  const plain = String(value);
  if (decimals == null && plain.replace(/^[-0.]+|\./g, '').length <= kStoredDigitsMax) return grouped(plain);
  // A share that is almost complete must not read as 1 or 100.
  const wholes = decimals == null ? [1, 100].filter((whole) => Math.abs(number / whole - 1) > kNoise) : [];
  for (let n = decimals ?? Math.max(2, 3 - magnitude(number), spread_decimals(number, spread)); n <= kDecimalsMax; ++n) {
    const text = fixed(value, n);
    if (keeps_sides(text, value, [...limits, ...wholes])) return grouped(decimals == null ? trimmed(text) : text);
  }
  return grouped(plain);
};

// The value as a multiple of `divisor`, with three to six digits. Null if these are too few.
const in_multiples = (value: Figure, divisor: number, name: string, { decimals, limits, spread }: Format): string | null => {
  const quotient = Number(value) / divisor;
  const least = decimals ?? Math.max(0, 2 - magnitude(quotient));
  for (let n = decimals ?? Math.max(least, spread_decimals(Number(value), spread, divisor)); n <= least + 3; ++n) {
    const text = fixed(quotient, n);
    if (keeps_sides(Number((Number(text) * divisor).toPrecision(15)), value, limits))
      return grouped(decimals == null ? trimmed(text) : text) + kThin + name;
  }
  return null;
};

// `second` is a second in the value's unit.
const as_duration = (value: Figure, second: number, format: Format): string | null => {
  const [sign, size] = [Math.sign(Number(value)), Math.abs(Number(value)) / second];
  if (size < 1) return second === 1 && size >= 1e-9 ? in_multiples(value, 0.001, 'ms', format) : null;
  if (size < 60) return in_multiples(value, second, 's', format);
  const step = size < 3600 ? 1 : size < 86_400 ? 60 : size < 3 * 86_400 ? 3600 : 86_400; // the smaller unit of duration()
  const shown = Math.round(size / step) * step;
  return keeps_sides(sign * shown * second, value, format.limits) ? (sign < 0 ? '-' : '') + duration(shown * 1000) : null;
};

export const is_scaled_unit = (unit: string): boolean => unit === 'bytes' || unit === 'ms' || unit === 'seconds';

// `compact` shortens numbers above 999 to three digits or whole numbers, unless the format has `decimals`.
export const format_number = (value: Figure | null | undefined, format: Format, compact = false): string => {
  if (value == null) return '-';
  const { unit, decimals } = format;
  const size = Math.abs(Number(value));
  if (!Number.isFinite(size)) return String(value);
  const full = (name: string) => with_unit(in_full(value, format), name);
  if (unit === 'ms') return as_duration(value, 1000, format) ?? full('ms');
  if (unit === 'seconds') return as_duration(value, 1, format) ?? full('s');
  if (unit === 'bytes') {
    const power = Math.min(kByteUnits.length - 1, Math.floor(Math.log2(size) / 10));
    return (power > 0 && in_multiples(value, 1024 ** power, kByteUnits[power]!, format)) || full('B');
  }
  if (!compact || decimals != null || size < 1000 || size >= 9.995e20) return full(unit);
  const power = size < 99_999.5 ? 0 : Math.floor(magnitude(Number(size.toPrecision(3))) / 3);
  const short = in_multiples(value, 1000 ** power, kPrefixes[power]!, format);
  return short ? with_unit(short.trim(), unit) : full(unit);
};

// A percentage that is 100 only if `part` is all.
export const format_share = (part: number | null, of: number | null): string =>
  part && of && Math.abs(part / of - 1) < 0.01
    ? format_number((part / of) * 100, { unit: '%', decimals: 0, limits: [100] })
    : percent(part, of);
