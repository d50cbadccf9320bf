<script lang="ts">
  import Chart from '../../parts/Chart.svelte';
  import { bytes, count, short } from '../../lib/format.js';
  import { login } from '../../lib/login.svelte.js';
  import { per_second } from '../../lib/series.js';
  import { inflow } from '../../live/inflow.svelte.js';
  import { live } from '../../live/live.svelte.js';
  import type { Row } from '../../live/panels.js';

  let { topics, is_cluster }: { topics: Row[]; is_cluster: boolean } = $props();

  const span = 1_200_000; // ms of history that the node retains
  const kShown = 4;

  const until = $derived(live.lost ?? live.now);
  const series = $derived(per_second(inflow.seconds, until, inflow.rate ?? 0));
</script>

<section class="s" aria-labelledby="h3">
  <header><h2 id="h3">Throughput</h2></header>
  {#if login.sees_node}
    <p>
      <span class="fig">{short(inflow.rate)}</span> records per second{is_cluster ? ' on this node' : ''},
      <span class="nb">{bytes(inflow.bytes_rate)}/s</span>
    </p>
    <Chart {series} {span} until={live.now} label="Incoming records per second on this node over the last 20 minutes" />
  {/if}
  <table class="t">
    <thead><tr><th>Topic</th><th class="n">Records/s{is_cluster ? ' on all nodes' : ''}</th></tr></thead>
    <tbody>
      {#each topics.slice(0, kShown) as topic (topic.name)}<tr>
          <td class="m">{topic.name}</td><td class="n">{count(topic.rate)}</td>
        </tr>{/each}
    </tbody>
  </table>
</section>
