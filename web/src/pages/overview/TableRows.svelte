<!-- The row count of a table. Only a query can tell it, because the topic also holds updates and deletes. A small table is
     counted whenever its topic has changed, and any other on request. -->
<script lang="ts" module>
  // Tables are counted one at a time, which leaves the user's other query slots free.
  let queue = Promise.resolve();
</script>

<script lang="ts">
  import { onMount } from 'svelte';
  import { count } from '../../lib/format.js';
  import { quoted } from '../../lib/names.js';
  import { run, type Cell } from '../../lib/query.js';
  import { live } from '../../live/live.svelte.js';

  let { name, records }: { name: string; records: number | null } = $props(); // `records` are those of its topic

  const kRecordsMax = 100_000;
  const kInterval = 3000; // ms between two counts, at least
  const kRetryInterval = 60_000; // ms

  let last = $state.raw<{ rows: number | null; error: string | null; records: number | null; at: number }>();
  let is_counting = $state(false);
  const is_small = $derived(records != null && records <= kRecordsMax);
  const is_current = $derived(last?.rows != null && records != null && last.records === records);
  const stop = new AbortController();
  onMount(() => () => stop.abort());

  const refresh = () => {
    is_counting = true;
    queue = queue.then(async () => {
      if (stop.signal.aborted) return;
      const before = records;
      const found: Cell[][] = [];
      const error = await run(`SELECT count(*) FROM ${quoted(name)}`, { rows: (rows) => found.push(...rows) }, stop.signal);
      last = { rows: error == null && found[0] ? Number(found[0][0]) : null, error, records: before, at: live.now };
      is_counting = false;
    });
  };
  $effect(() => {
    if (!is_small || is_current || is_counting) return;
    if (!last || (live.now - last.at >= (last.error ? kRetryInterval : kInterval) && !document.hidden)) refresh();
  });
</script>

{#if last?.error}<span class="warn" title={last.error}>unknown</span>{:else if last}{count(last.rows)}{/if}
{#if is_counting && !(is_small && last)}<span class="muted">counting…</span>
{:else if last?.error || !(is_small || is_current)}
  <button class="l" onclick={refresh}>{last ? 'Recount' : 'Count'}</button>
{/if}
