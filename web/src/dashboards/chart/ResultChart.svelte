<!-- The Chart tab of the SQL page. `kind` is null until the user chooses one. -->
<script lang="ts">
  import type { Cell, Column } from '../../lib/query.js';
  import ResultBody from '../editor/ResultBody.svelte';
  import { kKindSpecs, type Kind } from '../model.js';
  import { DescribedResult } from './described.svelte.js';
  import { guess_kind, kResultKinds } from './guess.js';

  interface Props {
    sql: string;
    columns: Column[];
    rows: Cell[][];
    kind: Kind | null;
    choose: (kind: Kind) => void;
  }
  let { sql, columns, rows, kind, choose }: Props = $props();

  const table = new DescribedResult(() => (kind ? null : { kind: 'table', sql, columns }));
  const shown = $derived(kind ?? (table.columns && guess_kind(table.columns, rows)));
  const described = new DescribedResult(() => shown && { kind: shown, sql, columns });
  const error = $derived(table.error ?? described.error);
</script>

{#if shown}
  <p class="row">
    <select aria-label="Kind of chart" bind:value={() => shown, choose}>
      {#each kResultKinds as one (one)}<option value={one}>{kKindSpecs[one].label}</option>{/each}
    </select>
    <span class="note">{kKindSpecs[shown].columns}</span>
  </p>
{/if}
<div class="chart">
  {#if shown && described.columns}<ResultBody
      panel={{ kind: shown, title: 'Result', options: {} }}
      columns={described.columns}
      {rows} />
  {:else if error != null}<p class="bad" role="alert">{error}</p>
  {:else}<p class="muted">Loading…</p>{/if}
</div>

<!-- prettier-ignore -->
<style>
  .chart { height: 360px; margin: var(--s3) 0; }
</style>
