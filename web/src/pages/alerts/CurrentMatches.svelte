<!-- Says how many rows match now. An alert over existing views starts with their current rows, however old the data is. -->
<script lang="ts">
  import { WatchedQuery } from '../../dashboards/chart/query_result.svelte.js';
  import { trim_query } from '../../dashboards/editor/tokens.js';
  import { plural } from '../../lib/format.js';
  import { quoted } from '../../lib/names.js';
  import type { Definition } from './definition.js';

  let { alert, is_new }: { alert: Definition; is_new: boolean } = $props();

  const kTypingPause = 300; // ms without a change before the query runs

  const sql = $derived.by(() => {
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
    The alert reads an existing view, so it fires {when} for each matching row{is_new ? '' : ' that has not fired yet'}, however old its data is.
    To skip old rows, add a condition on their time.
  {/if}
</p>
