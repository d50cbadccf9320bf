// Shows times in the time zone of an alert. Pure.
import { clock_text, period_text, rows_in_zone } from '../../dashboards/times.js';
import { display_zone, to_local } from '../../dashboards/zone.js';
import type { Definition } from './definition.js';

// The browser's zone applies if the user may not see the definition.
export const zone_of = (alert: Definition | null | undefined): string =>
  display_zone(alert ? (alert.options.time_zone ?? 'UTC') : undefined);

// Includes the date unless it is today.
export const moment_in = (at: number, zone: string, now: number): string => {
  if (Number.isNaN(at)) return '-';
  const local = to_local(at, zone);
  const day = period_text(local, 'day');
  return day === period_text(to_local(now, zone), 'day') ? clock_text(local, 8) : `${day} ${clock_text(local, 5)}`;
};

// The row of a firing has no types, so a timestamptz is recognized by its form.
export const with_zone = <T extends { row: Record<string, unknown> }>(firing: T, zone: string): T => {
  const convert = (value: unknown) =>
    typeof value === 'string' && /^\d{4}-\d\d-\d\dT[\d:.]+Z$/.test(value)
      ? rows_in_zone([{ name: '', type: 'timestamptz' }], [[value]], zone)[0]![0]!.replace('T', ' ')
      : value;
  return { ...firing, row: Object.fromEntries(Object.entries(firing.row).map(([name, value]) => [name, convert(value)])) };
};
