// The result of a query that runs again, read-only, whenever its text changes.
import { run, type Cell, type Column, type End, type Progress } from '../../lib/query.js';

const kPreviewRowsMax = 10_000;

export interface QueryResult {
  columns: Column[];
  rows: Cell[][];
  text: string; // the output of EXPLAIN and SHOW
  warning: string | null;
  error: string | null;
}

export const query_once = async (sql: string, stop: AbortSignal, progress?: (at: Progress) => void): Promise<QueryResult> => {
  const result: QueryResult = { columns: [], rows: [], text: '', warning: null, error: null };
  const full = new AbortController();
  stop.addEventListener('abort', () => full.abort());
  const add = (rows: Cell[][]) => {
    for (const row of rows) result.rows.push(row);
    if (result.rows.length <= kPreviewRowsMax) return;
    result.rows.length = kPreviewRowsMax;
    result.warning = `Only the first ${kPreviewRowsMax.toLocaleString('en')} rows are shown.`;
    full.abort();
  };
  const end = ({ text, warning }: End) => ([result.text, result.warning] = [text ?? '', result.warning ?? warning]);
  result.error = await run(sql, { columns: (columns) => (result.columns = columns), rows: add, progress, end }, full.signal);
  return result;
};

export class WatchedQuery {
  result = $state.raw<QueryResult | null>(null); // of an earlier text while `is_running`
  is_running = $state(false);
  records_read = $state(0);

  // Call while a component is initialized. Nothing runs while `sql` returns null.
  constructor(sql: () => string | null) {
    const text = $derived.by(sql);
    $effect(() => {
      const current = text;
      this.is_running = current != null;
      this.records_read = 0;
      if (current == null) return void (this.result = null);
      const stop = new AbortController();
      void query_once(current, stop.signal, ({ read }) => (this.records_read = read)).then((result) => {
        if (!stop.signal.aborted) [this.result, this.is_running] = [result, false];
      });
      return () => stop.abort();
    });
  }
}
