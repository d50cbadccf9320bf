<!-- Selects the time range: a period that ends now, all time, or fixed times. -->
<script lang="ts">
  import Field from '../parts/Field.svelte';
  import { kPresets, span_title, type Range } from './selection.js';
  import { time_text } from './times.js';
  import { from_local, local_text } from './zone.js';

  // `choose(null)` returns to the dashboard's default.
  let { range, zone, choose }: { range: Range; zone: string; choose: (range: Range | null) => void } = $props();

  const kHour = 3_600_000; // ms

  let dialog: HTMLDialogElement;
  let from = $state('');
  let to = $state('');

  const fixed = $derived(range !== 'all' && 'from' in range ? range : null);
  const last = $derived(range !== 'all' && 'last' in range ? range.last : null);
  const spans = $derived(last == null || kPresets.includes(last) ? kPresets : [...kPresets, last].sort((a, b) => a - b));
  const selected = $derived(fixed ? 'fixed' : String(last ?? 'all'));
  // A time that was not edited keeps its moment, which its text does not tell if daylight saving repeats it.
  const moment_of = (text: string, before: number | undefined): number => {
    const typed = Date.parse(text + 'Z');
    return before != null && typed === Date.parse(local(before) + 'Z') ? before - (before % 1000) : from_local(typed, zone);
  };
  const entered = $derived({ from: moment_of(from, fixed?.from), to: moment_of(to, fixed?.to) });

  const local = (at: number): string => local_text(at, zone);
  const label = (at: number): string => time_text(at - (at % 1000), { zone });

  const select = ({ currentTarget }: { currentTarget: HTMLSelectElement }) => {
    const { value } = currentTarget;
    if (value !== 'custom') return choose(value === 'all' ? value : { last: Number(value) });
    currentTarget.value = selected;
    [from, to] = [local(fixed?.from ?? Date.now() - (last ?? kHour)), local(fixed?.to ?? Date.now())];
    dialog.showModal();
  };
</script>

<select aria-label="Time range" value={selected} onchange={select}>
  {#if fixed}<option value="fixed">{label(fixed.from)} to {label(fixed.to)}</option>{/if}
  {#each spans as span (span)}<option value={String(span)}>{span_title(span)}</option>{/each}
  <option value="all">All time</option>
  <option value="custom">Custom range…</option>
</select>
{#if fixed}<button class="b" onclick={() => choose(null)}>Reset range</button>{/if}

<dialog bind:this={dialog} aria-label="Custom range">
  <form method="dialog" onsubmit={() => choose(entered)}>
    <h2>Custom range</h2>
    <Field label="From"><input type="datetime-local" step="1" required bind:value={from} /></Field>
    <Field label="To"><input type="datetime-local" step="1" required bind:value={to} /></Field>
    <p class={['note', { bad: entered.from >= entered.to }]}>
      The start must be before the end. Times are in the time zone {zone}.
    </p>
    <div class="row">
      <button type="button" class="b push" onclick={() => dialog.close()}>Cancel</button>
      <button type="submit" class="b main" disabled={!(entered.from < entered.to)}>Apply</button>
    </div>
  </form>
</dialog>

<!-- prettier-ignore -->
<style>
  select { max-width: 100%; }
  dialog { max-width: min(360px, calc(100vw - 32px)); }
  form { display: grid; gap: var(--s3); }
  input { height: var(--tap); padding: 0 var(--s2); border: 1px solid var(--edge); border-radius: var(--r1);
    background: var(--sheet); }
</style>
