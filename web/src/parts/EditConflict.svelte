<!-- After a save that met another change: shows that change, and asks whether the next save replaces it. -->
<script lang="ts">
  import type { Replacement } from '../lib/replacement.svelte.js';
  import Code from './Code.svelte';

  let { replacement }: { replacement: Replacement } = $props();

  const { conflict, kind } = $derived(replacement);
</script>

{#if conflict}
  {#if conflict !== 'deleted' && conflict.sql}
    <details><summary>Show the stored definition</summary><Code text={conflict.sql} label="Stored definition" /></details>
  {/if}
  <label class="check">
    <input type="checkbox" bind:checked={replacement.overwrites} />
    {conflict === 'deleted' ? `Create the ${kind} again` : 'Overwrite the other change'}
  </label>
{/if}
