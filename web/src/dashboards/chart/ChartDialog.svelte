<!-- The form of "Chart this". One request creates the source, the materialized view and the panel, so all or none of them
     exist. -->
<script lang="ts">
  import { untrack } from 'svelte';
  import { short } from '../../lib/format.js';
  import ActionDialog from '../../parts/ActionDialog.svelte';
  import SqlError from '../../parts/SqlError.svelte';
  import ResultBody from '../editor/ResultBody.svelte';
  import { free_name } from '../editor/statement.js';
  import { alert_path } from './alert_link.js';
  import { chart_form } from './chart_form.svelte.js';
  import { kind_of, panel_of, title_of, view_name, view_query, view_statement } from './chart_sql.js';
  import ChartFields from './ChartFields.svelte';
  import { DescribedResult } from './described.svelte.js';
  import type { Destination, Outcome } from './destination.svelte.js';
  import DestinationFields from './DestinationFields.svelte';
  import { source_statement, type TopicInput } from './topic_input.js';

  interface Props {
    input: TopicInput;
    destination: Destination;
    added: (outcome: Outcome) => void;
    close: () => void;
  }
  let { input, destination, added, close }: Props = $props();

  const form = chart_form(untrack(() => input));
  const { choice, retention, growth, is_surveyed, warning, newest } = $derived(form.current);
  const read = $derived(form.preview.is_running ? null : form.preview.result);
  const described = new DescribedResult(() =>
    read && read.error == null
      ? { kind: kind_of(choice), sql: view_query(input.relation, choice, true), columns: read.columns }
      : null,
  );
  const error = $derived(read?.error ?? described.error);
  const result = $derived(
    read && (described.columns || error != null) ? { ...read, columns: described.columns ?? [], error } : null,
  );

  let typed_title = $state<string | null>(null);
  const taken = $derived(new Set([...destination.taken, destination.name]));
  const source = $derived(input.format == null ? null : free_name(`${input.topic.slice(0, 32)} source`, taken));
  const view = $derived(view_name(input.topic, choice, new Set([...taken, source ?? ''])));
  const panel = $derived(panel_of(view, choice, typed_title ?? title_of(choice)));
  const sql = $derived(
    [
      ...(source ? [source_statement(source, input, choice.value?.column ?? null)] : []),
      view_statement(view, view_query(source ?? input.relation, choice, false), retention),
      destination.statement(panel, newest),
    ].join('\n'),
  );

  const run = async () => {
    const next = {
      dashboard: destination.name,
      alert_path: alert_path(destination.name, destination.existing?.panels.length ?? 0),
    };
    const stored = await destination.store(sql);
    if ('error' in stored) return stored.error;
    added({ ...next, response: stored.value });
    return null;
  };
  const records_read = $derived(is_surveyed ? form.preview.records_read : form.surveying.records_read);
</script>

<ActionDialog
  title="Chart {input.topic}"
  verb="Create chart"
  command={sql}
  disabled={!is_surveyed || !destination.is_ready}
  {run}
  {close}
  wide>
  <ChartFields {form} {input} />
  <section class="preview" aria-label="Preview" aria-busy={!is_surveyed || !result}>
    {#if !result}<p class="muted">Reading the topic…{records_read ? ` ${short(records_read)} records` : ''}</p>
    {:else if result.error != null}<SqlError error={result.error.split('\n')[0]!} />
    {:else}<ResultBody {panel} columns={result.columns} rows={result.rows} {warning} />{/if}
  </section>
  <p class="note">
    {growth}{#if !source}{` It reads the existing source ${input.relation}.`}{/if}
  </p>
  <DestinationFields {destination} bind:title={() => panel.title, (title) => (typed_title = title)} {newest} />
</ActionDialog>

<!-- prettier-ignore -->
<style>
  .preview { height: 250px; padding: var(--s3); border: 1px solid var(--line); border-radius: var(--r2); background: var(--bg); }
</style>
