<!-- The source records of a selected value, and whether they give that value. It is open while it is mounted. -->
<script lang="ts">
  import { onMount, type Snippet } from 'svelte';
  import { send_json, type ApiError } from '../lib/api.js';
  import { base_path } from '../lib/base_path.js';
  import { on_close } from '../lib/dialog.js';
  import { count, plural } from '../lib/format.js';
  import { to_csv, type Cell, type Column } from '../lib/query.js';
  import { save } from '../lib/save.js';
  import { kDefaultSearch, url_of } from '../pages/topics/search_params.js';
  import Grid from '../parts/Grid.svelte';
  import Warning from '../parts/Warning.svelte';
  import { parameters_of, type SelectedValue, type Selection } from './panel_data.svelte.js';
  import { rows_in_zone } from './times.js';

  interface Props {
    name: string; // of the dashboard
    selection: Selection;
    selected: SelectedValue;
    time_zone: string;
    close: () => void;
    children?: Snippet;
  }
  let { name, selection, selected, time_zone, close, children }: Props = $props();

  // See docs/http.md, "Source records".
  interface Found {
    recomputed: { rows: number; is_equal: boolean; value?: Cell };
    warnings: string[];
    sources: { topic: string; total: number; uses: number; columns: Column[]; rows: Cell[][] }[];
  }
  const kSavedMax = 100_000; // records
  const kLabelRoles = ['time', 'axis', 'series'];
  const kOffsetColumn = 1;
  const kUntraceable = ['0A000', '54001']; // SQLSTATE

  const id = $props.id();
  let dialog: HTMLDialogElement;
  let found = $state.raw<Found | null>(null);
  let failure = $state.raw<ApiError | null>(null);
  let is_loading = $state(true);
  let chosen = $state(0);

  const source = $derived(found?.sources[chosen]);
  const rows = $derived(source ? rows_in_zone(source.columns, source.rows, time_zone) : []);
  const cells = $derived(rows_in_zone(selected.columns, [selected.row], time_zone)[0]!);
  // A cell that only names its row stands for the whole row.
  const column = $derived(kLabelRoles.includes(selected.columns[selected.column ?? -1]?.role ?? '') ? null : selected.column);
  const subject = $derived(column == null ? 'row' : 'value');

  const load = async (limit?: number) => {
    is_loading = true;
    const { panel, row } = selected;
    const parameters = [`name=${encodeURIComponent(name)}`, ...parameters_of(selection)].join('&');
    const result = await send_json<Found>('POST', `/api/dashboards/records?${parameters}`, { panel, row, column, limit });
    failure = 'error' in result ? result : null;
    if ('value' in result) found = result.value;
    is_loading = false;
  };
  onMount(() => {
    dialog.showModal();
    void load();
  });

  // The list is replaced too, so that the total and the warnings describe the file.
  const save_csv = async () => {
    if (source!.rows.length < source!.total) {
      await load(kSavedMax);
      if (!dialog || failure) return;
    }
    const { topic, total, columns } = source!;
    save(
      `${topic}-records${rows.length < total ? `-newest-${rows.length}-of-${total}` : ''}.csv`,
      'text/csv',
      to_csv(columns, rows),
    );
  };
  const href_of = ([partition, offset]: Cell[], index: number) =>
    index === kOffsetColumn
      ? base_path +
        url_of(
          source!.topic,
          { ...kDefaultSearch, partition: partition!, start: 'offset', at: offset! },
          `${partition}:${offset}`,
        )
      : null;
</script>

<dialog bind:this={dialog} aria-labelledby={id} {@attach on_close(() => close())}>
  <form method="dialog" class="row">
    <h2 {id}>Source records of {selected.title}</h2>
    <button class="b push">Close</button>
  </form>
  <dl class="cells">
    {#each selected.columns as one, i (i)}
      <div class={{ selected: i === column }}><dt class="note">{one.name}</dt><dd title={cells[i]}>{cells[i] ?? 'null'}</dd></div>
    {/each}
  </dl>
  {@render children?.()}
  <div class="summary" role="status">
    {#if is_loading}<p class="muted">Searching for the records…</p>{/if}
    {#if failure}
      <p class="warn">
        {#if kUntraceable.includes(failure.sqlstate ?? '')}The records of this {subject} cannot be determined:{:else}The records
          could not be read:{/if}
        {failure.status ? failure.error.split('\n')[0] : 'Weir did not respond.'}
      </p>
    {/if}
    {#if found}
      {const { rows: matches, is_equal, value } = $derived(found.recomputed)}
      {#if matches > 1}<p class="warn">
          This row cannot be told apart from {plural(matches - 1, 'other')}. The records of all of them are listed.
        </p>{/if}
      {#if !is_equal}
        <p class="warn">
          {#if value !== undefined}The records now give <b>{value ?? 'null'}</b>, not {cells[column!] ?? 'null'}.
          {:else}The records no longer give this {subject}.{/if}
          Possible causes are newer, late or removed records, and a query that depends on the current time.
        </p>
      {:else if matches === 1}
        <p class="muted">Computed again from the records, the {subject} is the same.</p>
      {/if}
      <Warning text={found.warnings.join('\n')} />
    {/if}
  </div>
  {#if found && source}
    {#if found.sources.length > 1}
      <div class="row" role="group" aria-label="Sources">
        {#each found.sources as { topic, total }, i (i)}
          <button class={['b', { main: i === chosen }]} aria-pressed={i === chosen} onclick={() => (chosen = i)}>
            {topic} ({count(total)})
          </button>
        {/each}
      </div>
    {/if}
    <div class="row">
      <p class="total">
        <b>{plural(source.total, 'record')}</b> in <code>{source.topic}</code>{#if source.uses > source.total}, used {count(
            source.uses,
          )} times{/if}.
        {#if rows.length < source.total}<span class="warn">Only the newest {count(rows.length)} are listed.</span>{/if}
      </p>
      {#if rows.length}
        <button class="b push" disabled={is_loading} onclick={save_csv}>
          Save {source.total > kSavedMax ? `the newest ${count(kSavedMax)} ` : ''}as CSV
        </button>
      {/if}
    </div>
    {#if rows.length}{#key source}<div><Grid columns={source.columns} {rows} count={rows.length} {href_of} /></div>{/key}{/if}
  {/if}
</dialog>

<!-- prettier-ignore -->
<style>
  dialog { width: min(1120px, calc(100vw - 32px)); max-height: 92vh; margin-top: 4vh; background: var(--bg);
    font-size: var(--t2); }
  dialog[open] { display: grid; grid-template-columns: minmax(0, 1fr); gap: var(--s3); }
  h2 { flex: 1; font-size: var(--t3); }
  h2, .summary, .total { min-width: 0; overflow-wrap: anywhere; }
  .cells { display: flex; flex-wrap: wrap; gap: var(--s2) var(--s4); }
  .cells div { max-width: min(100%, 40ch); }
  dt, dd { overflow: hidden; text-overflow: ellipsis; white-space: nowrap; }
  .selected dd { font-weight: 600; }
  .summary { display: grid; gap: var(--s1); }
  .warn { color: var(--warn); }
</style>
