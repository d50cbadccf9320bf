<!-- A table. A click on a heading sorts it. While the pointer is over it, the rows keep their order and their values keep
     updating. -->
<script lang="ts">
  import type { Cell } from '../../lib/query.js';
  import { live } from '../../live/live.svelte.js';
  import Gauge from '../../parts/Gauge.svelte';
  import Warning from '../../parts/Warning.svelte';
  import { parse_thresholds, type PanelBodyProps } from '../model.js';
  import { sorted_rows } from '../order.js';
  import { selectable } from '../selectable.js';
  import { extent_of } from '../series.js';
  import {
    column_format,
    exceeded,
    figure_in,
    format_cell,
    is_identifier,
    is_numeric,
    is_time,
    number_in,
    tone_of,
  } from '../values.js';
  import Level from './Level.svelte';
  import Scroller from './Scroller.svelte';

  let { title, options, columns, rows, time_zone, select }: PanelBodyProps = $props();

  let sort = $state.raw<{ column: number; sign: number } | null>(null);
  let held = $state.raw<Map<Cell | undefined, number> | null>(null); // the position of each row, by its first cell

  const bars = $derived(options.bars?.split(',').map((name) => name.trim()) ?? []);
  const thresholds = $derived(parse_thresholds(options.thresholds) ?? []);
  const last_measure = $derived(columns.filter(({ role }) => role === 'value').at(-1));
  const styles = $derived(
    columns.map((column, i) => ({
      format: column_format(
        options,
        column.name,
        is_numeric(column) ? extent_of(rows.map((row) => number_in(row[i]))) : undefined,
      ),
      is_right: (is_numeric(column) && !is_identifier(column)) || (i > 0 && (is_time(column) || column.type === 'interval')),
      bar_end: bars.includes(column.name) ? extent_of(rows.map((row) => number_in(row[i])))[1] : null,
      thresholds: (bars.length ? bars.includes(column.name) : column === last_measure) ? thresholds : [],
    })),
  );
  const unknown = $derived(bars.filter((name) => !columns.some((column) => column.name === name)));

  const sorted = $derived.by(() => {
    const column = sort && columns[sort.column];
    return sort && column ? sorted_rows(rows, column, sort.column, sort.sign) : rows;
  });
  const shown = $derived.by(() => {
    const order = held;
    return order ? [...sorted].sort((a, b) => (order.get(a[0]) ?? order.size) - (order.get(b[0]) ?? order.size)) : sorted;
  });

  const hold = () => {
    const order = new Map(sorted.map((row, i) => [row[0], i]));
    held = order.size === sorted.length ? order : null;
  };
  const sort_by = (column: number) =>
    (sort = sort?.column !== column ? { column, sign: 1 } : sort.sign > 0 ? { column, sign: -1 } : null);
</script>

<Scroller label={title}>
  {#snippet children(count)}
    <table class="t">
      <thead>
        <tr>
          {#each columns as { name }, i (i)}
            {const sign = $derived(sort?.column === i ? sort.sign : 0)}
            <th
              scope="col"
              class={{ n: styles[i]!.is_right }}
              aria-sort={sign ? (sign > 0 ? 'ascending' : 'descending') : undefined}>
              <button onclick={() => sort_by(i)}>{name}{sign ? (sign > 0 ? ' ↑' : ' ↓') : ''}</button>
            </th>
          {/each}
        </tr>
      </thead>
      <tbody onpointerenter={hold} onpointerleave={() => (held = null)}>
        {#each shown.slice(0, count) as row, r (r)}
          <tr>
            {#each styles as { format, is_right, bar_end, thresholds }, i (i)}
              {const threshold = $derived(exceeded(thresholds.length ? figure_in(row[i], columns[i]!) : null, thresholds))}
              <td
                class={[threshold ? tone_of(threshold) : '', { n: is_right, muted: row[i] == null }]}
                title={row[i]}
                {...selectable(select, { row, column: i }, !r && !i)}
                role={undefined}>
                <Level {threshold} {format} brief />
                {format_cell(
                  row[i],
                  columns[i]!,
                  thresholds.length ? format : { ...format, limits: [] },
                  is_time(columns[i]!) ? live.now : 0,
                  time_zone,
                )}
                {#if bar_end != null}<span class="share">
                    <Gauge part={number_in(row[i])} of={bar_end} tone={threshold ? tone_of(threshold) : ''} />
                  </span>{/if}
              </td>
            {/each}
          </tr>
        {/each}
      </tbody>
    </table>
  {/snippet}
</Scroller>
<Warning text={unknown.map((name) => `The option bars names the column ${name}, which the result does not have.`).join('\n')} />

<!-- prettier-ignore -->
<style>
  th { position: sticky; top: 0; z-index: 1; padding-bottom: 0; background: var(--bg); }
  button { min-width: 24px; height: 24px; padding: 0; border: 0; background: none; font-size: inherit; text-align: inherit;
    cursor: pointer; }
  button:focus-visible { outline-offset: -2px; }
  button:hover { color: var(--ink); }
  td { max-width: 320px; }
  td.n { max-width: none; }
  .share { margin-left: var(--s2); }
  @container (max-width: 440px) { .share :global(.g) { width: 48px; } td { max-width: 160px; } }
</style>
