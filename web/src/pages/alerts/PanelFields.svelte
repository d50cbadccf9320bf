<!-- The condition of an alert on a panel. `change` receives its query, or null while a choice cannot apply. -->
<script lang="ts">
  import { untrack } from 'svelte';
  import Field from '../../parts/Field.svelte';
  import { flag_option } from '../../dashboards/model.js';
  import { kPresets, span_title } from '../../dashboards/selection.js';
  import { kComparisons, type Mode, type Query } from './condition.js';
  import { default_choice, has_range, kPoints, layout_of, panel_absence, panel_threshold, points_of } from './panel_condition.js';
  import type { Point, WatchedPanel } from './panel_condition.js';

  let { mode, panel, change }: { mode: Mode; panel: WatchedPanel; change: (query: Query | null) => void } = $props();

  const kHints = {
    latest: 'Earlier points do not fire.',
    early: 'Fires at once, and resolves when a whole interval is normal.',
    complete: 'Waits until the interval has ended.',
    any: 'The condition holds while any row matches.',
  };

  const choice = $state(untrack(() => default_choice(panel)));
  let picked = $state<Point | null>(null);
  const { columns, values, series, time } = $derived(layout_of(panel));
  const points = $derived(points_of(panel, choice));
  const point = $derived(picked ?? points[0]!);
  const comparable = $derived(columns.filter((column) => column !== time || column.name === choice.column));
  const ranges = $derived(panel.last == null || kPresets.includes(panel.last) ? kPresets : [panel.last, ...kPresets]);
  const range_hint = $derived(
    (panel.is_range_fixed ? 'The dashboard showed fixed times. The range of an alert always ends now. ' : '') +
      (choice.last == null ? '' : 'A series resolves when its last point leaves the range.'),
  );
  const result = $derived((mode === 'absence' ? panel_absence : panel_threshold)(panel, { ...choice, point }));

  $effect(() => {
    if (mode === 'sql') return;
    const query = typeof result === 'string' ? null : result;
    untrack(() => change(query));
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
  {#if time}
    <Field label="Applies to" hint={kHints[point]}>
      <select bind:value={() => point, (next) => (picked = next)}>
        {#each points as value (value)}<option {value}>{kPoints[value]}</option>{/each}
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
  {#if has_range(panel)}
    <Field label="Time range" hint={range_hint}>
      <select bind:value={() => choice.last ?? 0, (last) => (choice.last = last || null)}>
        <option value={0}>All time</option>
        {#each ranges as last (last)}<option value={last}>{span_title(last)}</option>{/each}
      </select>
    </Field>
  {/if}
  {#if flag_option(panel.options, 'stacked')}
    <label class="check"><input type="checkbox" bind:checked={choice.is_total} />Compare the total of the stack</label>
  {/if}
{/if}
{#if mode !== 'sql'}
  {#if typeof result === 'string'}
    <p class="note warn" role="status">{result}</p>
  {:else}
    <p class="note">
      Watches the panel <b>{panel.title}</b>{series.length || !choice.column
        ? `, once for each ${result.key?.join(' and ')}`
        : ''}.
    </p>
    {#each panel.bindings as { name, value } (name)}<p class="note">Variable <code>{name}</code> is {value ?? 'not set'}.</p
      >{/each}
  {/if}
{/if}
