<!-- Says how many rows match now. An alert over existing views, or one that skips its history, starts with these rows. -->
<script lang="ts">
  import { trim_query } from '../../lib/tokens.js';
  import { DashboardData } from '../../dashboards/panel_data.svelte.js';
  import { sql_literal } from '../../lib/command.js';
  import { plural } from '../../lib/format.js';
  import { quoted } from '../../lib/names.js';
  import type { Definition } from './definition.js';

  let { alert, is_new, reads_only_views }: { alert: Definition; is_new: boolean; reads_only_views: boolean } = $props();

  const kTypingPause = 300; // ms without a change before the query runs

  const sql = $derived.by(() => {
    const zone = sql_literal(alert.options.query_time_zone ?? 'UTC');
    const rows = `(${trim_query(alert.query)}\n) AS matching`;
    const keys = alert.key?.length ? `(SELECT DISTINCT ${alert.key.map(quoted).join(', ')} FROM ${rows}) AS keyed` : rows;
    // Unlike an ad hoc query, the preview of a dashboard has a time zone.
    return `CREATE DASHBOARD alert_matches WITH (time_zone = ${zone}) (table 'Matches' AS SELECT count(*) FROM ${keys})`;
  });
  let matches = $state<number | null>(null);
  const count = async (text: string, signal: AbortSignal) => {
    const data = new DashboardData();
    await data.preview(text, {}, signal);
    const cell = data.panel(0)?.rows[0]?.[0];
    if (cell != null && !signal.aborted) matches = Number(cell);
  };
  $effect(() => {
    const [text, stop] = [sql, new AbortController()];
    matches = null;
    const timer = setTimeout(() => void count(text, stop.signal), kTypingPause);
    return () => {
      clearTimeout(timer);
      stop.abort();
    };
  });
  const when = $derived(alert.delay ? 'after the delay' : 'as soon as you save');
</script>

<p class={['note', { warn: matches !== 0 }]} aria-live="polite">
  {#if matches === 0}No row matches now.
  {:else}
    {#if matches != null}<b>{plural(matches, 'row matches', 'rows match')} now.</b>{/if}
    Each matching row{is_new ? '' : ' that has not fired yet'} fires {when}, however old its data is.
    {#if !reads_only_views}If the query only filters records, only new ones fire.{/if}
  {/if}
</p>
