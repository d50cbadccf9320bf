<!-- Says why a resource could not be loaded, and how old the data on the page is. -->
<script lang="ts">
  import { duration } from '../lib/format.js';
  import type { Resource } from '../lib/resource.svelte.js';
  import { live } from '../live/live.svelte.js';

  // `what` starts the sentence: "The groups".
  let { resource, what }: { resource: Resource<unknown>; what: string } = $props();

  const age = $derived(resource.value != null && resource.received != null ? Math.max(0, live.now - resource.received) : null);
</script>

{#if resource.error}
  <div class="stop">
    <p role="alert"><strong class="bad">{what} could not be {age == null ? 'loaded' : 'refreshed'}.</strong> {resource.error}</p>
    {#if age != null}<p>The data below is {duration(age)} old.</p>{/if}
  </div>
{/if}
