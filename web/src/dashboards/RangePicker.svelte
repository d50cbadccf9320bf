<!-- Selects the time range: a period that ends now, all time, or fixed times. -->
<script lang="ts">
  import Field from '../parts/Field.svelte';
  import { point_time } from './plot/ticks.js';
  import { kPresets, span_title, type Range } from './selection.js';

  // `choose(null)` returns to the dashboard's default.
  let { range, choose }: { range: Range; choose: (range: Range | null) => void } = $props();

  const kHour = 3_600_000; // ms

  let dialog: HTMLDialogElement;
  let from = $state('');
  let to = $state('');

  const fixed = $derived(range !== 'all' && 'from' in range ? range : null);
  const last = $derived(range !== 'all' && 'last' in range ? range.last : null);
  const spans = $derived(last == null || kPresets.includes(last) ? kPresets : [...kPresets, last].sort((a, b) => a - b));
  const selected = $derived(fixed ? 'fixed' : String(last ?? 'all'));
  const entered = $derived({ from: Date.parse(from), to: Date.parse(to) });

  const local = (at: number): string => new Date(at - new Date(at).getTimezoneOffset() * 60_000).toISOString().slice(0, 19);

  const select = ({ currentTarget }: { currentTarget: HTMLSelectElement }) => {
    const { value } = currentTarget;
    if (value !== 'custom') return choose(value === 'all' ? value : { last: Number(value) });
    currentTarget.value = selected;
    [from, to] = [local(fixed?.from ?? Date.now() - (last ?? kHour)), local(fixed?.to ?? Date.now())];
    dialog.showModal();
  };
</script>

<select aria-label="Time range" value={selected} onchange={select}>
  {#if fixed}<option value="fixed">{point_time(fixed.from - (fixed.from % 1000))} to {point_time(fixed.to - (fixed.to % 1000))}</option>{/if}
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
    <p class="note" class:bad={entered.from >= entered.to}>The start must be before the end. Times are in your browser's time zone.</p>
    <div class="row">
      <button type="button" class="b push" onclick={() => dialog.close()}>Cancel</button>
      <button type="submit" class="b main" disabled={!(entered.from < entered.to)}>Apply</button>
    </div>
  </form>
</dialog>

<style>
  select { max-width: 100%; }
  dialog { max-width: min(360px, calc(100vw - 32px)); }
  form { display: grid; gap: var(--s3); }
  input { height: var(--tap); padding: 0 var(--s2); border: 1px solid var(--edge); border-radius: var(--r1); background: var(--sheet); }
</style>
