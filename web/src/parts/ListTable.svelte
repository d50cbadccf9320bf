<!-- A virtualized table of `rows`. A column is [title, width in px or null, whether it is numeric]. -->
<script lang="ts" generics="Item">
  import type { Snippet } from 'svelte';
  import VirtualTable from './VirtualTable.svelte';

  interface Props {
    label: string;
    rows: Item[];
    columns: [string, number | null, boolean?][];
    cells: Snippet<[Item]>;
  }
  let { label, rows, columns, cells }: Props = $props();
  let chosen = $state<number | null>(null);
</script>

<VirtualTable
  {label}
  count={rows.length}
  widths={columns.map(([, width]) => width)}
  {chosen}
  choose={(index) => (chosen = index)}>
  {#snippet head()}{#each columns as [title, , is_numeric] (title)}<th class={{ n: is_numeric }}>{title}</th>{/each}{/snippet}
  {#snippet row(index)}{#if rows[index]}{@render cells(rows[index])}{/if}{/snippet}
</VirtualTable>
