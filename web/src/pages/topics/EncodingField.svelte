<!-- Chooses the schema with which a key or a value is produced. It is empty if the topic has none. -->
<script lang="ts">
  import Field from '../../parts/Field.svelte';
  import type { Encodings, Part } from './encodings.js';

  interface Props {
    part: Part;
    encodings: Encodings;
    index: number; // of the choice; -1 for none
    text: string;
  }
  let { part, encodings, index = $bindable(), text = $bindable() }: Props = $props();

  const example = $derived(encodings.choices[index]?.example);
</script>

{#if encodings.choices.length}
  <Field label="Schema of the {part}">
    <select bind:value={index}>
      {#each encodings.choices as { label }, i (i)}<option value={i}>{label}</option>{/each}
      <option value={-1}>None: store the text as typed</option>
    </select>
  </Field>
  {#if index < 0}<p class="note warn">Consumers that expect the schema cannot read this {part}.</p>{/if}
  {#if example != null}<p class="note">
      <button type="button" class="l" onclick={() => (text = example ?? '')}>Insert a recent {part}</button>
    </p>{/if}
{/if}
{#if encodings.error}<p class="note warn">The {part} may need a schema that could not be loaded ({encodings.error}).</p>{/if}
