<!-- A labeled form control: <Field label="Name" hint="..."><input type="text" bind:value /></Field> -->
<script lang="ts">
  import type { Snippet } from 'svelte';

  let { label, hint = '', children }: { label: string; hint?: string; children: Snippet } = $props();
</script>

<label class="field">
  <span>{label}</span>
  {@render children()}
  {#if hint}<span class="note">{hint}</span>{/if}
</label>

<!-- prettier-ignore -->
<style>
  .field { display: grid; gap: 4px; align-content: start; min-width: 0; font-size: var(--t2); }
  .field > :global(:is(input, select, textarea)) { width: 100%; }
</style>
