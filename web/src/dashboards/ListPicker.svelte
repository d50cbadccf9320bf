<!-- Sets a variable with several values: from a list if it has a query, and as text otherwise. -->
<script lang="ts">
  import { count } from '../lib/format.js';
  import type { Variable } from './model.js';
  import type { PanelData } from './panel_data.svelte.js';
  import { parse_list, print_list, selected_values, selection_text } from './variables.js';

  interface Props {
    variable: Variable;
    value: string | null; // null: the default
    choices: PanelData | null;
    choose: (value: string | null) => void;
  }
  let { variable, value, choices, choose }: Props = $props();

  const kShownMax = 200;
  const kUnfilteredMax = 8;

  let menu = $state<HTMLDetailsElement>();
  let filter = $state('');
  // Each selection loads the choices again. The list stays meanwhile, so that it keeps the focus.
  let listed = $state.raw<string[]>([]);
  $effect(() => {
    if (choices) listed = choices.rows.map(([cell]) => cell).filter((cell) => cell != null);
  });

  const selected = $derived(selected_values(variable, value));
  const values = $derived([...new Set([...listed, ...(selected ?? [])])]);
  const matches = $derived(values.filter((one) => one.toLowerCase().includes(filter.toLowerCase())));
  const summary = $derived(
    !selected ? 'All' : selected.length > 2 ? `${count(selected.length)} values` : print_list(selected) || 'None',
  );

  const select = (next: string[]) => choose(selection_text(variable, next.length ? next : null));
  const toggle = (one: string) =>
    select(selected?.includes(one) ? selected.filter((other) => other !== one) : [...(selected ?? []), one]);
  const close_outside = ({ target }: Event) => menu && (menu.open &&= menu.contains(target as Node));
  const close_on_escape = ({ key }: KeyboardEvent) => {
    if (key !== 'Escape' || !menu?.open) return;
    menu.open = false;
    menu.querySelector('summary')!.focus();
  };
</script>

<svelte:document
  onpointerdown={close_outside}
  onkeyup={(event) => event.key === 'Tab' && close_outside(event)}
  onkeydown={close_on_escape} />

{#if variable.sql}
  <div class="picker">
    <span class="muted" aria-hidden="true">{variable.name}</span>
    <details bind:this={menu}>
      <summary class="b" aria-label="{variable.name}: {summary}" title={selected && print_list(selected)}>
        <span>{summary}</span><svg class="icon" width="10" height="10" aria-hidden="true"><path d="M1 3l4 4 4-4" /></svg>
      </summary>
      <div class="choices" role="group" aria-label={variable.name}>
        {#if filter || values.length > kUnfilteredMax}<input
            type="text"
            aria-label="Filter the values"
            placeholder="Filter"
            bind:value={filter} />{/if}
        <label>
          <input type="checkbox" checked={!selected} onclick={(event) => (selected ? select([]) : event.preventDefault())} /> All
        </label>
        {#each matches.slice(0, kShownMax) as one (one)}
          <label>
            <input type="checkbox" checked={selected?.includes(one) ?? false} onchange={() => toggle(one)} />
            {one.trim() ? one : `"${one}"`}
          </label>
        {/each}
        {#if matches.length > kShownMax}<p class="note">{count(matches.length - kShownMax)} more. Filter to see them.</p>{/if}
      </div>
    </details>
  </div>
{:else}
  <label class="picker">
    <span class="muted">{variable.name}</span>
    <input
      type="text"
      size="16"
      title="Separate the values by commas."
      value={print_list(selected ?? [])}
      placeholder={summary}
      onchange={({ currentTarget }) => select(parse_list(currentTarget.value))} />
  </label>
{/if}

<!-- prettier-ignore -->
<style>
  .picker { display: inline-flex; align-items: center; gap: 6px; font-size: var(--t2); }
  details { position: relative; }
  summary { display: flex; gap: var(--s2); max-width: 200px; list-style: none; }
  summary::-webkit-details-marker { display: none; }
  summary span { overflow: hidden; text-overflow: ellipsis; white-space: nowrap; }
  .choices { position: absolute; right: 0; z-index: 6; width: 220px; max-height: 320px; margin-top: 2px; overflow-y: auto; }
  .choices { border: 1px solid var(--edge); border-radius: var(--r2); background: var(--sheet); }
  .choices > input, .choices p { width: calc(100% - 2 * var(--s2)); margin: var(--s2); }
  .choices label { display: flex; align-items: center; gap: var(--s2); min-height: var(--tap); padding: 0 var(--s3);
    overflow-wrap: anywhere; }
  .choices label:hover { background: var(--hover); }
  @media (max-width: 760px) { details { position: static; } .choices { right: 16px; left: 16px; width: auto; } }
</style>
