// Formats numbers and times for display. The rules are listed at the end of styles/tokens.css.

const thin = '\u202f';
const whole = new Intl.NumberFormat('en-GB', { maximumFractionDigits: 0 });

// Parses a number from the server, which sends values too precise for JavaScript as strings.
export const number_of = (value: unknown): number | null => {
  if (typeof value === 'number') return value;
  if (typeof value !== 'string' || value.trim() === '') return null;
  const number = Number(value);
  return Number.isFinite(number) ? number : null;
};

// A count with all digits, for tables.
export const count = (value: unknown): string => {
  const number = number_of(value);
  return number == null ? '-' : whole.format(number);
};

// A count for headings: all digits up to 99,999, then three significant digits.
export const short = (value: unknown): string => {
  const number = number_of(value);
  if (number == null) return '-';
  if (number < 99_999.5) return whole.format(number);
  const [unit, name] = number < 999.5e3 ? [1e3, 'k'] : number < 999.5e6 ? [1e6, 'M'] : [1e9, 'G'];
  return (number / (unit as number)).toPrecision(3) + thin + name;
};

// Like short(), but a small number keeps its fraction.
export const amount = (value: number): string => (value < 100 ? String(Number(value.toPrecision(3))) : short(value));

// `part` as a percentage of `of`, or "-" if `of` is zero or unknown.
export const percent = (part: number | null, of: number | null = 1): string => {
  if (part == null || !of) return '-';
  const value = (part / of) * 100;
  return (value === 0 ? '0' : value >= 9.95 ? value.toFixed(0) : value.toPrecision(2)) + thin + '%';
};

export const bytes = (value: unknown): string => {
  let number = number_of(value);
  if (number == null) return '-';
  const units = ['B', 'KiB', 'MiB', 'GiB', 'TiB', 'PiB'];
  let unit = 0;
  while (number >= 1023.5 && unit < units.length - 1) {
    number /= 1024;
    ++unit;
  }
  return (unit && number < 99.95 ? number.toPrecision(3) : number.toFixed(0)) + thin + units[unit];
};

// At most two units; below ten seconds one decimal.
export const duration = (ms: number | null): string => {
  if (ms == null) return '-';
  const exact = Math.max(0, ms / 1000);
  if (exact < 9.95) return exact.toFixed(1) + ' s';
  const seconds = Math.round(exact);
  const d = Math.floor(seconds / 86_400);
  const h = Math.floor((seconds % 86_400) / 3600);
  const m = Math.floor((seconds % 3600) / 60);
  const s = seconds % 60;
  if (d) return d + (d === 1 ? ' day' : ' days') + (d < 3 && h ? ` ${h} h` : '');
  if (h) return h + ' h' + (m ? ` ${m} min` : '');
  if (m) return m + ' min' + (s ? ` ${s} s` : '');
  return s + ' s';
};

// Whole seconds ("4 s"), for timers.
export const seconds = (ms: number): string => (ms < 9950 ? Math.max(0, Math.round(ms / 1000)) + ' s' : duration(ms));

const two = (n: number) => String(n).padStart(2, '0');

// In the browser's time zone.
export const time = (at: number, decimals = 0): string => {
  const d = new Date(at);
  const text = `${two(d.getHours())}:${two(d.getMinutes())}:${two(d.getSeconds())}`;
  return decimals ? `${text}.${String(d.getMilliseconds()).padStart(3, '0').slice(0, decimals)}` : text;
};
export const minute = (at: number): string => time(at).slice(0, 5);

// Includes the date unless it is today, and the year unless it is this one.
export const moment = (at: number, now: number): string => {
  const then = new Date(at);
  if (then.toDateString() === new Date(now).toDateString()) return time(at);
  const year = then.getFullYear() === new Date(now).getFullYear() ? undefined : 'numeric';
  return then.toLocaleDateString('en-GB', { day: 'numeric', month: 'short', year }) + ' ' + minute(at);
};

export const utc = (at: number): string => new Date(at).toISOString().replace('T', ' ').replace('Z', ' UTC');

export const plural = (n: number, one: string, many = one + 's'): string => `${count(n)} ${n === 1 ? one : many}`;
