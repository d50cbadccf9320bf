<!-- A heatmap: the first column runs from left to right, and each series is a row of cells. -->
<script lang="ts">
  import { flag_option, number_option, parse_thresholds, type PanelBodyProps } from '../model.js';
  import Plot from '../plot/Plot.svelte';
  import { draw_heatmap } from '../plot/draw_heatmap.js';
  import { on_scale, to_series, value_extent } from '../series.js';
  import { format_of } from '../values.js';
  import Notes from './Notes.svelte';

  let { title, options, columns, rows, range = null, zoom, time_zone, annotations, select }: PanelBodyProps = $props();

  const is_log = $derived(flag_option(options, 'log_scale'));
  const data = $derived(on_scale(to_series(columns, rows, range, false, time_zone), is_log));
  const heatmap = $derived({
    data,
    range,
    is_log,
    format: format_of(options, value_extent(data)),
    thresholds: parse_thresholds(options.thresholds) ?? [],
    min: number_option(options, 'min'),
    max: number_option(options, 'max'),
  });
</script>

{#if data.series.length}<Plot
    label={title}
    draw={(surface) => draw_heatmap(surface, heatmap)}
    {zoom}
    {select}
    {annotations}
    {time_zone} />{/if}
<Notes {data} {zoom} />
