<!-- The rows of a backtest over its period, as a histogram. -->
<script lang="ts">
  import { count, duration } from '../../lib/format.js';
  import { live } from '../../live/live.svelte.js';
  import { moment_in } from './alert_times.js';

  let {
    times,
    from,
    to,
    zone,
    is_truncated,
  }: { times: number[]; from: number; to: number; zone: string; is_truncated: boolean } = $props();

  const kBars = 60;
  const kHeight = 48;
  const span = $derived(Math.max(1000, to - from));
  const bar_of = (time: number) => Math.max(0, Math.min(kBars - 1, Math.floor(((time - from) / span) * kBars)));
  const bars = $derived.by(() => {
    const counts = Array<number>(kBars).fill(0);
    for (const time of times) ++counts[bar_of(time)]!;
    return counts;
  });
  const peak = $derived(Math.max(...bars));
  const description = $derived(
    `up to ${count(peak)} per ${duration(span / kBars)}${is_truncated ? '; the gray part is not listed' : ''}`,
  );
</script>

<figure>
  <svg viewBox="0 0 {kBars} {kHeight}" preserveAspectRatio="none" role="img" aria-label="Timeline: {description}">
    {#if is_truncated}<rect x={bar_of(times.at(-1)!)} width={kBars} height={kHeight} fill="var(--line)" />{/if}
    {#each bars as rows, i (i)}
      {const height = $derived(rows ? Math.max(2, (rows / peak) * kHeight) : 0)}
      <rect x={i + 0.1} y={kHeight - height} width="0.8" {height} fill="var(--water)" />
    {/each}
  </svg>
  <figcaption class="note">
    <span>{moment_in(from, zone, live.now)}</span><span>{description}</span><span>{moment_in(to, zone, live.now)}</span>
  </figcaption>
</figure>

<!-- prettier-ignore -->
<style>
  svg { width: 100%; height: 48px; border-bottom: 1px solid var(--plate); }
  figcaption { display: flex; justify-content: space-between; gap: var(--s3); margin-top: 4px; }
</style>
