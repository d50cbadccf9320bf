<!-- Marks a panel that the page's warnings affect, and leads to them. -->
<script lang="ts">
  import type { WarningObject } from '../lib/warnings.js';
  import Icon from '../parts/Icon.svelte';

  let { warnings = [] }: { warnings?: WarningObject[] } = $props();

  const label = $derived(`Warning: ${[...new Set(warnings.map(({ title }) => title))].join(', ')}`);
</script>

{#if warnings.length}
  <button
    class="l note warn warning-mark"
    title={label}
    aria-label={label}
    onclick={() => document.getElementById('warnings')?.focus()}>
    <Icon name="warn" tone="warn" />
  </button>
{/if}

<!-- prettier-ignore -->
<style>
  .warning-mark { display: grid; flex: none; place-items: center; align-self: center; width: 24px; height: 24px; }
</style>
