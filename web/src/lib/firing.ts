// Display text for alert firings. The demo shop's alert is described by shopper and product, any other alert by its columns.
import type { Row, Value } from '../live/panels.js';
import { count, number_of } from './format.js';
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
}
export interface Cause {
  topic: string;
  partition: number;
  offset: number;
  time: number | null;
  value: Value;
}
export interface Message {
  id: string;
  kind: string;
  to: string;
  subject: string;
  body: string;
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
});

export const text_of = (value: Value | undefined): string =>
  value == null
    ? '-'
    : typeof value === 'object'
      ? JSON.stringify(value)
      : typeof value === 'number'
        ? count(value)
        : String(value);

export const is_shop = ({ row }: Firing): boolean => 'user_id' in row && 'product' in row && 'looks' in row;

// The title and details of a firing: "Shopper 412" and "Otter dry bag" for the demo, otherwise the first column and the rest.
export const title_of = (firing: Firing): string => {
  if (is_shop(firing)) return `Shopper ${String(firing.row.user_id)}`;
  const [first] = Object.entries(firing.row);
  return first ? `${first[0]} ${String(first[1])}` : firing.alert;
};
export const details_of = (firing: Firing): string =>
  is_shop(firing)
    ? String(firing.row.product)
    : Object.entries(firing.row)
        .slice(1)
        .map(([name, value]) => `${name} ${text_of(value)}`)
        .join(', ');

const nth = (n: number) => n + (n % 10 === 2 && n !== 12 ? 'nd' : n % 10 === 3 && n !== 13 ? 'rd' : 'th');
export const is_mail = ({ to }: Firing): boolean => !to || !/^https?:/.test(to);

// The firing's status as displayed.
export const status_of = (firing: Firing): { icon: IconName; text: string; tone: '' | 'bad' | 'warn' } => {
  const [icon, thing]: [IconName, string] = is_mail(firing) ? ['mail', 'email'] : ['hook', 'webhook'];
  switch (firing.state) {
    case 'waiting':
      return { icon: 'wait', text: 'waiting', tone: '' };
    case 'cancelled':
      return { icon: 'tick', text: is_shop(firing) ? 'purchased, no email' : 'resolved, not sent', tone: '' };
    case 'pending':
      return firing.error
        ? { icon: 'wait', text: `retrying ${thing}`, tone: 'bad' }
        : { icon: 'wait', text: 'sending', tone: '' };
    case 'sent': {
      const again = firing.attempts > 1 ? ` on the ${nth(firing.attempts)} attempt` : '';
      return { icon, text: (is_mail(firing) ? 'emailed' : 'sent') + again, tone: '' };
    }
    case 'missed':
      return { icon: 'warn', text: 'missed, not sent', tone: 'warn' };
    case 'failed':
      return { icon: 'bad', text: `${thing} rejected`, tone: 'bad' };
    default:
      return { icon: 'wait', text: firing.state, tone: '' };
  }
};
