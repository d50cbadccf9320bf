// The live definition and results of one dashboard. Changes are shown in the next animation frame, unless the page is paused.
//
//   const data = new DashboardData();
//   $effect(() => data.subscribe(name, { range, variables }));
//   ... data.definition, data.panel(0)?.rows, data.choices('room')?.rows
import { untrack } from 'svelte';
import { SvelteMap } from 'svelte/reactivity';
import { authorized_fetch } from '../lib/login.svelte.js';
import type { Cell, Column } from '../lib/query.js';
import { live } from '../live/live.svelte.js';
import { kDashboard } from '../live/panels.js';
import type { Dashboard, TimeRange } from './model.js';
import { changed_result, type DashboardChange, type PanelData } from './panel_changes.js';
import { browser_zone, to_local } from './zone.js';

export type { PanelData };

// A value of a panel, as it was when the user selected it.
export interface SelectedValue {
  panel: number;
  title: string;
  columns: Column[];
  row: Cell[];
  column: number | null;
}

export interface Selection {
  range?: TimeRange | { last: number } | 'all' | null; // ms; by default, the dashboard's time_range
  variables?: Record<string, string | null>; // null is SQL's NULL; an absent variable has its default
  omits_rows?: boolean; // a preview returns only the columns
}

export const parameters_of = ({ range, variables, omits_rows }: Selection): string[] => {
  const parts = omits_rows ? ['rows=false'] : [];
  if (range === 'all') parts.push('last=all');
  else if (range && 'last' in range) parts.push(`last=${Math.round(range.last)}`);
  else if (range) parts.push(`from=${Math.floor(range.from)}`, `to=${Math.ceil(range.to)}`);
  const start = range && range !== 'all' && 'from' in range ? range.from : Date.now();
  const utc_offset = to_local(start, browser_zone) - start;
  parts.push(`time_zone=${encodeURIComponent(browser_zone)}`, `utc_offset=${Math.round(utc_offset)}`);
  for (const [name, value] of Object.entries(variables ?? {})) {
    const escaped = encodeURIComponent(name);
    parts.push(value === null ? `null=${escaped}` : `var.${escaped}=${encodeURIComponent(value)}`);
  }
  return parts;
};

const kSourceLengthMax = 4000; // characters in the URL of the stream
const kTimeMax = 6e13; // ms

// The node would reject the whole stream, which all tabs share.
const problem_with = (source: string, { range }: Selection): string | null => {
  if (encodeURIComponent(source).length > kSourceLengthMax) return 'The values of the variables are too long.';
  if (source.includes('%00')) return 'The value of a variable contains a zero byte.';
  const times = range && range !== 'all' ? Object.values(range) : [];
  return times.every((ms) => Math.abs(ms) <= kTimeMax) ? null : 'The time range is out of bounds.';
};

export class DashboardData {
  definition = $state.raw<Dashboard | null>(null); // null until it is known, and after an error
  error = $state<string | null>(null); // why the dashboard cannot be read
  status = $state<number | null>(null); // the HTTP status of that error: 404 if the dashboard does not exist
  #shown = new SvelteMap<string, PanelData>();

  #name = '';
  #received: DashboardChange | null = null; // a definition or an error that is not shown yet
  #results: Record<string, PanelData> = {};

  // Returns null until the first result, and for a panel without a query. `index` is the position in definition.panels.
  panel(index: number): PanelData | null {
    return this.#shown.get(String(index)) ?? null;
  }

  // The result of a variable's query. Its first column has the choices.
  choices(variable: string): PanelData | null {
    return this.#shown.get(`:${variable}`) ?? null;
  }

  // Returns the function that unsubscribes, for use in $effect. Another selection discards the results, but not the definition.
  subscribe(name: string, selection: Selection = {}): () => void {
    const source = [kDashboard, `name=${encodeURIComponent(name)}`, ...parameters_of(selection)].join(';');
    let frame = 0;
    let is_first = true; // the first results are shown even while the page is paused
    const paint = () => {
      const is_held = live.paused && !is_first;
      frame = is_held ? requestAnimationFrame(paint) : 0;
      if (is_held) return;
      this.#show();
      is_first &&= this.definition?.panels.some((panel, i) => panel.sql && !this.panel(i)) ?? true;
    };
    const error = problem_with(source, selection);
    untrack(() => {
      const kept = name === this.#name && this.definition ? { definition: this.definition } : {};
      this.#receive(error ? { error, status: 400 } : kept, true);
      this.#name = name;
      this.#show();
    });
    if (error) return () => {};
    const stop = live.listen(source, (change) => {
      this.#receive(change as DashboardChange);
      frame ||= requestAnimationFrame(paint);
    });
    return () => {
      stop();
      cancelAnimationFrame(frame);
    };
  }

  // Runs the queries of a CREATE DASHBOARD statement once, without storing it. An invalid statement sets `error`.
  async preview(sql: string, selection: Selection = {}, signal?: AbortSignal): Promise<void> {
    let change: DashboardChange;
    try {
      const response = await authorized_fetch(`/api/dashboards/preview?${parameters_of(selection).join('&')}`, {
        method: 'POST',
        headers: { 'content-type': 'application/sql' },
        body: sql,
        signal,
      });
      change = { status: response.status, ...((await response.json()) as DashboardChange) };
    } catch {
      change = { error: 'Cannot connect to Weir. Try again later.', status: 503 };
    }
    if (signal?.aborted) return;
    this.#receive(change);
    this.#show();
  }

  #receive(change: DashboardChange, is_reset = Boolean(change.definition || change.error)): void {
    if (is_reset) {
      this.#received = change;
      this.#results = {};
    }
    for (const [id, result] of Object.entries(change.results ?? {}))
      this.#results[id] = changed_result(this.#results[id], result);
  }

  #show(): void {
    if (this.#received) {
      const { definition = null, error = null, status = null } = this.#received;
      if (JSON.stringify(definition) !== JSON.stringify(this.definition)) this.definition = definition;
      this.error = error;
      this.status = error ? status : null;
      this.#received = null;
    }
    for (const id of [...this.#shown.keys()]) if (!this.#results[id]) this.#shown.delete(id);
    for (const [id, result] of Object.entries(this.#results)) this.#shown.set(id, result);
  }
}
