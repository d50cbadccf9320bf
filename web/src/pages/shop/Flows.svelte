<!-- Three charts on one time axis. Each has its own scale, so that views do not dwarf purchases. -->
<script lang="ts">
  import Chart from '../../parts/Chart.svelte';
  import Sql from '../../parts/Sql.svelte';
  import { short } from '../../lib/format.js';
  import { per_minute, kMinute, time_of } from '../../lib/series.js';
  import { live } from '../../live/live.svelte.js';

  let { span }: { span: number } = $props();

  const kWindow = 10_000; // ms: the view's window size
  const lines = [
    { column: 'views', title: 'Views' },
    { column: 'carts', title: 'Added to cart' },
    { column: 'purchases', title: 'Purchases' },
  ];

  const panel = $derived(`flow;order=-window_start;limit=${(span + kMinute) / kWindow}`);
  $effect(() => live.subscribe([panel]));

  const rows = $derived(live.rows(panel) ?? []);
  const newest = $derived(time_of(rows[0]?.window_start) ?? live.now);
  // If updates have stopped, the series ends at that time. Old events are shown at their event time.
  const halted = $derived(live.lost != null || live.epoch?.stopped != null);
  const ended = $derived(live.now - newest > span ? newest + kWindow : live.now);
  const known = $derived(halted ? Math.min(ended, live.lost ?? live.epoch?.published ?? ended) : ended);
  const minutes = $derived(span / kMinute);
  const within = $derived(minutes > 60 ? `${minutes / 60} hours` : `${minutes} minutes`);

  const mean = (values: number[]) => values.reduce((sum, value) => sum + value, 0) / values.length;
</script>

<section class="s flows" aria-labelledby="h-flow">
  <header><h2 id="h-flow">Events per minute</h2><Sql of="flow" /></header>
  {#each lines as { column, title }, i (column)}
    {@const series = per_minute(rows, column, kWindow, known)}
    <div class="flow" class:last={i === lines.length - 1}>
      <div>
        <h3>{title}</h3>
        <p class="fig">{short(series.value.at(-1))}</p>
        <p class="note">{#if series.value.length > 6}{short(mean(series.value))} on average{/if}</p>
      </div>
      <Chart {series} {span} until={ended} group="flow" axis={i === lines.length - 1} label="{title} per minute over the last {within}" />
    </div>
  {/each}
</section>
