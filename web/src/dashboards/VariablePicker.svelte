<!-- Sets a variable: from a list if it has a query, and as text otherwise. -->
<script lang="ts">
  import type { Variable } from './model.js';
  import type { PanelData } from './panel_data.svelte.js';

  interface Props {
    variable: Variable;
    value: string | null; // null: the default
    choices: PanelData | null;
    choose: (value: string | null) => void;
  }
  let { variable, value, choices, choose }: Props = $props();

  const current = $derived(value ?? variable.default);
  const listed = $derived((choices?.rows ?? []).map(([cell]) => cell).filter((cell) => cell != null));
  const values = $derived([...new Set([...listed, ...[variable.default, current].filter((cell) => cell != null)])]);

  // The prefix distinguishes an empty string from no value.
  const kPrefix = '=';
</script>

<label>
  <span class="muted">{variable.name}</span>
  {#if variable.sql}
    <select
      value={current == null ? '' : kPrefix + current}
      onchange={({ currentTarget: { value } }) => choose(value ? value.slice(kPrefix.length) : null)}>
      {#if variable.default == null}<option value="">All</option>{/if}
      {#each values as choice (choice)}<option value={kPrefix + choice}>{choice}</option>{/each}
    </select>
  {:else}
    <input
      type="text"
      size="12"
      value={value ?? ''}
      placeholder={variable.default ?? 'All'}
      onchange={({ currentTarget }) => choose(currentTarget.value || null)} />
  {/if}
</label>

<!-- prettier-ignore -->
<style>
  label { display: inline-flex; align-items: center; gap: 6px; font-size: var(--t2); }
  select { max-width: 200px; }
</style>
