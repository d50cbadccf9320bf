<!-- The SQL definition of an object, fetched when the user expands it. -->
<script lang="ts">
  import { ask } from '../lib/ask.js';
  import Code from './Code.svelte';

  let { of }: { of: string } = $props();

  interface Objects {
    objects: { name: string; sql: string }[];
  }
  let text = $state('');
  let details: HTMLDetailsElement;

  const show = async () => {
    if (!details.open) return;
    const answer = await ask<Objects>('/views');
    text = 'error' in answer ? `-- ${answer.error}` : (answer.value.objects.find(({ name }) => name === of)?.sql ?? `-- ${of} does not exist`);
  };
</script>

<details class="sql" bind:this={details} ontoggle={show}>
  <summary aria-label="SQL of {of}">SQL</summary>
  {#if text}<Code {text} label="SQL of {of}" />{/if}
</details>
