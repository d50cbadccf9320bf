<!-- The throughput and the consumer lag of the last day: of a group, of a topic, or of all that the user may describe. -->
<script lang="ts">
  import { amount, duration, moment, plural } from '../lib/format.js';
  import { poll } from '../lib/resource.svelte.js';
  import Chart from './Chart.svelte';
  import ResourceError from './ResourceError.svelte';

  type Measure = 'produced_rate' | 'consumed_rate' | 'lag' | 'lag_ms';
  type Flags = Partial<Record<Measure, boolean[]>>;
  type Samples = { now: number; times: number[]; warnings: string[]; partial: Flags } & Record<Measure, (number | null)[]>;

  let { topic, group }: { topic?: string; group?: string } = $props();

  const kInterval = 20_000; // ms
  const kHour = 3_600_000;
  const kRanges = [1, 6, 24]; // hours
  const kTimeUnits = [
    [24 * kHour, 'd'],
    [kHour, 'h'],
    [60_000, 'min'],
    [1000, 's'],
  ] as const;

  const id = $props.id();
  const filter = $derived(
    group != null ? `?group=${encodeURIComponent(group)}` : topic != null ? `?topic=${encodeURIComponent(topic)}` : '',
  );
  const resource = poll<Samples>(() => '/api/history' + filter, kInterval);
  const samples = $derived(resource.value);
  let chosen = $state<number | null>(null);
  const recorded = $derived(samples?.times.length ? samples.now - samples.times[0]! : 0);
  const hours = $derived(chosen ?? kRanges.find((range) => range * kHour >= recorded) ?? 24);

  const chart_of = (all: Samples, measure: Measure, title: string) => {
    const is_shown = (_: unknown, i: number) => all.times[i]! >= all.now - hours * kHour;
    const [at, values] = [all.times.filter(is_shown), all[measure].filter(is_shown)];
    const peak = Math.max(...values.map((value) => value ?? -1), -1);
    const is_time = measure === 'lag_ms';
    // The axis has round numbers in this unit.
    const [unit, symbol] = is_time ? (kTimeUnits.find(([ms]) => peak >= 2 * ms) ?? kTimeUnits[3]) : ([1, ''] as const);
    const format = (value: number) => (is_time ? duration(value * unit) : amount(value));
    const partial = all.partial[measure]?.filter(is_shown) ?? [];
    const text_at = (i: number) => (partial.at(i) ? 'at least ' : '') + format(values.at(i)! / unit);
    const last = values.at(-1);
    const latest = last == null ? 'unknown' : text_at(-1);
    const highest = values.indexOf(peak);
    return {
      title: symbol && peak >= 0 ? `${title} (${symbol})` : title,
      series: { at, value: values.map((value) => (value == null ? null : value / unit)) },
      format,
      partial_count: partial.filter(Boolean).length,
      summary:
        peak < 0
          ? null
          : `Last sample ${latest}` + (peak ? `, peak ${text_at(highest)} at ${moment(at[highest]!, all.now)}` : ''),
    };
  };
  const charts = $derived.by(() => {
    if (!samples) return [];
    return [
      group == null
        ? chart_of(samples, 'produced_rate', 'Records produced per second')
        : chart_of(samples, 'consumed_rate', 'Records consumed per second'),
      chart_of(samples, 'lag', group == null ? 'Total consumer lag in records' : 'Lag in records'),
      chart_of(samples, 'lag_ms', group == null ? 'Highest lag in time' : 'Lag in time'),
    ];
  });
</script>

<section class="s wide history" aria-labelledby={id}>
  <header>
    <h2 {id}>History</h2>
    <div class="row" role="group" aria-label="Period of the history">
      {#each kRanges as range (range)}<button class="b" aria-pressed={range === hours} onclick={() => (chosen = range)}>
          {range} h
        </button>{/each}
    </div>
  </header>
  <ResourceError {resource} what="The history" />
  {#if samples}
    {#each samples.warnings as warning, i (i)}<p class="warn">The history is incomplete: {warning}.</p>{/each}
    <div class="measures">
      {#each charts as { title, series, format, summary, partial_count }, i (i)}
        <div>
          <h3>{title}</h3>
          <p class="note">{summary ?? 'No values in this period.'}</p>
          {#if summary}
            <Chart
              {series}
              {format}
              span={hours * kHour}
              until={samples.now}
              group={id}
              label="{title} over the last {hours} h. {summary}" />
          {/if}
          {#if partial_count}<p class="note warn">
              Partial in {plural(partial_count, 'sample')}: the lag of some partitions was unknown.
            </p>{/if}
        </div>
      {/each}
    </div>
    <p class="note">One sample per minute. A gap means that this node was not running, or that the value was unknown.</p>
  {/if}
</section>

<!-- prettier-ignore -->
<style>
  .measures { display: grid; grid-template-columns: repeat(3, minmax(0, 1fr)); gap: var(--s3) var(--s6);
    margin-bottom: var(--s2); }
  .measures :global(.plot) { height: 132px; margin-top: var(--s2); }
  h3 { font-size: var(--t2); font-weight: 600; }
  @media (max-width: 900px) { .measures { grid-template-columns: minmax(0, 1fr); } }
</style>
