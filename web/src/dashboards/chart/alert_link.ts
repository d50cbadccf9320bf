// The link that opens the form for a new alert with the query of a panel.
import { sql_literal } from '../../lib/command.js';
import { quoted } from '../../lib/names.js';
import type { Cell, Column } from '../../lib/query.js';
import { path_of } from '../../lib/route.svelte.js';
import { split_order, substitute } from '../editor/tokens.js';
import type { Variable } from '../model.js';
import { extent_of } from '../series.js';
import { is_identifier, is_numeric, number_in } from '../values.js';

export interface Bindings {
  variables: Variable[];
  values: Record<string, string | null>; // an absent variable has its default
  last: number | null; // the length of a time range that ends now, in ms
}

// An alert has no parameters. It watches the present, so its range has no end.
const expressions_of = ({ variables, values, last }: Bindings): Map<string, string> =>
  new Map([
    ['time_from', last == null ? "TIMESTAMPTZ '0001-01-01'" : `(now() - INTERVAL '${Math.ceil(last / 1000)} seconds')`],
    ['time_to', "TIMESTAMPTZ '9999-12-31'"],
    ...variables.map(({ name, type, default: fallback }): [string, string] => {
      const value = Object.hasOwn(values, name) ? values[name] : fallback;
      // A view rejects a comparison with a plain NULL.
      if (value == null) return [name, `CAST(NULL AS ${type ?? 'text'})`];
      return [name, type ? `CAST(${sql_literal(value)} AS ${type})` : sql_literal(value)];
    }),
  ]);

// The initial threshold is the greatest value so far, so that the alert does not fire for the chart's history.
export const alert_path = (sql: string, result: { columns: Column[]; rows: Cell[][] } | null, bindings?: Bindings): string => {
  const { query } = split_order(substitute(sql, expressions_of(bindings ?? { variables: [], values: {}, last: null })));
  const measured = result?.columns.map((column) => is_numeric(column) && !is_identifier(column)).lastIndexOf(true) ?? -1;
  let select = query;
  if (result && measured >= 0) {
    const [, most] = extent_of(result.rows.map((row) => number_in(row[measured])));
    const threshold = !Number.isFinite(most) ? 0 : Math.abs(most) < 10 ? Math.ceil(most * 100) / 100 : Math.ceil(most);
    const is_plain = /^select (\*|\w+(, \w+)*) from \w+$/i.test(query);
    const rows = is_plain ? query : `SELECT * FROM (\n${query}\n) AS panel`;
    select = `${rows}\nWHERE ${quoted(result.columns[measured]!.name)} > ${threshold}`;
  }
  return `${path_of('alerts', 'new')}#${encodeURIComponent(select)}`;
};
