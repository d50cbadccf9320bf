// Chooses the range and the ticks of an axis.
import { clock_text, period_text, type Calendar } from '../times.js';
import { from_local, kDay, moments_of, to_local } from '../zone.js';

export interface Scale {
  min: number;
  max: number;
  ticks: number[];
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
  return { min: low, max: high, ticks };
};

// A logarithmic scale around positive values. Its ticks are powers of ten, with 2 and 5 between them if there is room.
export const log_scale = (least: number, most: number, intervals: number, min: number | null, max: number | null): Scale => {
  let low = min ?? (least <= most ? 10 ** (Math.ceil(Math.log10(least)) - 1) || least : 1);
  let high = max ?? (least <= most ? Math.min(Number.MAX_VALUE, 10 ** Math.ceil(Math.log10(most))) : 10);
  if (low >= high) [low, high] = min == null ? [high / 10, high] : [low, low * 10];
  const decades = Math.log10(high) - Math.log10(low);
  if (decades < 0.9) return number_scale(low, high, intervals, low, high);
  const every = Math.ceil(decades / (intervals * 1.5));
  const ticks = [];
  for (let power = Math.floor(Math.log10(low) / every) * every; power <= Math.log10(high) + 1; power += every)
    for (const head of decades * 2 <= intervals ? [1, 2, 5] : [1]) ticks.push(Number(`${head}e${power}`));
  return { min: low, max: high, ticks: ticks.filter((tick) => tick / low > 0.999 && tick / high < 1.001) };
};

// The position of a value: 0 at `min` and 1 at `max`. On a log scale, zero is at `min`, where bars and areas begin.
export const share_of = (value: number, { min, max }: Pick<Scale, 'min' | 'max'>, is_log: boolean): number => {
  if (!is_log) return (value - min) / (max - min);
  return value > 0 ? (Math.log(value) - Math.log(min)) / (Math.log(max) - Math.log(min)) : 0;
};

const kUnitDays = { day: 1, month: 28, quarter: 90, year: 365 };
export const length_of = ({ unit }: Calendar): number => (unit ? kUnitDays[unit] * kDay : 0);

const kTimeSteps = [0.1, 0.5, 1, 2, 5, 10, 30, 60, 120, 300, 600, 900, 1800, 3600, 7200, 10_800, 21_600, 43_200].map(
  (s) => s * 1000,
);

// At most about `most` ticks at round local times, so daylight saving does not shift them. None divides the calendar's unit.
export const time_ticks = (from: number, to: number, most: number, calendar: Calendar): { at: number; text: string }[] => {
  const { zone, unit } = calendar;
  const rough = Math.max((to - from) / Math.max(1, most), length_of(calendar));
  const [first, last] = [to_local(from, zone), to_local(to, zone)];
  const ticks = [];
  const step = kTimeSteps.find((ms) => ms >= rough);
  if (step) {
    const text_of = (local: number) =>
      local % kDay ? clock_text(local, step < 1000 ? 10 : step < 60_000 ? 8 : 5) : period_text(local, 'day', false);
    for (const offset of new Set([first - from, last - to]))
      for (let local = Math.ceil((from + offset) / step) * step; local <= to + offset; local += step)
        if (moments_of(local, zone).includes(local - offset)) ticks.push({ at: local - offset, text: text_of(local) });
    return ticks;
  }
  const days = [1, 2, 7, 14].find((n) => n * kDay >= rough);
  const months = days
    ? 0
    : ([1, 2, 3, 6].find((n) => n * 31 * kDay >= rough) ?? 12 * round_step(Math.max(1, rough / (365 * kDay))));
  const period = days ? 'day' : months >= 12 ? 'year' : unit === 'quarter' ? unit : 'month';
  const date = new Date(Math.floor(first / kDay) * kDay);
  if (!days) date.setUTCFullYear(date.getUTCFullYear() - (date.getUTCFullYear() % Math.ceil(months / 12)), 0, 1);
  for (; +date <= last; days ? date.setUTCDate(date.getUTCDate() + days) : date.setUTCMonth(date.getUTCMonth() + months)) {
    const has_year = !days || date.getUTCFullYear() !== new Date().getFullYear();
    if (+date >= first) ticks.push({ at: from_local(+date, zone), text: period_text(+date, period, has_year) });
  }
  return ticks;
};
