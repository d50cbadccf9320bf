<!-- One object: its figures, its statement, its plan and its dead letters. -->
<script lang="ts">
  import Code from '../../parts/Code.svelte';
  import { run_sql } from '../../lib/api.js';
  import { bytes, count } from '../../lib/format.js';
  import { quoted } from '../../lib/names.js';
  import { href_of } from '../../lib/route.svelte.js';
  import DeadLetters from './DeadLetters.svelte';
  import Watermarks from './Watermarks.svelte';
  import { can_pause, lag_text, rate_text } from './figures.js';
  import { has_job, type SqlObject } from './lineage.js';

  let { object, rate }: { object: SqlObject; rate: number | null } = $props();

  const facts = $derived(
    [
      ['Input rate', can_pause(object) || object.topic != null ? rate_text(rate) : null],
      ['Lag', can_pause(object) ? lag_text(object) : null],
      ['Rows', object.kind === 'materialized view' ? count(object.memory_bytes == null ? null : object.rows) : null],
      [
        'Unsent',
        object.kind === 'sink' || object.kind === 'alert' ? count(object.memory_bytes == null ? null : object.unsent) : null,
      ],
      ['Memory', has_job(object) ? bytes(object.memory_bytes) : null],
      ['Spilled to disk', object.spilled_bytes ? bytes(object.spilled_bytes) : null],
      ['Connector', object.connector?.name],
      ['Last error', object.connector?.last_error],
      ['Dead letters', object.dead_letters == null ? null : count(object.dead_letters)],
      ['Late topic', object.late_topic],
      ['File', object.unit || null],
    ].filter(([, value]) => value != null),
  );

  // Derived values change only if they differ, so the plan is not requested again with every poll.
  const explain = $derived(has_job(object) ? `EXPLAIN ${object.kind.toUpperCase()} ${quoted(object.name)}` : null);
  const version = $derived(`${object.state} ${object.sql}`);
  let plan = $state<{ text: string; is_error: boolean } | null>(null);
  $effect(() => {
    void version;
    if (explain == null) return;
    let is_current = true;
    void run_sql(explain).then((result) => {
      if (is_current)
        plan =
          'error' in result
            ? { text: result.error, is_error: true }
            : { text: result.value.results[0]?.text ?? '', is_error: false };
    });
    return () => (is_current = false);
  });
</script>

<div class="details">
  <div class="cols">
    <section class="s">
      <header>
        <h2>Status</h2>
        {#if object.kind === 'dashboard'}<a href={href_of('dashboards', object.name)}>Open dashboard</a>
        {:else if object.kind === 'alert'}<a href="{href_of('alerts')}?alert={encodeURIComponent(object.name)}">Show firings</a>
        {:else if object.topic != null}<a href={href_of('topics', object.topic)}>Open topic {object.topic}</a>{/if}
      </header>
      <dl class="kv">
        <dt>Kind</dt><dd>{object.kind}</dd>
        {#each facts as [label, value] (label)}<dt>{label}</dt><dd>{value}</dd>{/each}
      </dl>
    </section>
    {#if object.watermarks.length}<Watermarks watermarks={object.watermarks} />{/if}
    {#if object.dead_letter_topic != null}<DeadLetters topic={object.dead_letter_topic} total={object.dead_letters ?? 0} />{/if}
  </div>
  <div class="cols">
    <section class="s"><header><h2>SQL</h2></header><Code text={object.sql} label="SQL of {object.name}" /></section>
    {#if explain != null && plan}
      <section class="s">
        <header><h2>Plan</h2></header>
        {#if plan.is_error}<p class="muted">The plan is not available. {plan.text}</p>
        {:else}
          <!-- svelte-ignore a11y_no_noninteractive_tabindex -->
          <pre class="code" tabindex="0" role="region" aria-label="Plan of {object.name}">{plan.text}</pre>
        {/if}
      </section>
    {/if}
  </div>
</div>

<!-- prettier-ignore -->
<style>
  .details { display: grid; grid-template-columns: minmax(0, 2fr) minmax(0, 3fr); gap: var(--s5) var(--s6); align-items: start;
    margin-bottom: var(--s5); }
  .cols { grid-template-columns: minmax(0, 1fr); }
  header a { font-size: var(--t2); overflow-wrap: anywhere; }
  .details :global(.code) { max-height: 360px; overflow: auto; white-space: pre-wrap; }
  @media (max-width: 960px) { .details { grid-template-columns: minmax(0, 1fr); } }
</style>
