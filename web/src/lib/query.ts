// Runs SQL on the node and reads the response line by line; see docs/http.md, "Queries".
import { authorized_fetch } from './login.svelte.js';

// What a column means in a panel; see docs/dashboards.md, "Result columns".
export type Role = 'time' | 'axis' | 'series' | 'value' | 'previous' | 'other';
export interface Column {
  name: string;
  type: string;
  // The rest is set only in the result of a panel.
  role?: Role;
  is_key?: boolean; // one of the columns that identify a row, if the plan has a key
  scale?: number; // of numeric(p,s)
  interval?: { months: number; ms: number }; // of a binned time
  time_zone?: string; // of the bins
  is_end?: boolean; // the time is the end of its bin
  is_sum?: boolean; // a count or a sum
}
export type Cell = string | null;
export interface Progress {
  read: number; // records
  remaining: number | null;
}
export interface End {
  tag: string; // "SELECT 12", "CREATE VIEW"
  text: string | null; // the output of EXPLAIN and SHOW
  warning: string | null;
  notice?: string; // remarks that need no action
}
type Line = { columns?: Column[]; rows?: Cell[][]; progress?: Progress; end?: End; error?: string };

// Called as lines arrive. Each statement of a script has its own columns, rows and end.
export interface Listener {
  columns?: (columns: Column[]) => void;
  rows?: (rows: Cell[][]) => void;
  progress?: (progress: Progress) => void;
  end?: (end: End) => void;
  // The SQL was not run because it is not read-only.
  not_read_only?: () => void;
}

const kReadOnlyViolation = '25006'; // SQLSTATE

const kConnectionError = 'Cannot connect to Weir. Try again later.';

const dispatch = (line: Line, to: Listener): void => {
  if (line.columns) to.columns?.(line.columns);
  if (line.rows) to.rows?.(line.rows);
  if (line.progress) to.progress?.(line.progress);
  if (line.end) to.end?.(line.end);
};

const read_lines = async (body: ReadableStream<Uint8Array>, to: Listener): Promise<string | null> => {
  const reader = body.getReader();
  const decoder = new TextDecoder();
  let rest = '';
  for (;;) {
    const { done, value } = await reader.read();
    const lines = (rest + decoder.decode(value, { stream: !done })).split('\n');
    rest = lines.pop()!;
    for (const text of lines) {
      if (!text) continue;
      const line = JSON.parse(text) as Line;
      if (line.error != null) return line.error;
      dispatch(line, to);
    }
    if (done) return rest ? 'The response ended unexpectedly.' : null;
  }
};

// Resolves to the error message, or null. `stop` also cancels the query on the node; cancellation is not an error. SQL can come
// from a link, so the node rejects changes unless `may_change` is set, which only the Run button does.
export const run = async (sql: string, to: Listener, stop: AbortSignal, may_change = false): Promise<string | null> => {
  try {
    const response = await authorized_fetch(may_change ? '/api/query' : '/api/query?read_only=true', {
      method: 'POST',
      headers: { 'content-type': 'application/sql' },
      body: sql,
      signal: stop,
    });
    if (response.ok) return await read_lines(response.body!, to);
    const { error, sqlstate } = (await response.json()) as { error?: string; sqlstate?: string };
    if (sqlstate === kReadOnlyViolation) to.not_read_only?.();
    return error ?? `Request failed with HTTP status ${response.status}.`;
  } catch {
    return stop.aborted ? null : kConnectionError;
  }
};

// The result columns of the last statement, or null if it returns no rows or is invalid.
export const describe = async (sql: string): Promise<Column[] | null> => {
  try {
    const response = await authorized_fetch('/api/describe', {
      method: 'POST',
      headers: { 'content-type': 'application/sql' },
      body: sql,
    });
    return response.ok ? ((await response.json()) as { columns: Column[] | null }).columns : null;
  } catch {
    return null;
  }
};

const kNumbers = /^(smallint|integer|bigint|numeric|real|double precision)/;
export const is_number = ({ type }: Column): boolean => kNumbers.test(type);
const is_json = ({ type }: Column): boolean => type === 'jsonb' || type === 'boolean' || type.endsWith('[]');

const json_of = (cell: Cell, column: Column): string => {
  if (cell == null) return 'null';
  return is_json(column) || (is_number(column) && /\d$/.test(cell)) ? cell : JSON.stringify(cell);
};

// Export formats. Numbers keep all their digits.
export const to_json = (columns: Column[], rows: Cell[][]): string => {
  const names = columns.map(({ name }) => JSON.stringify(name) + ':');
  const objects = rows.map((row) => `{${row.map((cell, i) => names[i]! + json_of(cell, columns[i]!)).join(',')}}`);
  return `[\n${objects.join(',\n')}\n]\n`;
};

// Spreadsheets evaluate a cell that begins with one of these signs, also in quotes or after white space. Depending on the locale, a
// cell also begins after a semicolon, a tab or a line break. An apostrophe makes it text.
const kFormula = /^(?=\s*[=+\-@＝＋－＠]|[\t\r])|[;\t\r\n](?="*[=+\-@＝＋－＠])/g;
const kPlainNumber = /^-\d+(\.\d+)?(e[+-]?\d+)?$/i;
const without_formula = (cell: string): string => (kPlainNumber.test(cell) ? cell : cell.replace(kFormula, "$&'"));

const csv_of = (cell: Cell): string => {
  if (cell == null) return '';
  const text = without_formula(cell);
  return text === '' || /[",\r\n]/.test(text) ? `"${text.replaceAll('"', '""')}"` : text;
};
export const to_csv = (columns: Column[], rows: Cell[][]): string =>
  [columns.map(({ name }) => name), ...rows].map((row) => row.map(csv_of).join(',') + '\r\n').join('');
