// Converts between moments and the local times of a named time zone. A local time is ms since 1970-01-01 on the zone's clock.
export const kDay = 86_400_000;
export const browser_zone = new Intl.DateTimeFormat().resolvedOptions().timeZone || 'UTC';

interface Rules {
  format: Intl.DateTimeFormat;
  offsets: Map<number, number>; // at the start of each day in UTC, because Intl is slow
}
const zones = new Map<string, Rules | null>();

const rules_of = (zone: string): Rules | null => {
  if (!zones.has(zone)) {
    try {
      zones.set(zone, {
        format: new Intl.DateTimeFormat('en-US', { timeZone: zone, timeZoneName: 'longOffset' }),
        offsets: new Map(),
      });
    } catch {
      zones.set(zone, null);
    }
  }
  return zones.get(zone) ?? null;
};

export const is_known_zone = (zone: string): boolean => rules_of(zone) != null;
// The zone in which times are shown, given a dashboard's option.
export const display_zone = (named: string | undefined): string => (named && is_known_zone(named) ? named : browser_zone);

const kDateMax = 8.64e15; // ms
const read_offset = ({ format }: Rules, at: number): number => {
  const [, sign, h = 0, m = 0, s = 0] =
    /GMT(\D)(\d+):(\d+)(?::(\d+))?/.exec(Math.abs(at) < kDateMax ? format.format(at) : '') ?? [];
  return (sign === '+' ? 1000 : -1000) * (Number(h) * 3600 + Number(m) * 60 + Number(s)) || 0;
};

// ms east of Greenwich
export const offset_at = (at: number, zone: string): number => {
  const rules = rules_of(zone);
  if (!rules) return 0;
  const { offsets } = rules;
  const of_day = (day: number) => (offsets.has(day) ? offsets : offsets.set(day, read_offset(rules, day * kDay))).get(day)!;
  const day = Math.floor(at / kDay);
  return of_day(day) === of_day(day + 1) ? of_day(day) : read_offset(rules, at);
};

export const to_local = (at: number, zone: string): number => at + offset_at(at, zone);

// The moments at which the clock shows this time, ascending: none if daylight saving skips it, and two if it repeats it.
export const moments_of = (local: number, zone: string): number[] =>
  [...new Set([local - offset_at(local - kDay, zone), local - offset_at(local + kDay, zone)])].filter(
    (at) => to_local(at, zone) === local,
  );

// As in PostgreSQL, a skipped time is moved forward, and a repeated one is the later moment.
export const from_local = (local: number, zone: string): number =>
  moments_of(local, zone).at(-1) ?? local - offset_at(local - kDay, zone);

// In some zones, daylight saving skips midnight.
export const starts_day = (at: number, zone: string): boolean => {
  const local = to_local(at, zone);
  return local % kDay === 0 || Math.floor(local / kDay) > Math.floor(to_local(at - 1, zone) / kDay);
};

// "2026-03-29T14:05:00"
export const local_text = (at: number, zone: string): string => new Date(to_local(at, zone)).toISOString().slice(0, -5);

// "+02:00"
export const offset_text = (at: number, zone: string): string => {
  const offset = offset_at(at, zone);
  return (offset < 0 ? '-' : '+') + new Date(Math.abs(offset)).toISOString().slice(11, offset % 60_000 ? 19 : 16);
};
