<!-- Places panels in order on a grid of twelve columns. On a narrow screen, only the smallest panels stay side by side. -->
<script lang="ts" generics="P extends Pick<Panel, 'kind' | 'options'>">
  import type { Snippet } from 'svelte';
  import { kRowHeight, size_of, type Panel } from './model.js';
  import { styled } from './styled.js';

  let { panels, cell }: { panels: P[]; cell: Snippet<[panel: P, index: number]> } = $props();

  const kSmall = 3; // columns
</script>

<div class="panels" {@attach styled({ '--row-height': `${kRowHeight}px` })}>
  {#each panels as panel, i (i)}
    {const { width, height } = $derived(size_of(panel))}
    <div
      class={['cell', { small: width <= kSmall && panel.kind === 'number' }]}
      {@attach styled({ '--width': width, '--height': height })}>
      {@render cell(panel, i)}
    </div>
  {/each}
</div>

<!-- prettier-ignore -->
<style>
  .panels { display: grid; grid-template-columns: repeat(12, minmax(0, 1fr)); grid-auto-rows: var(--row-height);
    column-gap: var(--s6); }
  .cell { position: relative; grid-column: span var(--width); grid-row: span var(--height); min-width: 0;
    padding-bottom: var(--s4); }
  @media (max-width: 860px) {
    .panels { grid-template-columns: repeat(2, minmax(0, 1fr)); column-gap: var(--s4); }
    .cell { grid-column: span 2; }
    .small { grid-column: span 1; }
  }
</style>
