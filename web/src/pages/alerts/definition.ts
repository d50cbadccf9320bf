// The definition of an alert as GET /api/alerts returns it (docs/http.md, "Alerts"), and the SQL that the form writes for it.
import { embedding_error, is_code, is_word, tokens_of, trim_query } from '../../lib/tokens.js';
import { sql_literal } from '../../lib/command.js';
import { quoted } from '../../lib/names.js';

export interface Notification {
  type: 'email' | 'webhook';
  arguments: Record<string, string>;
}
export interface Definition {
  query: string;
  key: string[] | null;
  delay: string | null;
  cooldown: string | null;
  options: Record<string, string>;
  emit_on_window_close: boolean;
  notifications: Notification[];
  send_resolved: boolean;
  group_by: string[];
  group_wait: string | null;
  limit_per_hour: number | null;
}
export interface Silence {
  where: string | null;
  until: number;
  user: string | null;
  comment: string | null;
}
export interface Alert {
  name: string;
  unit: string;
  version: string | null;
  paused: boolean;
  error: string | null;
  silences: Silence[];
  definition: Definition | null; // null if the user may not see it
}

// A row of TEST ALERT.
export interface TestResult {
  recipient: string;
  state: string;
  detail: string | null;
}

export const alert_path = (name: string): string => '/alerts?alert=' + encodeURIComponent(name);

export const new_definition = (query: string, time_zone = new Intl.DateTimeFormat().resolvedOptions().timeZone): Definition => ({
  query,
  key: null,
  delay: null,
  cooldown: '1 hour',
  options: time_zone === 'UTC' ? {} : { time_zone },
  emit_on_window_close: false,
  notifications: [{ type: 'email', arguments: { to: '', subject: '{{alert.title}}' } }],
  send_resolved: false,
  group_by: [],
  group_wait: null,
  limit_per_hour: null,
});

// A query can come from a link, so it must not bring further statements with it. Returns null if the query can be embedded.
export const query_error = (query: string): string | null =>
  tokens_of(trim_query(query)).some(({ text }) => text === ';')
    ? 'The query must be a single statement.'
    : embedding_error(query);

// The names that follow FROM and JOIN. Of a qualified name outside the schema `public`, it is the schema.
export const inputs_of = (query: string): string[] => {
  const code = tokens_of(query).filter(is_code);
  return code.flatMap((token, i) => {
    if (!is_word(token, 'from') && !is_word(token, 'join')) return [];
    const name = code[is_word(code[i + 1], 'public') && code[i + 2]?.text === '.' ? i + 3 : i + 1];
    if (name?.kind === 'name') return [name.text.slice(1, -1).replaceAll('""', '"')];
    return name?.kind === 'word' ? [name.text.toLowerCase()] : [];
  });
};

const list_of = (columns: string[]): string => `(${columns.map(quoted).join(', ')})`;

// The arguments for resolutions are valid only with SEND RESOLVED.
const call_of = ({ type, arguments: values }: Notification, send_resolved: boolean): string => {
  const given = Object.entries(values)
    .filter(([name]) => send_resolved || !name.startsWith('resolved_'))
    .map(([name, value]) => `${name === 'to' ? name : quoted(name)} => ${sql_literal(value)}`);
  return `${type}(${given.join(',\n    ')})`;
};

// The part of CREATE ALERT, BACKTEST ALERT and TEST ALERT that follows the name.
export const clauses_of = (alert: Definition): string => {
  const options = Object.entries(alert.options).map(([name, value]) => `${name} = ${sql_literal(value)}`);
  const group = alert.group_by.length ? `GROUP BY ${list_of(alert.group_by)}` : 'GROUP';
  return [
    options.length ? `WITH (${options.join(', ')}) AS` : 'AS',
    trim_query(alert.query),
    alert.emit_on_window_close && 'EMIT ON WINDOW CLOSE',
    alert.key?.length && `KEY ${list_of(alert.key)}`,
    alert.delay && `DELAY ${sql_literal(alert.delay)}`,
    alert.cooldown && `COOLDOWN ${sql_literal(alert.cooldown)}`,
    alert.notifications.length && `NOTIFY ${alert.notifications.map((one) => call_of(one, alert.send_resolved)).join(',\n  ')}`,
    alert.send_resolved && 'SEND RESOLVED',
    alert.group_wait && `${group} WAIT ${sql_literal(alert.group_wait)}`,
    alert.limit_per_hour != null && `LIMIT ${alert.limit_per_hour} PER HOUR`,
  ]
    .filter(Boolean)
    .join('\n  ');
};
