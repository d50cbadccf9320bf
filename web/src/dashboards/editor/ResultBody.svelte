<!-- A result drawn as a panel, with its warnings. It fills its parent, which must have a height. -->
<script lang="ts">
  import type { Cell, Column } from '../../lib/query.js';
  import Warning from '../../parts/Warning.svelte';
  import type { Panel } from '../model.js';
  import PanelBody from '../PanelBody.svelte';
  import { display_zone } from '../zone.js';

  interface Props {
    panel: Pick<Panel, 'kind' | 'title' | 'options'> & Pick<Partial<Panel>, 'sql'>;
    columns?: Column[];
    rows?: Cell[][];
    time_zone?: string; // the dashboard's option
    warning?: string | null;
  }
  let { panel, columns = [], rows = [], time_zone, warning = null }: Props = $props();
</script>

<div class="result">
  <div class="drawing">
    <PanelBody
      kind={panel.kind}
      title={panel.title || 'Preview'}
      options={panel.options}
      sql={panel.sql}
      {columns}
      {rows}
      time_zone={display_zone(time_zone)} />
  </div>
  <Warning text={warning} />
</div>

<!-- prettier-ignore -->
<style>
  .result { display: flex; flex-direction: column; gap: var(--s1); height: 100%; overflow-wrap: anywhere; }
  .drawing { flex: 1; min-height: 0; }
</style>
