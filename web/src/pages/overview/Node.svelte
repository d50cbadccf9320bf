<script lang="ts">
  import Gauge from '../../parts/Gauge.svelte';
  import { bytes, duration, number_of, percent, utc } from '../../lib/format.js';
  import { live } from '../../live/live.svelte.js';
  import type { Row } from '../../live/panels.js';

  let { node, disk }: { node: Row | undefined; disk: { used: number | null; total: number } } = $props();

  const kFull = 0.8;
  const started = $derived(number_of(node?.started));
  const tone = $derived((disk.used ?? 0) > kFull * disk.total ? 'warn' : '');
</script>

<section class="s wide" aria-labelledby="h7">
  <header><h2 id="h7">This node</h2></header>
  <!-- svelte-ignore a11y_no_noninteractive_tabindex -->
  <div class="scroll" tabindex="0" role="group" aria-labelledby="h7">
    <table class="t">
      <thead>
        <tr>
          <th>Name</th><th>Kafka listener</th><th>Version</th><th class="n">CPU</th><th class="n">Memory</th>
          <th><span class="sr">Disk used</span></th><th class="n">Disk</th><th class="n">Uptime</th>
        </tr>
      </thead>
      <tbody>
        {#if node}
          <tr>
            <td class="m">weir-{node.node}</td><td class="m">{node.kafka}</td><td>{node.version}</td>
            <td class="n">{percent(number_of(node.cpu))}</td><td class="n">{bytes(node.memory)}</td>
            <td><Gauge part={disk.used} of={disk.total} {tone} /></td><td class="n">{percent(disk.used, disk.total)}</td>
            <td class="n" title={started ? `since ${utc(started)}` : ''}>{started ? duration(live.now - started) : '-'}</td>
          </tr>
        {/if}
      </tbody>
    </table>
  </div>
</section>
