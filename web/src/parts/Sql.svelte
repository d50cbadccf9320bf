<!-- The SQL definition of an object, fetched when the user expands it. -->
<script lang="ts">
  import { get_json } from '../lib/api.js';
  import Code from './Code.svelte';

  let { of }: { of: string } = $props();

  interface Objects {
    objects: { name: string; sql: string }[];
  }
  let text = $state('');
  let details: HTMLDetailsElement;

  const show = async () => {
    if (!details.open) return;
    const result = await get_json<Objects>('/views');
    text =
      'error' in result
        ? `-- ${result.error}`
        : (result.value.objects.find(({ name }) => name === of)?.sql ?? `-- ${of} does not exist`);
  };
</script>

<details class="sql" bind:this={details} ontoggle={show}>
  <summary aria-label="SQL of {of}">SQL</summary>
  {#if text}<Code {text} label="SQL of {of}" />{/if}
</details>
