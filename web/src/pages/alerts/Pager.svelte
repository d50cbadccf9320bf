<!-- Moves between the pages of a list of firings. -->
<script lang="ts">
  import type { FiringList } from './firing_list.svelte.js';

  let { list }: { list: FiringList } = $props();
</script>

{#if list.has_newer || list.has_older}
  <p class="row pager">
    <button class="b" disabled={!list.has_newer} onclick={() => list.show_newer()}>Newer</button>
    <button class="b" disabled={!list.has_older} onclick={() => list.show_older()}>Older</button>
  </p>
{/if}

<!-- prettier-ignore -->
<style>
  .pager { margin-top: var(--s3); }
</style>
