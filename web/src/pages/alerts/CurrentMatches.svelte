<!-- Says how many rows match now. An alert over existing views, or one that skips its history, starts with these rows. -->
<script lang="ts">
  import { WatchedQuery } from '../../dashboards/chart/query_result.svelte.js';
  import { trim_query } from '../../dashboards/editor/tokens.js';
  import { plural } from '../../lib/format.js';
  import { quoted } from '../../lib/names.js';
  import type { Definition } from './definition.js';

  let { alert, is_new, reads_only_views }: { alert: Definition; is_new: boolean; reads_only_views: boolean } = $props();

  const kTypingPause = 300; // ms without a change before the query runs

  const sql = $derived.by(() => {
    // An ad hoc query runs in UTC, and would count other rows.
    if (alert.options.query_time_zone) return null;
    const rows = `(${trim_query(alert.query)}\n) AS matching`;
    return `SELECT count(*) FROM ${alert.key?.length ? `(SELECT DISTINCT ${alert.key.map(quoted).join(', ')} FROM ${rows}) AS keyed` : rows}`;
  });
  let settled = $state<string | null>(null);
  $effect(() => {
    const text = sql;
    const timer = setTimeout(() => (settled = text), kTypingPause);
    return () => clearTimeout(timer);
  });
  const counting = new WatchedQuery(() => settled);
  const is_counted = $derived(settled === sql && !counting.is_running && counting.result?.rows[0] != null);
  const matches = $derived(is_counted ? Number(counting.result?.rows[0]?.[0]) : null);
  const when = $derived(alert.delay ? 'after the delay' : 'as soon as you save');
</script>

<p class="note" class:warn={matches !== 0} aria-live="polite">
  {#if matches === 0}No row matches now.
  {:else}
    {#if matches != null}<b>{plural(matches, 'row matches', 'rows match')} now.</b>{/if}
    Each matching row{is_new ? '' : ' that has not fired yet'} fires {when}, however old its data is.
    {#if !reads_only_views}If the query only filters records, only new ones fire.{/if}
  {/if}
</p>
