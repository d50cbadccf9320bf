<!-- Adds the query of a result to a dashboard. A query that scans a topic can be stored as a materialized view in the same
     request. -->
<script lang="ts">
  import { onDestroy, untrack } from 'svelte';
  import { run_sql } from '../../lib/api.js';
  import { quoted } from '../../lib/names.js';
  import type { Cell, Column } from '../../lib/query.js';
  import ActionDialog from '../../parts/ActionDialog.svelte';
  import Field from '../../parts/Field.svelte';
  import Warning from '../../parts/Warning.svelte';
  import { free_name } from '../editor/statement.js';
  import { embedded, embedding_error, split_order, trim_query } from '../../lib/tokens.js';
  import { kKindSpecs, type Kind } from '../model.js';
  import { extent_of } from '../series.js';
  import { time_in } from '../times.js';
  import { columns_with } from '../values.js';
  import Added from './Added.svelte';
  import { alert_path } from './alert_link.js';
  import { view_statement } from './chart_sql.js';
  import { DescribedResult } from './described.svelte.js';
  import { Destination, type Outcome } from './destination.svelte.js';
  import DestinationFields from './DestinationFields.svelte';
  import { guess_kind, kResultKinds, order_on_view } from './guess.js';
  import { query_once } from './query_result.svelte.js';

  interface Props {
    sql: string;
    columns: Column[];
    rows: Cell[][];
    kind: Kind | null;
    close: () => void;
  }
  let props: Props = $props();
  const { sql, columns, rows } = untrack(() => props);

  const destination = new Destination('dashboard');
  const stop = new AbortController();
  onDestroy(() => stop.abort());

  let chosen = $state(untrack(() => props.kind));
  const table = new DescribedResult(() => (chosen ? null : { kind: 'table', sql, columns }));
  const kind = $derived(chosen ?? guess_kind(table.columns ?? [], rows));
  const described = new DescribedResult(() => (chosen || table.columns ? { kind, sql, columns } : null));
  const error = $derived(table.error ?? described.error);
  let title = $state(columns.at(-1)!.name);
  let outcome = $state.raw<Outcome | null>(null);

  const unusable = embedding_error(sql);
  const { query, order } = split_order(sql);
  const view_order = order_on_view(order, columns);
  const time = $derived(columns_with(described.columns ?? [], 'time')[0] ?? -1);
  const last = $derived(extent_of(rows.map((row) => time_in(row[time])))[1]);
  const newest = $derived(Number.isFinite(last) && kKindSpecs[kind].is_filtered ? last : null);

  // For a query that scans a topic: why it cannot be a view, or what the node says about the view's state.
  let scan = $state.raw<{ error: string | null; remarks: string } | null>(null);
  let is_inspected = $state(false);
  let makes_view = $state(false);
  let typed_view = $state<string | null>(null);
  const view = $derived(typed_view ?? free_name(`${title} view`, new Set([...destination.taken, destination.name])));

  const inspect = async () => {
    await destination.load();
    const plan = await query_once(`EXPLAIN (FORMAT JSON) ${sql}`, stop.signal);
    if (plan.text.includes('"Node Type":"Source Scan"')) {
      const tried = await run_sql(view_statement(view, embedded(query), ''), { dry_run: true });
      const remarks = 'value' in tried ? tried.value.results.flatMap(({ warning, notice }) => warning ?? notice ?? []) : [];
      scan = { error: 'error' in tried ? tried.error.split('\n')[0]! : null, remarks: remarks.join('\n') };
      makes_view = scan.error == null && view_order != null;
    }
    is_inspected = true;
  };
  if (unusable == null) void inspect();

  const panel_sql = $derived(makes_view ? `SELECT * FROM ${quoted(view)}${view_order ?? ''}` : trim_query(sql));
  const script = $derived(
    (makes_view ? view_statement(view, embedded(query), '') + '\n' : '') +
      destination.statement({ kind, title, options: {}, sql: panel_sql }, newest),
  );
  const run = async () => {
    const next = {
      dashboard: destination.name,
      alert_path: alert_path(destination.name, destination.existing?.panels.length ?? 0),
    };
    const stored = await destination.store(script);
    if ('error' in stored) return stored.error;
    outcome = { ...next, response: stored.value };
    return null;
  };
</script>

{#if outcome}
  <Added {outcome} close={props.close} />
{:else}
  <ActionDialog
    title="Add to dashboard"
    verb="Add"
    command={unusable == null ? script : ''}
    disabled={!is_inspected || !described.columns || !destination.is_ready}
    {run}
    close={() => outcome || props.close()}
    wide>
    {#if unusable != null}<p class="bad" role="alert">A panel has one query. Select it in the editor and run it again.</p>{/if}
    <DestinationFields {destination} bind:title {newest} />
    <Field label="Kind">
      <select bind:value={() => kind, (next) => (chosen = next)}>
        {#each kResultKinds as one (one)}<option value={one}>{kKindSpecs[one].label}</option>{/each}
      </select>
    </Field>
    {#if error != null}<p class="bad" role="alert">{error}</p>{/if}
    {#if scan?.error != null}
      <Warning
        text="The panel will scan the topic each time it refreshes. Its query cannot be a materialized view: {scan.error}" />
    {:else if scan}
      <label>
        <input type="checkbox" bind:checked={makes_view} />
        Create a materialized view, so that the panel does not scan the topic at each refresh
      </label>
      {#if view_order == null}<Warning
          text="A panel on the view is not sorted, because ORDER BY uses an expression that is not a result column." />{/if}
      {#if makes_view}
        <Field label="Name of the view">
          <input type="text" required spellcheck="false" bind:value={() => view, (name) => (typed_view = name)} />
        </Field>
        <Warning text={scan.remarks} />
      {/if}
    {/if}
  </ActionDialog>
{/if}
