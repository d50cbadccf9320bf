<!-- The Chart tab of the SQL page. `kind` is null until the user chooses one. -->
<script lang="ts">
  import type { Cell, Column } from '../../lib/query.js';
  import ResultBody from '../editor/ResultBody.svelte';
  import { kKindSpecs, type Kind } from '../model.js';
  import { guess_kind, kResultKinds } from './guess.js';

  let { columns, rows, kind, choose }: { columns: Column[]; rows: Cell[][]; kind: Kind | null; choose: (kind: Kind) => void } = $props();

  const shown = $derived(kind ?? guess_kind(columns, rows));
</script>

<p class="row">
  <select aria-label="Kind of chart" bind:value={() => shown, choose}>
    {#each kResultKinds as one (one)}<option value={one}>{kKindSpecs[one].label}</option>{/each}
  </select>
  <span class="note">{kKindSpecs[shown].columns}</span>
</p>
<div class="chart"><ResultBody panel={{ kind: shown, title: 'Result', options: {} }} {columns} {rows} /></div>

<style>
  .chart { height: 360px; margin: var(--s3) 0; }
</style>
