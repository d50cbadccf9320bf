<!-- Says what a chart does not show: rows that cannot be drawn, or that are all outside the time range. -->
<script lang="ts">
  import Warning from '../../parts/Warning.svelte';
  import type { PanelBodyProps } from '../model.js';
  import { label_at, type ChartData } from '../series.js';

  let { data, zoom }: { data: ChartData; zoom?: PanelBodyProps['zoom'] } = $props();
</script>

{#if data.outside}
  {const { from, to, is_later } = $derived(data.outside)}
  <p class="muted">
    No rows in this time range. {is_later ? 'The rows after it' : 'The rows'} are from {label_at(data, from)}{to > from
      ? ` to ${label_at(data, to)}`
      : ''}.
    {#if zoom}
      <button class="l" onclick={() => zoom({ from: from - 1000, to: to + 1000 })}>Show them</button> ·
      <button class="l" onclick={() => zoom('all')}>Show all time</button>
    {/if}
  </p>
{/if}
<Warning text={data.notes.join('\n')} />
