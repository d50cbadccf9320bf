// Chooses the range and the ticks of an axis.
import { minute, time } from '../../lib/format.js';

export interface Scale {
  min: number;
  max: number;
  ticks: number[];
  step: number;
}

const round_step = (rough: number): number => {
  const power = 10 ** Math.floor(Math.log10(rough));
  return power * ([1, 2, 5].find((head) => head * power >= rough) ?? 10);
};

// A scale of about `intervals` round steps around the values. `min` and `max` fix its ends.
export const number_scale = (least: number, most: number, intervals: number, min: number | null, max: number | null): Scale => {
  let [low, high] = least <= most ? [min ?? least, max ?? most] : [min ?? 0, max ?? 1];
  if (!(high - low > Math.abs(high) * 1e-12)) {
    const margin = Math.abs(min ?? high) / 10 || 1;
    [low, high] = min != null ? [min, min + margin] : max != null ? [max - margin, max] : [low && low - margin, high + margin];
  }
  const step = round_step(high / intervals - low / intervals);
  if (min == null) low = Math.floor(low / step) * step;
  if (max == null) high = Math.ceil(high / step) * step;
  const first = Math.ceil(low / step - 1e-9);
  const length = Math.floor(high / step + 1e-9) - first + 1;
  const ticks = Array.from({ length: Number.isFinite(length) ? length : 0 }, (_, i) =>
    Number(((first + i) * step).toPrecision(15)),
  );
  return { min: low, max: high, ticks, step };
};

export const kDay = 86_400_000;
const kTimeSteps = [0.1, 0.5, 1, 2, 5, 10, 30, 60, 120, 300, 600, 900, 1800, 3600, 7200, 10_800, 21_600, 43_200].map(
  (s) => s * 1000,
);

const day_text = (at: number, year: boolean): string =>
  new Date(at).toLocaleDateString('en-GB', { day: 'numeric', month: 'short', year: year ? 'numeric' : undefined });
export const is_midnight = (at: number): boolean => at === new Date(at).setHours(0, 0, 0, 0);

// The complete time of a point.
export const point_time = (at: number): string => {
  const [then, now] = [new Date(at), new Date()];
  const day = day_text(at, then.getFullYear() !== now.getFullYear());
  if (is_midnight(at)) return day;
  return (then.toDateString() === now.toDateString() ? '' : day + ' ') + time(at, at % 1000 ? 3 : 0);
};

// At most about `most` ticks at round local times. Days and months follow the calendar, so daylight saving does not shift them.
export const time_ticks = (from: number, to: number, most: number): { at: number; text: string }[] => {
  const rough = (to - from) / Math.max(1, most);
  const ticks = [];
  const step = kTimeSteps.find((ms) => ms >= rough);
  if (step) {
    const zone = new Date(to).getTimezoneOffset() * 60_000;
    for (let at = Math.ceil((from - zone) / step) * step + zone; at <= to; at += step)
      ticks.push({
        at,
        text: is_midnight(at) ? day_text(at, false) : step < 60_000 ? time(at, step < 1000 ? 1 : 0) : minute(at),
      });
    return ticks;
  }
  const days = [1, 2, 7, 14].find((n) => n * kDay >= rough);
  const months = days ? 0 : ([1, 3, 6].find((n) => n * 31 * kDay >= rough) ?? 12 * round_step(Math.max(1, rough / (365 * kDay))));
  const date = new Date(from);
  date.setHours(0, 0, 0, 0);
  if (!days) date.setMonth(0, 1);
  for (; +date <= to; days ? date.setDate(date.getDate() + days) : date.setMonth(date.getMonth() + months)) {
    const text = days
      ? day_text(+date, false)
      : date.toLocaleDateString('en-GB', { month: months < 12 ? 'short' : undefined, year: 'numeric' });
    if (+date >= from) ticks.push({ at: +date, text });
  }
  return ticks;
};
