<!-- A query in the SQL editor, with completion. `error_range` is underlined. -->
<script lang="ts">
  import { onMount } from 'svelte';
  import { live } from '../../live/live.svelte.js';
  import { kObjects } from '../../live/objects.svelte.js';
  import type { Editor } from '../../pages/sql/editor.js';
  import { columns_of, kTopicNames, relations } from '../../pages/sql/relations.js';
  import LoadFailed from '../../parts/LoadFailed.svelte';

  let {
    value = $bindable(),
    error_range,
    submit,
  }: { value: string; error_range: [number, number] | null; submit: () => void } = $props();

  $effect(() => live.subscribe([kObjects, kTopicNames]));

  let host: HTMLElement;
  let editor = $state.raw<Editor>();
  let has_failed = $state(false);
  onMount(() => {
    let is_mounted = true;
    void import('../../pages/sql/editor.js')
      .then(({ edit }) => {
        if (is_mounted)
          editor = edit(host, value, { relations, columns: columns_of }, { changed: (text) => (value = text), run: submit });
      })
      .catch(() => (has_failed = true));
    return () => {
      is_mounted = false;
      editor?.destroy();
    };
  });
  $effect(() => {
    if (editor && editor.text !== value) editor.text = value;
  });
  $effect(() => editor?.mark(error_range));
</script>

<div class="ed" bind:this={host}></div>
{#if has_failed}<LoadFailed />{/if}
