<!-- A heatmap: the first column runs from left to right, and each series is a row of cells. -->
<script lang="ts">
  import { number_option, parse_thresholds, type PanelBodyProps } from '../model.js';
  import Plot from '../plot/Plot.svelte';
  import { draw_heatmap } from '../plot/draw_heatmap.js';
  import { to_series } from '../series.js';
  import { format_of } from '../values.js';
  import Notes from './Notes.svelte';

  let { title, options, columns, rows, range = null, zoom }: PanelBodyProps = $props();

  const data = $derived(to_series(columns, rows, range));
  const heatmap = $derived({
    data,
    range,
    format: format_of(options),
    thresholds: parse_thresholds(options.thresholds) ?? [],
    min: number_option(options, 'min'),
    max: number_option(options, 'max'),
  });
</script>

{#if data.series.length}<Plot label={title} draw={(surface) => draw_heatmap(surface, heatmap)} {zoom} />{/if}
<Notes {data} {zoom} />
