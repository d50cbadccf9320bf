// Summarizes the view `conversion` for the current hour. Early in an hour, the previous hour is included.
import { number_of } from '../../lib/format.js';
import { time_of } from '../../lib/series.js';
import type { Row } from '../../live/panels.js';

export const kHours = 'conversion;order=-window_start;limit=3';
const kEarlyInHour = 600_000; // ms

const counts = ['views', 'clicks', 'carts', 'purchases'] as const;
export type Hour = Record<(typeof counts)[number], number> & {
  since: number;
  lookers: number | null; // distinct shoppers, which cannot be summed across hours
  buyers: number | null;
  before: number | null; // the conversion rate of the preceding hour
};

// `rows` are ordered newest first. Returns null if it is empty.
export const recent_hours = (rows: Row[], now: number): Hour | null => {
  const [newest, earlier] = rows;
  if (!newest) return null;
  const start = time_of(newest.window_start) ?? 0;
  const both = now - start < kEarlyInHour && earlier != null;
  const shown = both ? [earlier, newest] : [newest];
  const sum = (column: string) => shown.reduce((total, row) => total + (number_of(row[column]) ?? 0), 0);
  const before = rows[shown.length];
  const looks = number_of(before?.views);
  const [views, clicks, carts, purchases] = counts.map(sum) as [number, number, number, number];
  return {
    ...{ views, clicks, carts, purchases },
    since: time_of(shown[0]!.window_start) ?? start,
    lookers: both ? null : number_of(newest.lookers),
    buyers: both ? null : number_of(newest.buyers),
    before: looks ? (number_of(before?.purchases) ?? 0) / looks : null,
  };
};
