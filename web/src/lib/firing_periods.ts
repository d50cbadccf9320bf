// The responses of GET /api/active-firings and /api/dashboards/NAME/annotations; see docs/http.md, "Active firings".
import type { Cell } from './query.js';
import { href_of } from './route.svelte.js';
import type { WarningObject } from './warnings.js';

export interface Period {
  id: string | null;
  since: number | null;
  cooldown_until?: number;
  row: Record<string, Cell>;
}
interface Evaluation {
  name: string;
  kind: 'incident' | 'notification';
  state: 'up to date' | 'catching up' | 'paused' | 'stopped' | 'unavailable';
  reason: string | null;
  warnings: string[];
  warning_objects?: WarningObject[];
  key: string[];
  truncated: boolean;
}
export interface ActiveAlert extends Evaluation {
  firings: Period[];
  count: number;
  since: number | null;
  waiting: Period[];
  waiting_count: number;
  last_event: Period | null;
}
export interface AnnotatedAlert extends Evaluation {
  firings: (Period & { from: number; to: number | null; local: boolean })[];
  panels: number[];
}

const kValueLengthMax = 200;
const shortened = (text: string): string => (text.length > kValueLengthMax ? text.slice(0, kValueLengthMax) + '…' : text);

// The key columns of a row, or the others.
export const cells_text = ({ key }: Evaluation, { row }: Period, is_key: boolean): string =>
  Object.entries(row)
    .filter(([name]) => key.includes(name) === is_key)
    .map(([name, value]) => `${name} ${shortened(value ?? 'NULL')}`)
    .join(', ');

export const period_href = ({ name }: Evaluation, period?: Period): string =>
  `${period?.id ? href_of('alerts', period.id) : href_of('alerts')}?alert=${encodeURIComponent(name)}`;
