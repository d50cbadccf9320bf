// The state of the SQL page: editor text, results and history. It is preserved while other pages are open.
import { run_sql } from '../../lib/api.js';
import { ChangeReview } from '../../lib/change_review.svelte.js';
import { parse_error_position, place_of } from '../../lib/error_position.js';
import { run, type Cell, type Column, type End, type Progress } from '../../lib/query.js';
import { store, stored } from '../../lib/theme.svelte.js';

const kRowsMax = 100_000; // limits the browser's memory use
const kUpdateInterval = 100; // ms between display updates
const kText = 'weir-sql';
const kHistory = 'weir-sql-history';
const kHistoryMax = 50;
const kHistoryBytes = 20_000; // per entry

// The result of one statement.
export interface Result {
  columns: Column[];
  rows: Cell[][]; // append-only
  end: End | null;
}

const read_history = (): string[] => {
  try {
    const list: unknown = JSON.parse(stored(kHistory) ?? '[]');
    return Array.isArray(list) ? list.filter((text) => typeof text === 'string') : [];
  } catch {
    return [];
  }
};

class SqlSession {
  text = $state(stored(kText) ?? '');
  history = $state.raw(read_history());
  executed = $state(''); // the text that produced the results
  running = $state(false);
  results = $state.raw<Result[]>([]);
  count = $state(0); // rows of the last result
  progress = $state.raw<Progress | null>(null);
  error = $state<string | null>(null);
  error_range = $state.raw<[number, number] | null>(null); // the error's range in the text
  nearest = $state<string | null>(null);
  took = $state<number | null>(null); // ms; null if nothing has run
  stopped = $state<'' | 'by hand' | 'full'>('');
  awaits_run = $state(false); // the SQL came from a link and is not read-only
  plan = $state.raw<{ of: string; text: string; error: boolean } | null>(null);
  readonly review = new ChangeReview();

  #stop: AbortController | null = null;
  #began = 0;

  write(text: string): void {
    this.text = text;
    this.error_range = null;
    store(kText, text);
  }

  // `from` is the position of `sql` in the editor text. SQL from a link runs only if the node finds it read-only.
  async run(sql: string, from: number, by: 'user' | 'link'): Promise<void> {
    if (!sql.trim()) return;
    this.#stop?.abort();
    this.review.decide('cancel');
    const stop = (this.#stop = new AbortController());
    if (by === 'user') this.#remember(sql.trim());
    this.executed = sql;
    [this.running, this.error, this.error_range, this.nearest, this.progress, this.stopped] = [true, null, null, null, null, ''];
    [this.results, this.count, this.took, this.awaits_run] = [[], 0, null, false];

    const decision = by === 'user' ? await this.review.ask(sql, stop.signal) : 'apply';
    if (stop !== this.#stop) return;
    this.#began = performance.now();
    if (decision === 'apply') return this.#stream(sql, from, by, stop);
    if (decision === 'accept') return this.#apply_and_accept(sql, from, stop);
    this.running = false;
    if (decision !== 'cancel') this.#set_error(decision.error, sql, from);
  }

  async #apply_and_accept(sql: string, from: number, stop: AbortController): Promise<void> {
    const response = await run_sql(sql, { accept: true });
    if (stop !== this.#stop) return;
    [this.running, this.stopped, this.took] = [false, '', performance.now() - this.#began];
    if ('error' in response) return this.#set_error(response.error, sql, from);
    this.results = response.value.results.map(({ tag, text, warning, notice }) => ({
      columns: [],
      rows: [],
      end: { tag, text: text || null, warning: warning ?? null, notice },
    }));
  }

  async #stream(sql: string, from: number, by: 'user' | 'link', stop: AbortController): Promise<void> {
    const results: Result[] = [];
    let now: Result | null = null;
    const result = () => (now ??= results[results.push({ columns: [], rows: [], end: null }) - 1]!);
    let progress: Progress | null = null;
    let is_held = false;
    const show = () => {
      if (stop !== this.#stop) return;
      if (results.length !== this.results.length) this.results = [...results];
      this.count = results.at(-1)?.rows.length ?? 0;
      this.progress = progress;
      this.took = performance.now() - this.#began;
    };
    const timer = setInterval(show, kUpdateInterval);
    const error = await run(
      sql,
      {
        columns: (columns) => (result().columns = columns),
        rows: (rows) => {
          const all = result().rows;
          for (const row of rows) all.push(row);
          if (all.length < kRowsMax) return;
          all.length = kRowsMax;
          if (stop === this.#stop) this.stopped = 'full';
          stop.abort();
        },
        progress: (at) => (progress = at),
        end: (end) => {
          result().end = end;
          now = null;
        },
        not_read_only: () => (is_held = by === 'link'),
      },
      stop.signal,
      by === 'user',
    );
    clearInterval(timer);
    if (stop !== this.#stop) return;
    this.results = [...results];
    show();
    this.running = false;
    if (is_held) {
      [this.awaits_run, this.took] = [true, null];
      return;
    }
    if (by === 'link') this.#remember(sql.trim());
    if (error != null) this.#set_error(error, sql, from);
  }

  stop(): void {
    if (!this.running) return;
    this.stopped = 'by hand';
    this.#stop?.abort();
  }

  async explain(sql: string): Promise<void> {
    if (this.plan?.of === sql) return;
    let text = '';
    const error = await run('EXPLAIN ' + sql, { end: (end) => (text = end.text ?? '') }, new AbortController().signal);
    this.plan = { of: sql, text: error ?? text, error: error != null };
  }

  clear_history(): void {
    this.history = [];
    store(kHistory, '[]');
  }

  #set_error(error: string, sql: string, from: number): void {
    this.error = error;
    const position = parse_error_position(error);
    if (!position || this.text.slice(from, from + sql.length) !== sql) return;
    const [begin, end] = place_of(sql, position);
    this.error_range = [from + begin, from + end];
    this.nearest = position.nearest;
  }

  #remember(sql: string): void {
    if (sql.length > kHistoryBytes) return;
    this.history = [sql, ...this.history.filter((text) => text !== sql)].slice(0, kHistoryMax);
    store(kHistory, JSON.stringify(this.history));
  }
}

export const session = new SqlSession();
