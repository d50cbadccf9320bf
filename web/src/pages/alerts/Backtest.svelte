<!-- Runs BACKTEST ALERT and shows its totals, a timeline and its list. `clauses` is empty for the stored alert `name`. -->
<script lang="ts">
  import SqlError from '../../parts/SqlError.svelte';
  import Warning from '../../parts/Warning.svelte';
  import { count, plural, utc } from '../../lib/format.js';
  import { quoted } from '../../lib/names.js';
  import { run, to_csv, type Cell, type Column } from '../../lib/query.js';
  import { save } from '../../lib/save.js';
  import { live } from '../../live/live.svelte.js';
  import BacktestTimeline from './BacktestTimeline.svelte';
  import { moment_in } from './alert_times.js';

  interface Props {
    name: string;
    zone: string;
    clauses?: string;
    starts_now?: boolean; // the saved alert begins with the current rows
    disabled?: boolean;
  }
  let { name, zone, clauses = '', starts_now = false, disabled = false }: Props = $props();

  interface Totals {
    since: string;
    until: string;
    last_event: string | null;
    order_by?: string;
    records: number;
    firings: number;
    emails: number;
    webhooks: number;
    failed: number;
    cancelled: number;
    suppressed: number;
    rows: number;
  }
  const kRowsMax = 10_000;
  const kPage = 20;
  const kLateMax = 3_600_000; // ms; an older firing is missed
  const kPeriods = {
    '': 'All retained records',
    '1 hour': 'Last hour',
    '1 day': 'Last day',
    '7 days': 'Last week',
    '30 days': 'Last 30 days',
  };

  let period = $state('');
  let is_by_timestamp = $state(false);
  let running = $state.raw<AbortController | null>(null);
  let read = $state(0);
  let shown = $state(kPage);
  let result = $state.raw<{
    statement: string;
    columns: Column[];
    rows: Cell[][];
    warning: string | null;
    error: string | null;
  }>();

  const since = $derived(period && `SINCE now() - INTERVAL '${period}'`);
  const order = $derived(is_by_timestamp && 'ORDER BY _timestamp');
  const statement = $derived(
    ['BACKTEST ALERT', name && quoted(name), since, order, `LIMIT ${kRowsMax}`, clauses].filter(Boolean).join(' '),
  );
  const totals = $derived(result?.rows[0] && !result.error ? (JSON.parse(result.rows[0][4]!) as Totals) : null);
  const time_of = (text: Cell | undefined): number => Date.parse((text ?? '').replace(' ', 'T').replace(/([+-]\d\d)$/, '$1:00'));
  const entries = $derived(
    (result?.rows.slice(1) ?? []).map(([time, kind, outcome, key, row, recipient, subject]) => ({
      time: time_of(time),
      kind,
      outcome,
      key,
      row,
      recipient,
      subject,
    })),
  );
  const sent = $derived(
    totals &&
      [totals.emails && plural(totals.emails, 'e-mail'), totals.webhooks && plural(totals.webhooks, 'webhook request')].filter(
        Boolean,
      ),
  );

  const start = async () => {
    const stop = (running = new AbortController());
    const found: NonNullable<typeof result> = { statement, columns: [], rows: [], warning: null, error: null };
    read = 0;
    found.error = await run(
      statement,
      {
        columns: (columns) => (found.columns = columns),
        rows: (rows) => found.rows.push(...rows),
        progress: (progress) => (read = progress.read),
        end: (end) => (found.warning = end.warning),
      },
      stop.signal,
    );
    running = null;
    shown = kPage;
    if (!stop.signal.aborted) result = found;
  };
  $effect(() => () => running?.abort());
</script>

<section class="s backtest" aria-labelledby="backtest-title">
  <header><h2 id="backtest-title">Backtest</h2></header>
  <div class="row">
    <select aria-label="Period" bind:value={period}>
      {#each Object.entries(kPeriods) as [value, label] (value)}<option {value}>{label}</option>{/each}
    </select>
    <button type="button" class="b" disabled={disabled && !running} onclick={() => (running ? running.abort() : start())}>
      {running ? 'Cancel backtest' : 'Run backtest'}
    </button>
    <span class="note">{running ? `${plural(read, 'record')} read` : 'Replays the records and sends nothing.'}</span>
  </div>
  {#if totals?.order_by || is_by_timestamp}
    <label class="row note">
      <input type="checkbox" bind:checked={is_by_timestamp} />Use the times at which the records were written
    </label>
  {/if}
  {#if result && result.statement !== statement}<p class="note warn">The alert or the period has changed since this result.</p
    >{/if}
  {#if result?.error}
    <SqlError error={result.error} />
  {:else if result && totals}
    {const [from, to] = $derived([time_of(totals.since), time_of(totals.until)])}
    <p class="because" role="status">
      <b>{sent?.join(' and ') || 'No messages'}</b> would have been sent between
      <time title={utc(from)}>{moment_in(from, zone, live.now)}</time> and
      <time title={utc(to)}>{moment_in(to, zone, live.now)}</time>
      ({zone}).
    </p>
    <p class="note">
      {plural(totals.firings, 'firing')} in {plural(totals.records, 'record')}.
      {#if totals.order_by}The records were loaded in bulk, so they are replayed by the times in <code>{totals.order_by}</code
        >.{/if}
      {#if totals.cancelled}{count(totals.cancelled)} more ended during the delay.{/if}
      {#if totals.suppressed}{count(totals.suppressed)} exceeded the hourly limit.{/if}
      {#if totals.failed}<span class="bad">{plural(totals.failed, 'message')} would have been invalid.</span>{/if}
    </p>
    <Warning text={result.warning} />
    {#if clauses && !starts_now && !totals.order_by && totals.firings && time_of(totals.last_event) < live.now - kLateMax}
      <p class="note warn">
        These records are more than an hour old. The saved alert lists their firings as missed and does not send them; it sends
        for new records.
      </p>
    {/if}
    {#if entries.length}
      <BacktestTimeline times={entries.map(({ time }) => time)} {from} {to} {zone} is_truncated={totals.rows > entries.length} />
      <table class="t">
        <thead><tr><th>Time</th><th>Key</th><th>Message</th></tr></thead>
        <tbody>
          {#each entries.slice(0, shown) as { time, kind, outcome, key, row, recipient, subject }, i (i)}
            <tr>
              <td title={utc(time)}>{moment_in(time, zone, live.now)}</td>
              <td class="w m" title={row}>{key ?? '-'}</td>
              <td class={['w', { bad: outcome === 'failed' }]}>
                {#if recipient}<p>{subject ?? kind}</p>{/if}
                <p class="note">{outcome === 'sent' ? 'to' : outcome} {recipient ?? ''}</p>
              </td>
            </tr>
          {/each}
        </tbody>
      </table>
      <div class="row">
        {#if shown < entries.length}
          <button type="button" class="b" onclick={() => (shown += 5 * kPage)}>Show more</button>
          <span class="note">{count(shown)} of {count(entries.length)} rows</span>
        {/if}
        <button
          type="button"
          class="l push"
          onclick={() => save('backtest.csv', 'text/csv', to_csv(result!.columns, result!.rows))}>Save as CSV</button>
      </div>
    {/if}
  {/if}
</section>

<!-- prettier-ignore -->
<style>
  .backtest { display: grid; grid-template-columns: minmax(0, 1fr); gap: var(--s2); align-content: start; }
  header, .because { margin: 0; }
  td.w { overflow-wrap: anywhere; }
</style>
