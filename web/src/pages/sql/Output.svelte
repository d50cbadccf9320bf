<!-- The output of the statements: streamed rows, progress, a chart, the plan, and export buttons. -->
<script lang="ts">
  import { untrack } from 'svelte';
  import Grid from '../../parts/Grid.svelte';
  import Lazy from '../../parts/Lazy.svelte';
  import Progress from '../../parts/Progress.svelte';
  import Warning from '../../parts/Warning.svelte';
  import { duration, plural, short } from '../../lib/format.js';
  import { to_csv, to_json } from '../../lib/query.js';
  import { copy, save } from '../../lib/save.js';
  import { announcer } from '../../lib/announcer.svelte.js';
  import type { Kind } from '../../dashboards/model.js';
  import { session } from './session.svelte.js';

  let { sql }: { sql: () => string } = $props();

  const kTabs = ['rows', 'chart', 'plan'] as const;
  const kTitles = { rows: 'Rows', chart: 'Chart', plan: 'Plan' };
  let tab = $state<(typeof kTabs)[number]>('rows');
  let form = $state<'CSV' | 'JSON'>('CSV');
  let kind = $state<Kind | null>(null); // of the chart; null until the user chooses one
  let is_adding = $state(false);

  // Shows the last statement that returned rows, unless the user selects another.
  let chosen = $state<number | null>(null);
  const with_rows = $derived(session.results.filter(({ columns }) => columns.length));
  const result = $derived(with_rows[chosen ?? with_rows.length - 1] ?? null);
  const others = $derived(session.results.filter(({ columns }) => !columns.length));
  const rows = $derived(result === session.results.at(-1) ? session.count : (result?.rows.length ?? 0));
  $effect(() => {
    if (session.running) chosen = kind = null;
  });
  $effect(() => {
    if (session.running && untrack(() => tab) === 'plan') tab = 'rows';
  });

  const open = (to: (typeof kTabs)[number], focus = false) => {
    tab = to;
    if (to === 'plan') void session.explain(sql());
    if (focus) document.getElementById('t-' + to)?.focus();
  };
  const press = (event: KeyboardEvent) => {
    const way = { ArrowRight: 1, ArrowLeft: -1 }[event.key];
    if (way) open(kTabs[(kTabs.indexOf(tab) + way + kTabs.length) % kTabs.length]!, true);
  };

  const text = () => (form === 'CSV' ? to_csv : to_json)(result!.columns, result!.rows);
  const to_clipboard = async () => {
    announcer.text = (await copy(text()))
      ? `${plural(rows, 'row')} copied as ${form}`
      : 'The browser denied access to the clipboard';
  };
  const to_file = () => {
    const type = form === 'CSV' ? 'text/csv' : 'application/json';
    save(`rows.${form.toLowerCase()}`, type, text());
  };
  const total = $derived(session.progress?.remaining == null ? null : session.progress.read + session.progress.remaining);
</script>

<section aria-label="Output">
  <div class="row out-h">
    <div class="seg" role="tablist" aria-label="Output">
      {#each kTabs as name (name)}
        <button
          role="tab"
          id="t-{name}"
          aria-controls="p-{name}"
          aria-selected={tab === name}
          tabindex={tab === name ? 0 : -1}
          onclick={() => open(name)}
          onkeydown={press}>
          {kTitles[name]}
        </button>
      {/each}
    </div>
    {#if with_rows.length > 1}
      <select
        aria-label="Result"
        value={chosen ?? with_rows.length - 1}
        onchange={(event) => (chosen = Number(event.currentTarget.value))}>
        {#each with_rows as one, i (i)}<option value={i}>Result {i + 1}: {plural(one.rows.length, 'row')}</option>{/each}
      </select>
    {/if}
    <p class="muted" id="ostat">
      {#if session.running}
        {#if result}<b>{plural(rows, 'row')}</b> so far{:else}Running{/if}{#if session.progress?.read}, {short(
            session.progress.read,
          )}
          {#if total}of {short(total)}{/if} records read{/if}
      {:else if session.error == null && session.took != null}
        {#if result}<b>{plural(rows, 'row')}</b> in {duration(session.took)}{/if}{#if session.stopped}.
          {session.stopped === 'full' ? 'The result was truncated; narrow it with WHERE or LIMIT.' : 'Stopped.'}{/if}
      {/if}
    </p>
    {#if result && !session.running && session.error == null}
      <button class="b push" onclick={() => (is_adding = true)}>Add to dashboard</button>
    {/if}
    {#if result && rows && !session.running}
      <select aria-label="Export format" bind:value={form}><option>CSV</option><option>JSON</option></select>
      <button class="b" onclick={to_clipboard}>Copy</button>
      <button class="b" onclick={to_file}>Save</button>
    {/if}
  </div>
  {#if session.running && session.progress && total}<Progress done={session.progress.read} {total} label="Records read" />{/if}

  <div role="tabpanel" id="p-rows" aria-labelledby="t-rows" hidden={tab !== 'rows'}>
    {#each others as { end }, i (i)}
      {#if end?.text}
        <!-- svelte-ignore a11y_no_noninteractive_tabindex -->
        <pre class="code" tabindex="0" role="region" aria-label={end.tag}>{end.text}</pre>
      {:else if end}<p class="done"><b>{end.tag}</b>, done.</p>{/if}
      <Warning text={end?.warning} />
      {#if end?.notice}<p class="note">{end.notice}</p>{/if}
    {/each}
    {#if result}
      {#key result}<Grid columns={result.columns} rows={result.rows} count={rows} />{/key}
      <Warning text={result.end?.warning} />
    {/if}
  </div>
  <div role="tabpanel" id="p-chart" aria-labelledby="t-chart" hidden={tab !== 'chart'}>
    {#if tab === 'chart' && result && !session.running}
      <Lazy
        load={() => import('../../dashboards/chart/ResultChart.svelte')}
        props={{
          sql: session.executed,
          columns: result.columns,
          rows: result.rows,
          kind,
          choose: (next: Kind) => (kind = next),
        }} />
      <Warning text={result.end?.warning} />
    {:else}<p class="muted">
        {session.running ? 'The chart is drawn when the query has ended.' : 'Run a query that returns rows.'}
      </p>{/if}
  </div>
  <div role="tabpanel" id="p-plan" aria-labelledby="t-plan" hidden={tab !== 'plan'}>
    {#if session.plan}
      <!-- svelte-ignore a11y_no_noninteractive_tabindex -->
      <pre class={['code', { bad: session.plan.error }]} tabindex="0" role="region" aria-label="Plan">{session.plan.text}</pre>
    {/if}
  </div>
</section>

{#if is_adding && result}
  <Lazy
    load={() => import('../../dashboards/chart/AddToDashboard.svelte')}
    props={{ sql: session.executed, columns: result.columns, rows: result.rows, kind, close: () => (is_adding = false) }} />
{/if}
