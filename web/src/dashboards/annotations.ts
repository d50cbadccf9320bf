// The firings that are marked on the charts of a dashboard; see docs/dashboards.md, "Annotations". Pure.
import { cells_text, period_href, type AnnotatedAlert } from '../lib/firing_periods.js';
import { count } from '../lib/format.js';
import type { Cell, Column } from '../lib/query.js';
import { flag_option, kKindSpecs, type Annotation, type Panel } from './model.js';
import type { Range } from './selection.js';
import { name_text, time_in } from './times.js';
import { browser_zone } from './zone.js';

const kFiringsMax = 500; // for each alert
const kRangeStep = 3_600_000; // ms; the start of a relative range is rounded down, so that the path seldom changes

export const is_annotated = ({ kind, options }: Panel): boolean =>
  kKindSpecs[kind].options.includes('hide_annotations') && !flag_option(options, 'hide_annotations');

export const annotations_path = (dashboard: string, range: Range, now: number): string => {
  const path = `/api/dashboards/${encodeURIComponent(dashboard)}/annotations?limit=${kFiringsMax}`;
  if (range === 'all') return path;
  return 'last' in range
    ? `${path}&from=${Math.floor((now - range.last) / kRangeStep) * kRangeStep}`
    : `${path}&from=${range.from}&to=${range.to}`;
};

// The row of a firing has no types, so a timestamptz is recognized by its form.
const row_in_zone = (row: Record<string, Cell>, zone: string): Record<string, Cell> =>
  Object.fromEntries(
    Object.entries(row).map(([name, cell]) => [
      name,
      cell?.endsWith('Z') ? name_text(cell, { name, type: 'timestamptz' }, zone) : cell,
    ]),
  );

// A firing of a series that the chart does not show is omitted.
export const annotations_of = (alerts: AnnotatedAlert[], columns: Column[], rows: Cell[][], zone = browser_zone): Annotation[] =>
  alerts.flatMap((alert) => {
    const series = columns.flatMap(({ name, role }, i) =>
      role === 'series' && alert.firings.some(({ row }) => Object.hasOwn(row, name))
        ? [{ name, shown: new Set(rows.map((row) => row[i])) }]
        : [],
    );
    return alert.firings
      .filter(({ row }) => series.every(({ name, shown }) => !Object.hasOwn(row, name) || shown.has(row[name])))
      .map((firing) => {
        const instant = (at: number) => (firing.local ? time_in(new Date(at).toISOString().slice(0, -1), zone) : null) ?? at;
        return {
          from: instant(firing.from),
          to: firing.to == null ? null : instant(firing.to),
          label: [alert.name, cells_text(alert, { ...firing, row: row_in_zone(firing.row, zone) }, true)]
            .filter(Boolean)
            .join(': '),
          href: period_href(alert, firing),
        };
      });
  });

// Why the annotations from the time `from` on may be incomplete.
export const annotation_notes = (alerts: AnnotatedAlert[], from: number): string[] =>
  alerts.flatMap(({ name, state, truncated, firings }) => [
    ...(state === 'up to date' ? [] : [`The alert ${name} is ${state}, so its annotations may be out of date.`]),
    ...(truncated && (firings.at(-1)?.to ?? Infinity) >= from
      ? [`Only the newest ${count(kFiringsMax)} firings of ${name} are marked. Zoom in for older ones.`]
      : []),
  ]);
