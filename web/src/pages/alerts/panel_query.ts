// The query of a panel with its variables and its time range filled in, because an alert has no parameters. Pure.
import { embedded, is_code, split_order, substitute, tokens_of } from '../../lib/tokens.js';
import type { Variable } from '../../dashboards/model.js';
import { sql_literal } from '../../lib/command.js';

export interface Binding extends Pick<Variable, 'name' | 'type'> {
  value: string | null;
}

// `last` is the length of a range that ends now, in ms.
export const range_start = (last: number): string => `now() - INTERVAL '${Math.ceil(last / 1000)} seconds'`;

// A stored query rejects `x = NULL` as a mistake. `x >= NULL` is NULL too, and needs no cast to the unknown type of x.
const without_null_equalities = (sql: string): string => {
  const tokens = tokens_of(sql);
  const code = tokens.filter(is_code);
  const shape = code.map(({ kind, text }) => (kind === 'sign' ? text[0] : /^null$/i.test(text) ? 'N' : ' ')).join('');
  for (const match of shape.matchAll(/(?<=N)(?:<>|!=|=)|(?:<>|!=|(?<![<>])=)(?=N)/g))
    code.slice(match.index, match.index + match[0].length).forEach((token, i) => (token.text = i ? '' : '>='));
  return tokens.map(({ text }) => text).join('');
};

export const bound_query = (sql: string, bindings: Binding[], last: number | null): string => {
  const expressions = new Map([
    ['time_from', last == null ? "TIMESTAMPTZ '0001-01-01'" : `(${range_start(last)})`],
    ['time_to', last == null ? "TIMESTAMPTZ '9999-12-31'" : 'now()'],
  ]);
  for (const { name, type, value } of bindings) {
    const literal = value == null ? 'NULL' : sql_literal(value);
    expressions.set(name, type ? `CAST(${literal} AS ${type})` : literal);
  }
  return embedded(split_order(without_null_equalities(substitute(sql, expressions))).query);
};

export const uses_variable = (sql: string, name: string): boolean => substitute(sql, new Map([[name, '']])) !== sql;
