<!-- The threshold that a value exceeds, as a shape and in words. With `brief`, the words are a tooltip. -->
<script lang="ts">
  import Icon from '../../parts/Icon.svelte';
  import type { Format } from '../figures.js';
  import type { Threshold } from '../model.js';
  import { threshold_text, tone_of } from '../values.js';

  let { threshold, format, brief = false }: { threshold: Threshold | null; format: Format; brief?: boolean } = $props();
</script>

{#if threshold}
  {const text = $derived(threshold_text(threshold, format))}
  <span class="level {tone_of(threshold)}" title={text}>
    <Icon name={tone_of(threshold)} /><span class={{ sr: brief }}>{text}</span>
  </span>
{/if}

<!-- prettier-ignore -->
<style>
  .level { position: relative; display: inline-flex; align-items: center; gap: var(--s1); font-size: var(--t1);
    vertical-align: middle; }
</style>
