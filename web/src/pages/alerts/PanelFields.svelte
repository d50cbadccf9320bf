<!-- The condition of an alert on a panel. `change` receives its query, or null while a choice cannot apply. -->
<script lang="ts">
  import { untrack } from 'svelte';
  import Field from '../../parts/Field.svelte';
  import { kPresets, span_title } from '../../dashboards/selection.js';
  import { kComparisons, type Mode, type Query } from './condition.js';
  import { follow_query, with_role, type PanelCondition, type PanelQuery } from './panel_choice.js';

  interface Props {
    mode: Mode;
    condition: PanelCondition; // at first
    change: (query: Query | null) => void;
    wait: (is_waiting: boolean) => void; // for the query of the current choices
  }
  let { mode, condition, change, wait }: Props = $props();

  const kPoints = {
    latest: 'The latest point',
    early: 'The current or the last complete interval',
    complete: 'The last complete interval',
    any: 'Every row',
  };
  const kHints = {
    latest: 'Earlier points do not fire.',
    early: 'Fires at once, and resolves when a whole interval is normal.',
    complete: 'Waits until the interval has ended.',
    any: 'The condition holds while any row matches.',
  };

  const { panel, choice: first } = untrack(() => condition);
  const [[time], values] = [with_role(panel.columns, 'time'), with_role(panel.columns, 'value')];
  const comparable = panel.columns.filter((column) => column !== time || column.name === first.column);
  const ranges = !first.last || kPresets.includes(first.last) ? kPresets : [first.last, ...kPresets];

  const choice = $state({ ...first });
  let result = $state.raw<PanelQuery>({ points: [], variables: [], has_range: false });
  const point = $derived(choice.point ?? result.points[0] ?? 'any');
  const bindings = $derived(panel.bindings?.filter(({ name }) => result.variables.includes(name)) ?? []);
  const range_hint = $derived(choice.last ? 'It always ends now. A series resolves when its last point leaves the range.' : '');

  $effect(() => {
    wait(mode !== 'sql');
    if (mode === 'sql') return;
    const request = { mode, choice: { ...choice }, panel };
    return follow_query(request, (made) => {
      result = { ...result, problem: undefined, ...made };
      change(result.problem ? null : { query: result.query!, key: result.key!, panel: JSON.stringify(request) });
      wait(false);
    });
  });
</script>

{#if mode === 'absence' && time}
  <div class="fields">
    <Field label="Minutes without an event" hint={time.interval && 'Counted from the end of the last interval.'}>
      <input type="number" min="0" step="any" bind:value={choice.minutes} />
    </Field>
  </div>
{:else if mode === 'threshold'}
  <div class="fields">
    <Field label="Column">
      <select bind:value={choice.column}>
        {#if values.length > 1}<option value="">(each value)</option>{/if}
        {#each comparable as { name } (name)}<option value={name}>{name}</option>{/each}
      </select>
    </Field>
    <Field label="Comparison">
      <select bind:value={choice.comparison}>
        {#each Object.entries(kComparisons) as [sign, words] (sign)}<option value={sign}>{words}</option>{/each}
      </select>
    </Field>
    <Field label="Value"><input type="text" spellcheck="false" bind:value={choice.value} /></Field>
  </div>
  {#if time && result.points.length}
    <Field label="Applies to" hint={kHints[point]}>
      <select bind:value={() => point, (next) => (choice.point = next)}>
        {#each result.points as value (value)}<option {value}>{kPoints[value]}</option>{/each}
      </select>
    </Field>
  {/if}
  {#if point !== 'any'}
    <Field
      label="Minutes of NULL values"
      hint="Also fires if rows keep arriving, but none has had a value for this long. Leave it empty to ignore them.">
      <input type="number" min="0" step="any" bind:value={choice.null_minutes} />
    </Field>
  {/if}
  {#if result.has_range}
    <Field label="Time range" hint={range_hint}>
      <select bind:value={() => choice.last ?? 0, (last) => (choice.last = last || null)}>
        <option value={0}>All time</option>
        {#each ranges as last (last)}<option value={last}>{span_title(last)}</option>{/each}
      </select>
    </Field>
  {/if}
  {#if panel.is_stacked}
    <label class="check"><input type="checkbox" bind:checked={choice.is_total} />Compare the total of the stack</label>
  {/if}
{/if}
{#if mode !== 'sql'}
  {#if result.problem}
    <p class="note warn" role="status">{result.problem}</p>
  {:else}
    <p class="note">
      Watches the panel <b>{panel.title}</b>{result.has_series ? `, once for each ${result.key?.join(' and ')}` : ''}.
    </p>
    {#each bindings as { name, value } (name)}<p class="note">Variable <code>{name}</code> is {value ?? 'not set'}.</p>{/each}
  {/if}
{/if}
