<!-- Disk usage, drawn as a fill level, and the largest topics. -->
<script lang="ts">
  import { bytes, duration, number_of, percent } from '../../lib/format.js';
  import { login } from '../../lib/login.svelte.js';
  import type { Row } from '../../live/panels.js';

  let { topics, is_cluster, disk }: { topics: Row[]; is_cluster: boolean; disk: { used: number | null; total: number } } =
    $props();

  const kShown = 4;
  const largest = $derived([...topics].sort((a, b) => (number_of(b.bytes) ?? 0) - (number_of(a.bytes) ?? 0)).slice(0, kShown));
  const retention = (topic: Row) => {
    const ms = number_of(topic.retention_ms);
    return ms == null ? '-' : ms < 0 ? 'unlimited' : duration(ms);
  };

  const high = 104; // px
  let width = $state(0);
  const level = $derived(disk.total ? high - Math.min(1, (disk.used ?? 0) / disk.total) * (high - 8) : high);
</script>

<section class="s" aria-labelledby="h4">
  <header><h2 id="h4">Storage</h2></header>
  {#if login.sees_node}
    <p><span class="fig">{bytes(disk.used)}</span> of {bytes(disk.total || null)} used{is_cluster ? ' on this node' : ''}</p>
    <div class="plot basin" bind:clientWidth={width}>
      <svg {width} height="112" role="img" aria-label="The disk is {percent(disk.used, disk.total)} full">
        <path d="M12 {high}V{level}H{width - 12}V{high}Z" fill="var(--water-2)" />
        <path d="M12 {level}H{width - 12}" stroke="var(--water)" stroke-width="1.6" />
        <path d="M0 8H12V{high}H{width - 12}V8H{width}" fill="none" stroke="var(--plate)" stroke-width="1.5" />
        <text x={width / 2} y={level > 50 ? level - 8 : level + 18} text-anchor="middle">
          {percent(disk.used, disk.total)} full
        </text>
      </svg>
    </div>
  {/if}
  <table class="t">
    <thead><tr><th>Topic</th><th>Retention</th><th class="n">Size</th></tr></thead>
    <tbody>
      {#each largest as topic (topic.name)}
        <tr><td class="m">{topic.name}</td><td class="muted">{retention(topic)}</td><td class="n">{bytes(topic.bytes)}</td></tr>
      {/each}
    </tbody>
  </table>
</section>
