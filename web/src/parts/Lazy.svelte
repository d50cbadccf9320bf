<!-- A component that is downloaded when it is first shown: <Lazy load={() => import('./Big.svelte')} props={{ name }} /> -->
<script lang="ts" generics="P extends object">
  import type { Component } from 'svelte';

  let { load, props }: { load: () => Promise<{ default: Component<P> }>; props: NoInfer<P> } = $props();
</script>

{#await load() then { default: Loaded }}
  <Loaded {...props} />
{:catch}
  <p class="stop" role="alert">This part of the console could not be loaded. Check the connection and reload the page.</p>
{/await}
