<!-- Line and area panels, and bar panels over time. With the option `separate`, each series has its own chart and scale. -->
<script lang="ts">
  import { format_number } from '../figures.js';
  import { flag_option, number_option, parse_thresholds, type PanelBodyProps } from '../model.js';
  import Plot from '../plot/Plot.svelte';
  import { with_styles } from '../plot/colors.js';
  import { draw_series, type SeriesChart } from '../plot/draw_series.js';
  import { aligned, extent_of, known_values, on_scale, to_series, value_extent } from '../series.js';
  import { exceeded, format_of } from '../values.js';
  import Legend from './Legend.svelte';
  import Level from './Level.svelte';
  import Notes from './Notes.svelte';

  let { kind, title, options, columns, rows, range = null, zoom, time_zone, annotations, select }: PanelBodyProps = $props();

  const kMaxSeparate = 24;
  const kSeparateGutter = 58; // px

  let only = $state<string | null>(null);
  let cursor = $state<number | null>(null);

  const is_log = $derived(flag_option(options, 'log_scale'));
  const read = $derived(to_series(columns, rows, range, false, time_zone));
  const data = $derived(on_scale(read, is_log));
  const separate = $derived(flag_option(options, 'separate'));
  const stacked = $derived(flag_option(options, 'stacked') && !separate);
  const all = $derived(
    with_styles(stacked ? aligned(data.series, data.x) : data.series, separate ? null : title, options.colors),
  );
  const chart: SeriesChart = $derived({
    data,
    series: all.some(({ name }) => name === only) ? all.filter(({ name }) => name === only) : all,
    mark: kind as SeriesChart['mark'],
    stacked,
    is_log,
    range,
    format: format_of(options, value_extent(data)),
    thresholds: parse_thresholds(options.thresholds) ?? [],
    min: number_option(options, 'min'),
    max: number_option(options, 'max'),
    axis: true,
    gutter: null,
  });
  const lanes = $derived(all.slice(0, kMaxSeparate));

  const mean = (values: number[]): number => {
    const exact = values.reduce((sum, value) => sum + value, 0) / values.length;
    return Math.abs(exact) >= 100 && values.every(Number.isInteger) ? Math.round(exact) : exact;
  };
</script>

{#if separate}
  <div class="lanes">
    {#each lanes as one, i (one.name)}
      {const values = $derived(known_values(read.series[i] ?? one))}
      {const latest = $derived(one.points.filter((point) => point?.figure != null).at(-1)?.figure)}
      {const format = $derived(format_of(options, extent_of(values)))}
      {const axis = $derived(i === lanes.length - 1)}
      <div class={['lane', { axis }]}>
        <div class="summary">
          <h3 title={one.name}>{one.name}</h3>
          <p class="fig">{format_number(latest, format, true)}</p>
          {#if values.length > 1}<p class="note">{format_number(mean(values), format, true)} on average</p>{/if}
          <Level threshold={exceeded(latest, chart.thresholds)} {format} />
        </div>
        <Plot
          label="{title}: {one.name}"
          draw={(surface) => draw_series(surface, { ...chart, format, series: [one], axis, gutter: kSeparateGutter })}
          {zoom}
          {select}
          {annotations}
          {time_zone}
          has_markers={i === 0}
          bind:cursor />
      </div>
    {/each}
  </div>
  {#if all.length > lanes.length}<p class="note warn">Only {lanes.length} of {all.length} series are drawn with separate axes.</p
    >{/if}
{:else if all.length}
  <Plot label={title} draw={(surface) => draw_series(surface, chart)} {zoom} {select} {annotations} {time_zone} />
  {#if all.length > 1}<Legend series={all} filled={kind === 'bar' || stacked} bind:only />{/if}
{/if}
<Notes {data} {zoom} />

<!-- prettier-ignore -->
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
