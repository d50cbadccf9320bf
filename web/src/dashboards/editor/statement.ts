// Prints the CREATE DASHBOARD statement of a definition. Pure.
import { sql_literal } from '../../lib/command.js';
import { quoted } from '../../lib/names.js';
import { kOptions, type Dashboard, type Options, type OptionSpec, type Panel, type Variable } from '../model.js';
import { embedded, tokens_of } from '../../lib/tokens.js';

export type Definition = Pick<Dashboard, 'name' | 'options' | 'variables' | 'panels'>;

const kIndent = '  ';
const kNameLengthMax = 40; // of generated names, which leaves room for a suffix

const print_value = (name: string, value: string): string => {
  const type = (kOptions as Record<string, OptionSpec>)[name]?.type;
  const is_bare =
    type === 'boolean' ? /^(true|false)$/.test(value) : (type === 'integer' || type === 'number') && /^\d+(\.\d+)?$/.test(value);
  return is_bare ? value : sql_literal(value);
};

const print_options = (options: Options): string => {
  const items = Object.entries(options).map(([name, value]) => `${name} = ${print_value(name, value)}`);
  return items.length ? ` WITH (${items.join(', ')})` : '';
};

// The lines of a query are not indented again, because that would change its text, and its multi-line strings.
const print_query = (sql: string | null): string => (sql?.trim() ? ` AS\n${kIndent}${kIndent}${embedded(sql, kIndent)}` : '');

const print_variable = ({ name, type, default: value, sql }: Variable): string =>
  `variable ${quoted(name)}${type ? ' ' + type : ''}${value == null ? '' : ' DEFAULT ' + sql_literal(value)}${print_query(sql)}`;

const print_panel = ({ kind, title, options, sql }: Panel): string =>
  `${kind} ${sql_literal(title)}${print_options(options)}${print_query(sql)}`;

export const print_dashboard = ({ name, options, variables, panels }: Definition, replaces: boolean): string => {
  const items = [...variables.map(print_variable), ...panels.map(print_panel)].map((item) => `\n${kIndent}${item}`);
  return `CREATE ${replaces ? 'OR REPLACE ' : ''}DASHBOARD ${quoted(name)}${print_options(options)} (${items.join(',')}\n);`;
};

// True if the stored statement has comments outside its queries, which the definition does not contain.
export const loses_comments = (dashboard: Dashboard): boolean => {
  const comments = (sql: string) => tokens_of(sql).filter(({ kind }) => kind === 'comment').length;
  return comments(dashboard.sql) > comments(print_dashboard(dashboard, true));
};

// `options` with one option set, or removed if `value` is empty.
export const with_option = (options: Options, name: string, value: string): Options =>
  Object.fromEntries(Object.entries({ ...options, [name]: value }).filter(([other]) => other !== name || value !== ''));

// A name that needs no quotes and is not in `taken`, made from any text.
export const free_name = (text: string, taken: ReadonlySet<string>): string => {
  const letters = text.normalize('NFKD').replace(/\p{M}/gu, '').toLowerCase();
  const words = letters.replace(/[^a-z0-9]+/g, '_').slice(0, kNameLengthMax);
  const base = words.replace(/^_|_$/g, '').replace(/^(?=\d)/, 'data_') || 'data';
  for (let number = 1; ; ++number) {
    const name = number === 1 ? base : `${base}_${number}`;
    if (!taken.has(name) && quoted(name) === name) return name;
  }
};
