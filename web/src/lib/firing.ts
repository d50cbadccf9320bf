// Display text for alert firings.
import type { Row, Value } from '../live/panels.js';
import { number_of, plural } from './format.js';
import type { IconName } from '../parts/Icon.svelte';

export interface Firing {
  id: string;
  alert: string;
  row: Row;
  state: string;
  triggered_at: number;
  due: number;
  updated_at: number | null;
  attempts: number;
  error: string | null;
  to: string | null;
  subject: string | null;
  kind: string; // firing, reminder, resolution, summary or test
  count: number; // the firings that its messages report
  reported_in: string | null;
  waiting_reason: string | null;
}
export interface Cause {
  topic: string;
  partition: number;
  offset: number;
  time: number | null;
  value: Value;
  error?: string; // why the value is missing
}
export interface Message {
  id: string;
  kind: string;
  to: string;
  subject: string;
  body: string;
  html: string | null;
}
export interface Evidence extends Firing {
  records: Cause[];
  messages: Message[];
}

const text_or_null = (value: unknown): string | null => (typeof value === 'string' && value ? value : null);

export const firing_of = (row: Row): Firing => ({
  id: String(row.id),
  alert: String(row.alert),
  row: row.row && typeof row.row === 'object' && !Array.isArray(row.row) ? row.row : {},
  state: String(row.state),
  triggered_at: number_of(row.triggered_at) ?? 0,
  due: number_of(row.due) ?? 0,
  updated_at: number_of(row.updated_at) || null,
  attempts: number_of(row.attempts) ?? 0,
  error: text_or_null(row.error),
  to: text_or_null(row.to),
  subject: text_or_null(row.subject),
  kind: String(row.kind),
  count: number_of(row.count) ?? 1,
  reported_in: text_or_null(row.reported_in),
  waiting_reason: text_or_null(row.waiting_reason),
});

export const text_of = (value: Value | undefined): string =>
  value == null ? '-' : typeof value === 'object' ? JSON.stringify(value) : String(value);

const kPrefixes: Record<string, string> = { reminder: 'Reminder: ', resolution: 'Resolved: ', test: 'Test: ' };

// The title of a firing is its key, or its first column if the key is not known. The details are the other columns.
const columns_text = (row: Row, key: string[] | null | undefined, is_title: boolean): string => {
  const named = key?.some((name) => Object.hasOwn(row, name)) ? key : Object.keys(row).slice(0, 1);
  return Object.entries(row)
    .filter(([name]) => named.includes(name) === is_title)
    .map(([name, value]) => `${name} ${text_of(value)}`)
    .join(', ');
};
export const title_of = ({ kind, count: firings, row, alert }: Firing, key?: string[] | null): string =>
  kind === 'summary'
    ? `Summary of ${plural(firings, 'firing')}`
    : (kPrefixes[kind] ?? '') + (columns_text(row, key, true) || alert);
export const details_of = ({ kind, row }: Firing, key?: string[] | null): string =>
  kind === 'summary' ? '' : columns_text(row, key, false);

// Sums the rows of ~alerts. A firing of an alert without receivers has the state `sent`, but nothing was sent for it.
export const sent_today = (alerts: Row[] | null): number | null =>
  alerts && alerts.reduce((sum, alert) => sum + (alert.notifications == null ? 0 : (number_of(alert.sent_today) ?? 0)), 0);

const nth = (n: number) => n + (n % 10 === 2 && n !== 12 ? 'nd' : n % 10 === 3 && n !== 13 ? 'rd' : 'th');
export const is_mail = ({ to, subject }: Firing): boolean => !to || subject != null;

// The firing's status as displayed.
export const status_of = (
  firing: Firing,
  has_mail_server: boolean,
): { icon: IconName; text: string; tone: '' | 'bad' | 'warn' } => {
  const [icon, thing]: [IconName, string] = is_mail(firing) ? ['mail', 'email'] : ['hook', 'webhook'];
  switch (firing.state) {
    case 'waiting':
      return { icon: 'wait', text: 'waiting', tone: '' };
    case 'cancelled':
      return { icon: 'tick', text: 'resolved, not sent', tone: '' };
    case 'pending':
      if (is_mail(firing) && !has_mail_server) return { icon: 'wait', text: 'no mail server', tone: 'bad' };
      return firing.error
        ? { icon: 'wait', text: `retrying ${thing}`, tone: 'bad' }
        : { icon: 'wait', text: 'sending', tone: '' };
    case 'sent': {
      if (!firing.to) return { icon: 'tick', text: 'recorded', tone: '' };
      if (is_mail(firing) && !has_mail_server) return { icon, text: 'in the inbox', tone: '' };
      const again = firing.attempts > 1 ? ` on the ${nth(firing.attempts)} attempt` : '';
      return { icon, text: (is_mail(firing) ? 'emailed' : 'sent') + again, tone: '' };
    }
    case 'missed':
      return { icon: 'warn', text: 'missed, not sent', tone: 'warn' };
    case 'failed':
      return { icon: 'bad', text: `${thing} rejected`, tone: 'bad' };
    case 'unknown':
      return { icon: 'warn', text: 'delivery unknown', tone: 'warn' };
    case 'silenced':
      return { icon: 'pause', text: 'silenced', tone: '' };
    case 'withdrawn':
      return { icon: 'pause', text: 'withdrawn', tone: '' };
    case 'queued':
      return { icon: 'wait', text: 'queued in a group', tone: '' };
    case 'grouped':
      return { icon: 'tick', text: 'sent in a group', tone: '' };
    case 'suppressed':
      return { icon: 'warn', text: 'over the hourly limit', tone: 'warn' };
    default:
      return { icon: 'wait', text: firing.state, tone: '' };
  }
};
