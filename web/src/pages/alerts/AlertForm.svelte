<!-- Creates an alert, or edits `stored`. The form shows the statement that it executes. -->
<script lang="ts">
  import { untrack } from 'svelte';
  import Code from '../../parts/Code.svelte';
  import EditConflict from '../../parts/EditConflict.svelte';
  import Field from '../../parts/Field.svelte';
  import ReviewDialog from '../../parts/ReviewDialog.svelte';
  import SqlError from '../../parts/SqlError.svelte';
  import { trim_query } from '../../lib/tokens.js';
  import { error_of, run_sql } from '../../lib/api.js';
  import { quoted } from '../../lib/names.js';
  import { describe } from '../../lib/query.js';
  import { ChangeReview } from '../../lib/change_review.svelte.js';
  import { Replacement } from '../../lib/replacement.svelte.js';
  import { href_of, route } from '../../lib/route.svelte.js';
  import { object } from '../../live/objects.svelte.js';
  import Backtest from './Backtest.svelte';
  import ConditionFields from './ConditionFields.svelte';
  import CurrentMatches from './CurrentMatches.svelte';
  import PanelFields from './PanelFields.svelte';
  import ReceiverFields from './ReceiverFields.svelte';
  import StartFields from './StartFields.svelte';
  import TestDialog from './TestDialog.svelte';
  import TestResults from './TestResults.svelte';
  import TimeZoneField from './TimeZoneField.svelte';
  import TimingFields from './TimingFields.svelte';
  import { zone_of } from './alert_times.js';
  import type { Mode, Query } from './condition.js';
  import { alert_path, clauses_of, inputs_of, query_error, type Definition, type TestResult } from './definition.js';
  import type { PanelCondition } from './panel_choice.js';
  import { kPresets, missing_argument } from './presets.js';

  interface Props {
    initial: Definition;
    stored?: string | null;
    version?: string | null;
    condition?: PanelCondition; // of an alert on a panel
  }
  let { initial, stored = null, version, condition }: Props = $props();

  const kModes = {
    threshold: 'A value crosses a threshold',
    absence: 'Events stop arriving',
    lag: 'A consumer group lags',
    sql: 'A SQL query returns a row',
  };
  const kDescribeDelay = 300; // ms after the last change of the query

  let alert = $state(untrack(() => structuredClone(initial)));
  let name = $state(untrack(() => stored ?? ''));
  let mode = $state<Mode>(untrack(() => condition?.mode ?? (initial.query ? 'sql' : 'threshold')));
  let columns = $state.raw<string[]>([]);
  let error = $state<string | null>(null);
  let is_waiting = $state(false); // for the node to write the query
  let is_saving = $state(false);
  let is_testing = $state(false);
  let tested = $state.raw<TestResult[]>([]);
  const replacement = new Replacement('alert');
  const review = new ChangeReview();

  const modes = $derived(Object.entries(kModes).filter(([value]) => !condition || value !== 'lag'));
  // The choices for a panel are stored only with the query that they produced.
  let chosen = $state.raw<Query | null>(untrack(() => ({ ...initial, panel: initial.options.panel })));
  const clauses = $derived.by(() => {
    const options = { ...alert.options };
    if (chosen?.panel && chosen.query === alert.query) options.panel = chosen.panel;
    else delete options.panel;
    return clauses_of({ ...alert, options });
  });
  const sql_name = $derived(quoted((stored ?? name.trim()) || 'new_alert'));
  const statement = $derived(
    `CREATE ${stored == null || replacement.recreates ? '' : 'OR REPLACE '}ALERT ${sql_name} ${clauses};`,
  );
  const incomplete = $derived.by(() => {
    if (!alert.query.trim()) return 'Complete the condition.';
    const invalid = query_error(alert.query);
    if (invalid) return invalid;
    const missing = alert.notifications.map(missing_argument).find(Boolean);
    return missing ? `Enter ${missing}, or remove the receiver.` : null;
  });
  const is_blocked = $derived(incomplete != null || is_waiting);
  // Such an alert uses the wall clock; see docs/alerts.md, "Alerts over views".
  const reads_only_views = $derived.by(() => {
    const kinds = inputs_of(alert.query).map((input) => (input === 'topics' ? 'source' : object(input)?.kind));
    return query_error(alert.query) == null && kinds.includes('materialized view') && !kinds.includes('source');
  });
  const starts_now = $derived(reads_only_views || (alert.options.history === 'skip' && query_error(alert.query) == null));

  const use = (query: Query | null) => {
    chosen = query;
    alert.query = query?.query ?? '';
    alert.key = query?.key ?? null;
  };
  // The SQL that was written comes back, unless another mode has produced a query.
  let written: Query | null = null;
  const set_mode = (next: Mode) => {
    if (mode === 'sql') written = { query: alert.query, key: alert.key };
    else if (next === 'sql' && !alert.query) use(written);
    mode = next;
  };
  $effect(() => {
    const query = alert.query;
    const load = async () => {
      const found = query.trim() ? await describe(trim_query(query)) : null;
      if (query === alert.query) columns = found?.map((column) => column.name) ?? [];
    };
    const timer = setTimeout(() => void load(), kDescribeDelay);
    return () => clearTimeout(timer);
  });
  const has_unsaved = () => alert.query !== '' && clauses !== clauses_of(initial);
  $effect(() => {
    route.may_leave = () => !has_unsaved() || confirm('Discard the changes to this alert?');
    return () => (route.may_leave = null);
  });

  const save = async (event: SubmitEvent) => {
    event.preventDefault();
    if (is_blocked || is_saving) return;
    const saved = stored ?? name.trim();
    is_saving = true;
    const sql = statement;
    const decision = await review.ask(sql);
    if (typeof decision !== 'string') error = decision.error;
    else if (stored == null) error = error_of(await run_sql(sql));
    else if (decision !== 'cancel') error = await replacement.save(sql, stored, version, decision === 'accept');
    is_saving = false;
    if (error != null || decision === 'cancel') return;
    route.may_leave = null;
    route.go(alert_path(saved));
  };
</script>

<svelte:window onbeforeunload={(event) => has_unsaved() && event.preventDefault()} />

<ReviewDialog {review} />

<div class="alert-form" aria-busy={is_waiting}>
  <form onsubmit={save}>
    <section class="s" aria-labelledby="form-condition">
      <header><h2 id="form-condition">Condition</h2></header>
      <div class="fields">
        <Field label="Name">
          <input type="text" required pattern=".*\S.*" spellcheck="false" readonly={stored != null} bind:value={name} />
        </Field>
        <Field label="Fire when">
          <select bind:value={() => mode, set_mode}>
            {#each modes as [value, label] (value)}<option {value}>{label}</option>{/each}
          </select>
        </Field>
      </div>
      {#if condition}
        <PanelFields {mode} {condition} change={use} wait={(next) => (is_waiting = next)} />
      {:else}
        <ConditionFields {mode} change={use} wait={(next) => (is_waiting = next)} />
      {/if}
      {#if mode === 'sql'}
        <Field label="Query" hint="The alert fires for each new row.">
          <textarea rows="6" spellcheck="false" bind:value={alert.query}></textarea>
        </Field>
      {/if}
    </section>
    <section class="s" aria-labelledby="form-receivers">
      <header><h2 id="form-receivers">Receivers</h2></header>
      {#each alert.notifications as notification, i (notification)}
        <ReceiverFields bind:notification={alert.notifications[i]!} remove={() => alert.notifications.splice(i, 1)} />
      {:else}
        <p class="note">Without a receiver, firings are only listed.</p>
      {/each}
      <div class="row">
        <span class="note">Add</span>
        {#each Object.entries(kPresets) as [label, preset] (label)}
          <button
            type="button"
            class="b"
            aria-label="Add {label}"
            onclick={() => alert.notifications.push(structuredClone(preset))}>{label}</button>
        {/each}
      </div>
      <p class="note">Placeholders: {[...columns, 'alert.title', 'alert.text'].map((column) => `{{${column}}}`).join(' ')}</p>
      <TimeZoneField bind:options={alert.options} />
    </section>
    <TimingFields bind:alert {columns} has_key={mode === 'sql'} />
    {#if alert.notifications.length}
      <StartFields bind:options={alert.options} statement={stored == null && !incomplete && columns.length ? statement : null} />
    {/if}
    {#if starts_now && alert.options.notify_existing !== 'false'}<CurrentMatches
        {alert}
        is_new={stored == null}
        {reads_only_views} />{/if}
    {#if error != null}<SqlError {error} />{/if}
    <EditConflict {replacement} />
    <div class="row">
      <button type="submit" class="b main" disabled={is_blocked || is_saving}>
        {stored == null ? 'Create alert' : 'Save alert'}
      </button>
      <button type="button" class="b" disabled={is_blocked || !alert.notifications.length} onclick={() => (is_testing = true)}
        >Send test</button>
      <a class="b" href={href_of('alerts') + (stored == null ? '' : '?alert=' + encodeURIComponent(stored))}>Cancel</a>
      {#if incomplete}<span class="note">{incomplete}</span>{/if}
    </div>
    <TestResults results={tested} />
  </form>
  <div class="preview">
    <section class="s" aria-labelledby="form-statement">
      <header><h2 id="form-statement">Statement</h2></header>
      {#if alert.query.trim()}<Code text={statement} label="SQL of the alert" />{:else}<p class="note">
          It appears once the condition is complete.
        </p>{/if}
    </section>
    <Backtest name={stored ?? name.trim()} zone={zone_of(alert)} {clauses} {starts_now} disabled={is_blocked} />
  </div>
</div>
{#if is_testing}<TestDialog
    alert="{sql_name} {clauses}"
    done={(results) => (tested = results)}
    close={() => (is_testing = false)} />{/if}

<!-- prettier-ignore -->
<style>
  .alert-form { display: grid; grid-template-columns: repeat(2, minmax(0, 1fr)); gap: var(--s5) var(--s6); align-items: start; }
  form, .preview, form :global(section) { display: grid; grid-template-columns: minmax(0, 1fr); gap: var(--s3);
    overflow-wrap: anywhere; }
  form, .preview { gap: var(--s4); }
  form :global(section > header) { margin: 0; }
  form :global(.fields) { display: grid; grid-template-columns: repeat(auto-fit, minmax(160px, 1fr)); gap: var(--s3); }
  form :global(.check) { display: flex; align-items: center; gap: 6px; min-height: 24px; font-size: var(--t2); }
  .preview :global(.code) { white-space: pre-wrap; }
  @media (max-width: 960px) { .alert-form { grid-template-columns: minmax(0, 1fr); } }
</style>
