// Asks the node for the roles that the columns of a query's result would have in a panel.
import { quoted } from '../../lib/names.js';
import type { Column } from '../../lib/query.js';
import { print_dashboard } from '../editor/statement.js';
import { embedding_error, trim_query } from '../../lib/tokens.js';
import type { Kind } from '../model.js';
import { DashboardData } from '../panel_data.svelte.js';

interface Subject {
  kind: Kind;
  sql: string;
  columns: Column[]; // as the query returned them
}

// A script or a SHOW statement cannot be a panel's query, and is described by the names and types of its columns.
export const describe_result = async ({ kind, sql, columns }: Subject, stop?: AbortSignal): Promise<Column[] | string> => {
  const by_types = `SELECT ${columns.map(({ name, type }) => `NULL::${type} AS ${quoted(name)}`).join(', ')} FROM generate_series(1, 2)`;
  const data = new DashboardData();
  for (const query of embedding_error(sql) == null ? [trim_query(sql), by_types] : [by_types]) {
    const panels = [{ kind, title: '', options: {}, sql: query }];
    await data.preview(
      print_dashboard({ name: 'preview', options: {}, variables: [], panels }, true),
      { omits_rows: true },
      stop,
    );
    const found = data.panel(0)?.columns;
    if (found?.length === columns.length) return found;
  }
  return (data.error ?? data.panel(0)?.error ?? 'The result could not be described.').split('\n')[0]!;
};

export class DescribedResult {
  columns = $state.raw<Column[] | null>(null); // null until they are known
  error = $state<string | null>(null);

  // Call while a component is initialized. Nothing is requested while `subject` returns null.
  constructor(subject: () => Subject | null) {
    const text = $derived(JSON.stringify(subject())); // an equal subject is not requested again
    $effect.pre(() => {
      const current = JSON.parse(text) as Subject | null;
      this.columns = this.error = null;
      if (!current) return;
      const stop = new AbortController();
      void describe_result(current, stop.signal).then((found) => {
        if (stop.signal.aborted) return;
        if (typeof found === 'string') this.error = found;
        else this.columns = found;
      });
      return () => stop.abort();
    });
  }
}
