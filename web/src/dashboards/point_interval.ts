// The interval that a point of a time series stands for. Pure.
import type { Column } from '../lib/query.js';
import type { TimeRange } from './model.js';
import type { Calendar } from './times.js';
import { from_local, kDay, to_local } from './zone.js';

type Length = NonNullable<Column['interval']>;
const kLengths: Record<string, Length> = {
  minute: { months: 0, ms: 60_000 },
  hour: { months: 0, ms: 3_600_000 },
  day: { months: 0, ms: kDay },
  week: { months: 0, ms: 7 * kDay },
  month: { months: 1, ms: 0 },
  quarter: { months: 3, ms: 0 },
  year: { months: 12, ms: 0 },
};

// Null if the column holds moments.
export const interval_at = (at: number, column: Column, { zone, unit }: Calendar): (TimeRange & { name: string }) | null => {
  const length = column.interval ?? (unit && kLengths[unit]);
  if (!length) return null;
  const sign = column.is_end ? -1 : 1;
  const local = new Date(to_local(at, zone) + sign * length.ms);
  local.setUTCMonth(local.getUTCMonth() + sign * length.months);
  const other = unit || length.months ? from_local(local.getTime(), zone) : at + sign * length.ms;
  const name = Object.entries(kLengths).find(([, { months, ms }]) => months === length.months && ms === length.ms)?.[0];
  return { from: Math.min(at, other), to: Math.max(at, other), name: name ?? 'interval' };
};
