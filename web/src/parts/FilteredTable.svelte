<!-- A table of any length with a filter. It shows the first rows, and more on request. -->
<script lang="ts" generics="Item">
  import type { Snippet } from 'svelte';
  import { count } from '../lib/format.js';

  interface Props {
    label: string;
    items: Item[];
    text_of: (item: Item) => string; // what the filter searches
    empty: string; // shown if there are no items
    head: Snippet;
    row: Snippet<[Item]>;
    actions?: Snippet;
  }
  let { label, items, text_of, empty, head, row, actions }: Props = $props();

  const kPage = 200; // rows
  let filter = $state('');
  let limit = $state(kPage);
  const found = $derived(items.filter((item) => text_of(item).toLowerCase().includes(filter.trim().toLowerCase())));
</script>

<div class="row">
  {#if items.length}<input type="search" data-filter aria-label="Filter {label}" placeholder="Filter" bind:value={filter} />
  {:else}<p>{empty}</p>{/if}
  <div class="row push">{@render actions?.()}</div>
</div>
{#if found.length}
  <table class="t" aria-label={label}>
    <thead><tr>{@render head()}</tr></thead>
    <tbody>
      {#each found.slice(0, limit) as item, i (i)}<tr>{@render row(item)}</tr>{/each}
    </tbody>
  </table>
  {#if found.length > limit}
    <p class="row note more">
      {count(limit)} of {count(found.length)} are shown.
      <button class="b" onclick={() => (limit += kPage)}>Show more</button>
    </p>
  {/if}
{:else if items.length}<p class="muted more">Nothing matches the filter.</p>{/if}

<!-- prettier-ignore -->
<style>
  table, .more { margin-top: var(--s3); }
  table :global(td) { white-space: normal; overflow-wrap: anywhere; }
  table :global(td button) { white-space: nowrap; }
  table :global(td button + button) { margin-left: var(--s2); }
</style>
