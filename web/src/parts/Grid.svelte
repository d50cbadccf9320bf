<!-- The result rows of a query. The selected row is shown in full below the table. -->
<script lang="ts">
  import { is_number, type Cell, type Column } from '../lib/query.js';
  import VirtualTable from './VirtualTable.svelte';

  interface Props {
    columns: Column[];
    rows: Cell[][];
    count: number; // the current length of `rows`, which is append-only
    href_of?: (row: Cell[], column: number) => string | null; // makes a cell a link
  }
  let { columns, rows, count, href_of }: Props = $props();

  const kMeasured = 200; // rows sampled to compute column widths
  const kWidest = 44; // characters
  const kCharacter = 7.6; // px

  let chosen = $state<number | null>(null);
  const whole = $derived(chosen == null ? null : rows[chosen]);

  // Widths are fixed once the sample is complete, so that the table does not shift during scrolling.
  const measured = $derived(Math.min(count, kMeasured));
  const widths = $derived.by(() => {
    const sample = rows.slice(0, measured);
    return columns.map(({ name }, i) => {
      const longest = sample.reduce((most, row) => Math.max(most, row[i]?.length ?? 4), name.length);
      return Math.round(Math.min(longest, kWidest) * kCharacter + 28);
    });
  });
</script>

<VirtualTable label="Rows" {count} {widths} {chosen} choose={(index) => (chosen = index)}>
  {#snippet head()}
    {#each columns as column, i (i)}<th class={{ n: is_number(column) }} title="{column.name}: {column.type}" scope="col">
        {column.name}
      </th>{/each}
  {/snippet}
  {#snippet row(index)}
    {#each rows[index]! as cell, i (i)}
      {const href = $derived(href_of?.(rows[index]!, i))}
      <td class={{ n: is_number(columns[i]!), muted: cell == null }}>
        {#if href}<a {href}>{cell}</a>{:else}{cell ?? 'null'}{/if}
      </td>
    {/each}
  {/snippet}
</VirtualTable>
{#if whole}
  <section class="s whole" aria-labelledby="row-title">
    <header><h2 id="row-title">Row {chosen! + 1}</h2><button class="b" onclick={() => (chosen = null)}>Close</button></header>
    <dl class="kv m">
      {#each columns as { name }, i (i)}<dt>{name}</dt><dd class={{ muted: whole[i] == null }}>{whole[i] ?? 'null'}</dd>{/each}
    </dl>
  </section>
{/if}
