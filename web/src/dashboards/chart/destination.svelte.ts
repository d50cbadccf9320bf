// The new or existing dashboard that a panel is added to.
import { run_sql, type ApiResult, type SqlResponse } from '../../lib/api.js';
import { is_version_conflict } from '../../lib/replacement.svelte.js';
import { live } from '../../live/live.svelte.js';
import { free_name, print_dashboard, with_option } from '../editor/statement.js';
import { fetch_dashboard, fetch_objects, type StoredObject } from '../editor/storage.js';
import type { Dashboard, Panel } from '../model.js';

// A panel that was added.
export interface Outcome {
  dashboard: string;
  response: SqlResponse;
  alert_path: string;
}

export class Destination {
  objects = $state.raw<StoredObject[] | null>(null); // null until they are known
  error = $state<string | null>(null);
  chosen = $state(''); // the name of an existing dashboard; empty for a new one
  existing = $state.raw<Dashboard | null>(null); // its definition, once it is read
  typed_name = $state<string | null>(null); // of the new one
  widens_range = $state(true);

  // eslint-disable-next-line svelte/prefer-svelte-reactivity
  readonly taken: ReadonlySet<string> = $derived(new Set(this.objects?.map(({ name }) => name)));
  readonly #subject: string;

  // `subject` names a new dashboard.
  constructor(subject: string) {
    this.#subject = subject;
  }

  get name(): string {
    return this.chosen || (this.typed_name ?? free_name(this.#subject, this.taken));
  }
  get is_taken(): boolean {
    return !this.chosen && this.taken.has(this.name);
  }
  get is_ready(): boolean {
    return this.objects != null && (this.chosen ? this.existing != null : this.name !== '' && !this.is_taken);
  }

  async load(): Promise<void> {
    const result = await fetch_objects();
    this.error = 'error' in result ? result.error : null;
    if ('value' in result) this.objects = result.value.objects;
  }

  async choose(name: string): Promise<void> {
    [this.chosen, this.existing, this.error] = [name, null, null];
    const result = name ? await fetch_dashboard(name) : null;
    if (!result || name !== this.chosen) return;
    if ('error' in result) this.error = result.error;
    else this.existing = result.value;
  }

  // True if the dashboard's default time range begins after `newest`, the last time of a chart.
  hides(newest: number | null): boolean {
    const range = this.existing?.time_range_ms;
    return range != null && newest != null && newest < live.now - range;
  }

  statement(panel: Panel, newest: number | null): string {
    const { existing } = this;
    if (!existing) return print_dashboard({ name: this.name, options: {}, variables: [], panels: [panel] }, false);
    const options =
      this.widens_range && this.hides(newest) ? with_option(existing.options, 'time_range', 'all') : existing.options;
    return print_dashboard({ ...existing, options, panels: [...existing.panels, panel] }, true);
  }

  // Executes `sql`, which ends with `statement`. After a failure, the names and the definition are read again for the next attempt.
  async store(sql: string): Promise<ApiResult<SqlResponse>> {
    const result = await run_sql(sql, { if_version: this.existing?.version });
    if ('value' in result) return result;
    await this.load();
    await this.choose(this.taken.has(this.chosen) ? this.chosen : '');
    if (!is_version_conflict(result)) return result;
    const change = this.chosen ? 'changed' : 'deleted';
    return {
      ...result,
      error: `The dashboard has just been ${change}. Nothing was created; review the statement and try again.`,
    };
  }
}
