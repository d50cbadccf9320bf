<!-- Draws a query result as one kind of panel. It fills its parent, which must have a height. -->
<script lang="ts">
  import BarPanel from './kinds/BarPanel.svelte';
  import FiringsPanel from './kinds/FiringsPanel.svelte';
  import FunnelPanel from './kinds/FunnelPanel.svelte';
  import HeatmapPanel from './kinds/HeatmapPanel.svelte';
  import NumberPanel from './kinds/NumberPanel.svelte';
  import SeriesPanel from './kinds/SeriesPanel.svelte';
  import TablePanel from './kinds/TablePanel.svelte';
  import TextPanel from './kinds/TextPanel.svelte';
  import { kKindSpecs, type PanelBodyProps } from './model.js';
  import { is_time } from './values.js';

  let props: PanelBodyProps = $props();

  const kRenderers = {
    number: NumberPanel,
    line: SeriesPanel,
    area: SeriesPanel,
    bar: BarPanel,
    funnel: FunnelPanel,
    heatmap: HeatmapPanel,
    table: TablePanel,
    text: TextPanel,
    firings: FiringsPanel,
  };
  const Renderer = $derived(props.kind === 'bar' && props.columns.some(is_time) ? SeriesPanel : kRenderers[props.kind]);
</script>

<div class="body">
  {#if props.rows.length || !kKindSpecs[props.kind].needs_query}
    <Renderer {...props} />
  {:else}
    <p class="muted">The query returns no rows.</p>
  {/if}
</div>

<style>
  .body { position: relative; display: flex; flex-direction: column; height: 100%; container-type: inline-size; }
</style>
