<!-- The key of a chart. Selecting a series hides the others, and selecting it again shows them all. -->
<script lang="ts">
  import { series_style } from '../plot/drawing.js';

  let { names, filled, only = $bindable() }: { names: string[]; filled: boolean; only: string | null } = $props();
</script>

<ul class="legend" aria-label="Series">
  {#each names as name, i (i)}
    {@const { color, dash } = series_style(i)}
    <li>
      <button title={name} aria-pressed={only === name} onclick={() => (only = only === name ? null : name)}>
        <svg width="20" height="10" aria-hidden="true">
          <path d="M0 5H20" fill="none" stroke="var({color})" stroke-width={filled ? 10 : 2} stroke-dasharray={filled ? undefined : dash.join(' ')} />
        </svg>
        <span>{name}</span>
      </button>
    </li>
  {/each}
</ul>

<style>
  .legend { display: flex; flex: none; flex-wrap: wrap; gap: 0 var(--s2); max-height: 48px; overflow-y: auto; }
  button { display: flex; align-items: center; gap: 6px; max-width: 220px; height: 24px; padding: 0 var(--s1); border: 0; background: none; cursor: pointer; }
  button:focus-visible { outline-offset: -2px; }
  button:hover, button[aria-pressed='true'] { background: var(--water-2); }
  svg { flex: none; }
  span { overflow: hidden; font-size: var(--t1); text-overflow: ellipsis; white-space: nowrap; }
</style>
