<script lang="ts">
  import { duration, number_of } from '../lib/format.js';
  import { live } from '../live/live.svelte.js';

  let { keys }: { keys: () => void } = $props();

  $effect(() => live.subscribe(['~about']));
  const node = $derived(live.rows('~about')?.[0]);
  const started = $derived(number_of(node?.started));
</script>

<footer class="foot">
  {#if node}<span>
      Weir {node.version} on {node.kafka}{#if started}, up {duration(live.now - started)}{/if}
    </span>{/if}
  <span class="push"></span>
  <button class="l" onclick={keys}>Keyboard shortcuts</button>
</footer>
