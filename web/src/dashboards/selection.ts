// The time range and the variables of a dashboard, as query parameters of its URL: range=30m, range=all or from=TIME&to=TIME, and
// var-NAME=VALUE.
import { plural } from '../lib/format.js';
import type { TimeRange } from './model.js';

export type Range = TimeRange | { last: number } | 'all';

const kUnits = [
  { letter: 'd', name: 'day', ms: 86_400_000 },
  { letter: 'h', name: 'hour', ms: 3_600_000 },
  { letter: 'm', name: 'minute', ms: 60_000 },
  { letter: 's', name: 'second', ms: 1000 },
];
export const kVariablePrefix = 'var-';

// Parses "30m" or "30 minutes" into milliseconds. Returns null for anything else, including "all".
export const parse_span = (text: string | null | undefined): number | null => {
  const [, amount, word] = /^(\d{1,5}) *([a-z]+)$/.exec(text?.trim() ?? '') ?? [];
  const unit = kUnits.find(({ letter, name }) => word === letter || word === name || word === name + 's');
  return (unit && Number(amount) * unit.ms) || null;
};

const in_units = (ms: number) => {
  const unit = kUnits.find((one) => ms % one.ms === 0) ?? kUnits.at(-1)!;
  return { ...unit, amount: Math.ceil(ms / unit.ms) };
};
export const span_title = (ms: number): string => {
  const { amount, name } = in_units(ms);
  return `Last ${amount === 1 ? name : plural(amount, name)}`;
};

export const kPresets = ['5m', '15m', '30m', '1h', '6h', '1d', '7d', '30d'].map((text) => parse_span(text)!);

// Returns null if the URL has no time range, and 'invalid' if it cannot be read.
export const range_in = (query: URLSearchParams): Range | 'invalid' | null => {
  if (query.has('from') || query.has('to')) {
    const [from, to] = [Date.parse(query.get('from') ?? ''), Date.parse(query.get('to') ?? '')];
    return from < to ? { from, to } : 'invalid';
  }
  const text = query.get('range');
  if (text == null || text === 'all') return text;
  const last = parse_span(text);
  return last ? { last } : 'invalid';
};

// The argument of `route.set_query`. null selects the dashboard's default.
export const range_parameters = (range: Range | null): Record<string, string | null> => {
  const none = { range: null, from: null, to: null };
  if (range == null || range === 'all') return { ...none, range };
  if ('from' in range) return { ...none, from: new Date(range.from).toISOString(), to: new Date(range.to).toISOString() };
  const { amount, letter } = in_units(range.last);
  return { ...none, range: amount + letter };
};

export const variables_in = (query: URLSearchParams): Record<string, string> =>
  Object.fromEntries(
    [...query]
      .filter(([key]) => key.startsWith(kVariablePrefix))
      .map(([key]) => [key.slice(kVariablePrefix.length), query.get(key)!]),
  );
