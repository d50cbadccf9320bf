<!-- The responses to a test message. -->
<script lang="ts">
  import { href_of } from '../../lib/route.svelte.js';
  import type { TestResult } from './definition.js';

  let { results }: { results: TestResult[] } = $props();
</script>

<div class="results" role="status">
  {#each results as { recipient, state, detail }, i (i)}
    <p>
      <strong class={{ bad: state !== 'sent' }}>Test message {state === 'sent' ? 'sent to' : 'failed for'} {recipient}.</strong>
      {detail ?? ''}
    </p>
  {/each}
  {#if results.length}<p><a href={href_of('inbox')} target="_blank">Open the Inbox</a></p>{/if}
</div>

<!-- prettier-ignore -->
<style>
  .results { font-size: var(--t2); overflow-wrap: anywhere; }
</style>
