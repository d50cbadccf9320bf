<!-- The open page. Its code is loaded on demand, so that the first screen stays small. -->
<script lang="ts">
  import type { Component } from 'svelte';
  import { route } from '../lib/route.svelte.js';

  const files = import.meta.glob<{ default: Component }>(['../pages/*.svelte', '!../pages/Login.svelte']);
  const loading = $derived(Object.entries(files).find(([file]) => file.toLowerCase() === `../pages/${route.page}.svelte`)?.[1]());
</script>

<!-- The key removes the previous page at once, before it sees the ID in the new URL. -->
{#key route.page}
  {#await loading then page}
    {#if page}<page.default />{/if}
  {:catch}
    <div class="head">
      <h1>Error</h1>
      <p class="say">This page could not be loaded.</p>
    </div>
    <p>The node is unreachable, or it has been upgraded. <button class="b" onclick={() => location.reload()}>Reload</button></p>
  {/await}
{/key}
