<!-- A text panel with the option `headline`, shown as the sentence at the top of the page. -->
<script lang="ts">
  import { own_warnings } from '../lib/warnings.js';
  import Warning from '../parts/Warning.svelte';
  import PanelMenu from './PanelMenu.svelte';
  import WarningMark from './WarningMark.svelte';
  import TextPanel from './kinds/TextPanel.svelte';
  import type { Panel, PanelBodyProps } from './model.js';
  import type { PanelData } from './panel_data.svelte.js';

  let {
    panel,
    result,
    time_zone,
    select,
  }: { panel: Panel; result: PanelData | null; time_zone: string; select: PanelBodyProps['select'] } = $props();

  let element = $state<HTMLElement>();
</script>

<div class="headline">
  <div bind:this={element}>
    <TextPanel
      kind="text"
      title={panel.title}
      options={panel.options}
      columns={result?.columns ?? []}
      rows={result?.rows ?? []}
      {time_zone}
      {select}
      headline />
    {#if result?.error}<p class="bad" role="alert"><strong>The query failed.</strong> {result.error.split('\n')[0]}</p>{/if}
    <WarningMark warnings={result?.warning_objects} />
    <Warning text={own_warnings(result)} />
  </div>
  <PanelMenu {panel} {result} {time_zone} {element} />
</div>

<!-- prettier-ignore -->
<style>
  .headline { display: flex; grid-column: 1; align-items: flex-end; justify-content: space-between; gap: var(--s2); }
  @media (max-width: 760px) { .headline { grid-column: 1 / -1; } }
</style>
