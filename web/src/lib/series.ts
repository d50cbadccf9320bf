// Time series for charts: timestamps in ms, and one value for each.
import { number_of } from './format.js';

export interface Series {
  at: number[];
  value: (number | null)[]; // null is a gap
}

// Parses a timestamp from a view or the node: either milliseconds or a string with a time zone.
export const time_of = (value: unknown): number | null => {
  const number = number_of(value);
  if (number != null) return number;
  const time = typeof value === 'string' ? Date.parse(value) : NaN;
  return Number.isNaN(time) ? null : time;
};

const kBucketWidth = 10_000; // ms averaged into one point

// Records per second. A second without a row counts as zero. The last point is `rate`, the figure shown next to the chart.
export const per_second = (seconds: { at: number; records: number }[], until: number, rate: number): Series => {
  const series: Series = { at: [], value: [] };
  if (!seconds.length) return series;
  const sums = new Map<number, number>();
  const slot = (at: number) => Math.floor(at / kBucketWidth);
  for (const { at, records } of seconds) sums.set(slot(at), (sums.get(slot(at)) ?? 0) + records);
  for (let i = slot(seconds[0]!.at) + 1; (i + 1) * kBucketWidth <= until - 1000; ++i) {
    series.at.push((i + 1) * kBucketWidth);
    series.value.push((sums.get(i) ?? 0) / (kBucketWidth / 1000));
  }
  series.at.push(until);
  series.value.push(rate);
  return series;
};
