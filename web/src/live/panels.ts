// Panels, the live row sets that pages subscribe to, and how changes are applied to them; see docs/http.md, "Live updates".
// Except in the URL, a panel is identified by its specification, such as "views_per_user;order=-views;limit=8".

export type Value = string | number | boolean | null | Value[] | { [name: string]: Value };
export type Row = Record<string, Value>;
export type Rows = Map<string, Row>;

export interface Change {
  reset?: boolean;
  rows?: [key: string, row: Row][];
  deleted?: string[];
  error?: string; // why the panel is empty
}

// One event of the stream. Times are milliseconds since 1970.
export interface Epoch {
  epoch: number;
  watermark: number | null;
  alert_time: number | null;
  published: number | null;
  lag: number | null;
  stopped: string | null;
}
export interface Event extends Epoch {
  panels: Record<string, Change>;
}

// Throughput per second, for the whole period that the node retains.
export const kFlow = '~throughput;order=-second;limit=1200';

// The source of a dashboard. Its changes depend on the ones before, so they are passed on and not stored. Each subscription ends
// in "#" and an id of its own, which makes the stream start again with the whole dashboard.
export const kDashboard = '~dashboard';
export const is_dashboard = (panel: string): boolean => panel.startsWith(kDashboard + ';');

export const apply = (rows: Rows, change: Change): void => {
  if (change.reset) rows.clear();
  for (const key of change.deleted ?? []) rows.delete(key);
  for (const [key, row] of change.rows ?? []) rows.set(key, row);
};

const compare = (a: Value | undefined, b: Value | undefined): number => {
  if (a == null || b == null) return a == null ? (b == null ? 0 : 1) : -1; // nulls last
  const [x, y] = [Number(a), Number(b)];
  if (!Number.isNaN(x) && !Number.isNaN(y)) return x - y;
  return String(a) < String(b) ? -1 : a === b ? 0 : 1;
};

// Sorts the rows in the order that the panel's specification gives.
export const sorted = (panel: string, rows: Rows): Row[] => {
  const orders = panel
    .split(';')
    .filter((part) => part.startsWith('order='))
    .map((part) => part.slice(6))
    .map((column) => (column.startsWith('-') ? ([column.slice(1), -1] as const) : ([column, 1] as const)));
  const list = [...rows.values()];
  if (!orders.length) return list;
  return list.sort((a, b) => {
    for (const [column, sign] of orders) {
      const less = compare(a[column], b[column]) * sign;
      if (less) return less;
    }
    return 0;
  });
};
