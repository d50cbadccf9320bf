<!-- Line and area panels, and bar panels over time. With the option `separate`, each series has its own chart and scale. -->
<script lang="ts">
  import { flag_option, number_option, parse_thresholds, type PanelBodyProps } from '../model.js';
  import Plot from '../plot/Plot.svelte';
  import { draw_series, type SeriesChart } from '../plot/draw_series.js';
  import { aligned, known_values, to_series } from '../series.js';
  import { exceeded, format_number, format_of } from '../values.js';
  import Legend from './Legend.svelte';
  import Level from './Level.svelte';
  import Notes from './Notes.svelte';

  let { kind, title, options, columns, rows, range = null, zoom }: PanelBodyProps = $props();

  const kMaxSeparate = 24;
  const kSeparateGutter = 58; // px

  let only = $state<string | null>(null);
  let cursor = $state<number | null>(null);

  const data = $derived(to_series(columns, rows, range));
  const separate = $derived(flag_option(options, 'separate'));
  const stacked = $derived(flag_option(options, 'stacked') && !separate);
  const all = $derived((stacked ? aligned(data.series, data.x) : data.series).map((one, style) => ({ ...one, style })));
  const chart: SeriesChart = $derived({
    data,
    series: all.some(({ name }) => name === only) ? all.filter(({ name }) => name === only) : all,
    mark: kind as SeriesChart['mark'],
    stacked,
    range,
    format: format_of(options),
    thresholds: parse_thresholds(options.thresholds) ?? [],
    min: number_option(options, 'min'),
    max: number_option(options, 'max'),
    axis: true,
    gutter: null,
  });
  const lanes = $derived(all.slice(0, kMaxSeparate));

  const mean = (values: number[]): number => {
    const exact = values.reduce((sum, value) => sum + value, 0) / values.length;
    return Math.abs(exact) >= 10 && values.every(Number.isInteger) ? Math.round(exact) : exact;
  };
</script>

{#if separate}
  <div class="lanes">
    {#each lanes as one, i (one.name)}
      {@const values = known_values(one)}
      {@const axis = i === lanes.length - 1}
      <div class="lane" class:axis>
        <div class="summary">
          <h3 title={one.name}>{one.name}</h3>
          <p class="fig">{format_number(values.at(-1), chart.format, true)}</p>
          {#if values.length > 1}<p class="note">{format_number(mean(values), chart.format, true)} on average</p>{/if}
          <Level threshold={exceeded(values.at(-1), chart.thresholds)} format={chart.format} />
        </div>
        <Plot
          label="{title}: {one.name}"
          draw={(surface) => draw_series(surface, { ...chart, series: [{ ...one, style: 0 }], axis, gutter: kSeparateGutter })}
          {zoom}
          bind:cursor
        />
      </div>
    {/each}
  </div>
  {#if all.length > lanes.length}<p class="note warn">Only {lanes.length} of {all.length} series are drawn with separate axes.</p>{/if}
{:else if all.length}
  <Plot label={title} draw={(surface) => draw_series(surface, chart)} {zoom} />
  {#if all.length > 1}<Legend names={all.map(({ name }) => name)} filled={kind === 'bar'} bind:only />{/if}
{/if}
<Notes {data} {zoom} />

<style>
  .lanes { display: flex; flex: 1; flex-direction: column; gap: var(--s2); min-height: 0; overflow-y: auto; }
  .lanes:empty { display: none; }
  .lanes :global(:focus-visible) { outline-offset: -2px; }
  .lane { display: flex; flex: 1 0 64px; gap: var(--s3); }
  .lane.axis { flex-basis: 84px; }
  .summary { width: 148px; }
  h3 { overflow: hidden; font-weight: 400; text-overflow: ellipsis; white-space: nowrap; }
  @container (max-width: 520px) {
    .lane { flex-direction: column; gap: 0; }
    .summary { display: flex; align-items: baseline; gap: var(--s2); width: auto; }
    .summary .note { display: none; }
  }
</style>
