<!-- The key of a chart. Selecting a series hides the others, and selecting it again shows them all. -->
<script lang="ts">
  import Swatch from '../plot/Swatch.svelte';
  import type { Style } from '../plot/colors.js';

  let {
    series,
    filled,
    only = $bindable(),
  }: { series: (Style & { name: string })[]; filled: boolean; only: string | null } = $props();
</script>

<ul class="legend" aria-label="Series">
  {#each series as { name, ...style }, i (i)}
    <li>
      <button title={name} aria-pressed={only === name} onclick={() => (only = only === name ? null : name)}>
        <Swatch of={style} {filled} />
        <span>{name}</span>
      </button>
    </li>
  {/each}
</ul>

<!-- prettier-ignore -->
<style>
  .legend { display: flex; flex: none; flex-wrap: wrap; gap: 0 var(--s2); max-height: clamp(48px, 30%, 120px); overflow-y: auto; }
  button { display: flex; align-items: center; gap: 6px; max-width: 220px; height: 24px; padding: 0 var(--s1); border: 0;
    background: none; cursor: pointer; }
  button:focus-visible { outline-offset: -2px; }
  button:hover, button[aria-pressed='true'] { background: var(--water-2); }
  span { overflow: hidden; font-size: var(--t1); text-overflow: ellipsis; white-space: nowrap; }
</style>
