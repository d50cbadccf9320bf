<!-- Says what a chart does not show: rows that cannot be drawn, or that are all outside the time range. -->
<script lang="ts">
  import Warning from '../../parts/Warning.svelte';
  import type { TimeRange } from '../model.js';
  import { label_at, type ChartData } from '../series.js';

  let { data, zoom }: { data: ChartData; zoom?: (range: TimeRange) => void } = $props();
</script>

{#if data.outside}
  {@const { from, to } = data.outside}
  <p class="muted">
    No rows in this time range. The rows are from {label_at(data, from)} to {label_at(data, to)}.
    {#if zoom}<button class="l" onclick={() => zoom({ from: from - 1000, to: to + 1000 })}>Show them</button>{/if}
  </p>
{/if}
<Warning text={data.notes.join('\n')} />
