// Compares the cells of a result by their type, as ORDER BY does.
import { is_number, type Cell, type Column } from '../lib/query.js';

const kDecimal = /^([-+]?)(\d*)(?:\.(\d*))?$/;

const compare = <T>(a: T, b: T): number => Number(a > b) - Number(a < b);

// a - b, computed from the decimal digits, so that it is right beyond 2^53 and 0.3 - 0.1 is 0.2.
export const difference = (a: number | string, b: number | string): number => {
  const [p, q] = [kDecimal.exec(String(a)), kDecimal.exec(String(b))];
  if (!p || !q) return Number(a) - Number(b);
  const scale = Math.max(p[3]?.length ?? 0, q[3]?.length ?? 0);
  const scaled = ([, sign, whole, fraction = '']: string[]) => BigInt(`${sign}0${whole}${fraction.padEnd(scale, '0')}`);
  return Number(`${scaled(p) - scaled(q)}e-${scale}`);
};

// Returns -1, 0 or 1. NaN is greater than any number.
export const compare_numbers = (a: number | string, b: number | string): number => {
  const [x, y] = [Number(a), Number(b)];
  if (x !== y) return compare(x, y) || compare(Number.isNaN(x), Number.isNaN(y));
  return a === b ? 0 : compare(difference(a, b), 0);
};

// Two numbers in the order of a date, a time, or an interval such as "1 year 2 mons -3 days +04:05:06.7".
const time_key = (cell: string, is_interval: boolean): [number, number] => {
  if (cell.endsWith('infinity')) return [cell.startsWith('-') ? -Infinity : Infinity, 0];
  const [, sign, h = 0, m = 0, s = 0] = /(-?)(\d+):(\d+):([\d.]+)/.exec(cell) ?? [];
  const seconds = (sign ? -1 : 1) * (Number(h) * 3600 + Number(m) * 60 + Number(s));
  if (is_interval) {
    const part = (pattern: RegExp) => Number(pattern.exec(cell)?.[1] ?? 0);
    return [0, (part(/(-?\d+) year/) * 360 + part(/(-?\d+) mon/) * 30 + part(/(-?\d+) day/)) * 86_400 + seconds];
  }
  const [, year = 0, month = 0, day = 0] = /^([-+]?\d+)-(\d+)-(\d+)/.exec(cell)?.map(Number) ?? [];
  return [(cell.endsWith('BC') ? -year : year) * 10_000 + month * 100 + day, seconds];
};

// Sorts by column `i`, descending if `sign` is -1. NULL is last in both directions.
export const sorted_rows = (rows: Cell[][], column: Column, i: number, sign: number): Cell[][] => {
  const sorted = <K>(key_of: (cell: string) => K, order: (a: K, b: K) => number) => {
    const keyed = rows.filter((row) => row[i] != null).map((row) => ({ row, key: key_of(row[i]!) }));
    return [...keyed.sort((a, b) => sign * order(a.key, b.key)).map(({ row }) => row), ...rows.filter((row) => row[i] == null)];
  };
  const { type } = column;
  if (type.endsWith(']')) return sorted(String, new Intl.Collator('en', { numeric: true }).compare);
  if (!/^(time|date|interval)/.test(type)) return sorted<string>(String, is_number(column) ? compare_numbers : compare);
  return sorted(
    (cell) => time_key(cell, type.startsWith('interval')),
    (a, b) => compare(a[0], b[0]) || compare(a[1], b[1]),
  );
};
