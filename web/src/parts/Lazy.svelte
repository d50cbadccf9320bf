<!-- A component that is downloaded when it is first shown: <Lazy load={() => import('./Big.svelte')} props={{ name }} /> -->
<script lang="ts" generics="P extends object">
  import type { Component } from 'svelte';
  import LoadFailed from './LoadFailed.svelte';

  let { load, props }: { load: () => Promise<{ default: Component<P> }>; props: NoInfer<P> } = $props();
</script>

{#await load() then { default: Loaded }}
  <Loaded {...props} />
{:catch}
  <LoadFailed />
{/await}
