<!-- A single figure. With a time column, it is the latest value, shown with its change and a sparkline. With a second numeric column,
     the change is from that value. Several labelled rows or series give one figure each. -->
<script lang="ts">
  import { percent } from '../../lib/format.js';
  import { parse_thresholds, type PanelBodyProps } from '../model.js';
  import { point_time } from '../plot/ticks.js';
  import { extent_of, to_series, type Series } from '../series.js';
  import { exceeded, format_cell, format_number, format_of, is_identifier, is_numeric, is_time, number_in, tone_of } from '../values.js';
  import Level from './Level.svelte';
  import Notes from './Notes.svelte';
  import Scroller from './Scroller.svelte';

  let { title, options, columns, rows, range = null, zoom }: PanelBodyProps = $props();

  interface Figure {
    name: string;
    text: string;
    value: number | null;
    before: number | null;
    since: string;
    trend: string; // a path in a box of 100 by 100
  }

  const format = $derived(format_of(options));
  const thresholds = $derived(parse_thresholds(options.thresholds) ?? []);
  const numbers = $derived(columns.flatMap((column, i) => (is_numeric(column) && !is_identifier(column) ? [i] : [])));
  const data = $derived(numbers.length && columns.some(is_time) ? to_series(columns, rows, range) : null);

  const of_series = ({ name, x, y }: Series): Figure => {
    const [least, most] = extent_of(y);
    const first = y.findIndex((value) => value != null);
    const value = y.at(-1) ?? null;
    const point = (i: number) => `${((x[i]! - x[0]!) / (x.at(-1)! - x[0]!)) * 100} ${most > least ? ((most - y[i]!) / (most - least)) * 90 + 5 : 50}`;
    const trend = x.length > 1 ? y.map((own, i) => (own == null ? '' : (y[i - 1] == null ? 'M' : 'L') + point(i))).join('') : '';
    const before = first >= 0 && first < y.length - 1 ? y[first]! : null;
    return { name, value, text: format_number(value, format, true), before, since: `since ${point_time(x[first] ?? 0)}`, trend };
  };
  const of_row = (row: (string | null)[]): Figure => {
    const [main = columns.length - 1, other = -1] = numbers;
    const value = numbers.length ? number_in(row[main]) : null;
    const text = value == null ? format_cell(row[main], columns[main]!, format, Date.now()) : format_number(value, format, true);
    const name = row.filter((_, i) => i !== main && !numbers.includes(i)).map((cell) => cell ?? 'null').join(' · ');
    return { name, value, text, before: number_in(row[other]), since: `from ${columns[other]?.name}`, trend: '' };
  };
  const figures = $derived(data ? data.series.map(of_series) : rows.map(of_row));

  const change_of = (value: number, before: number): string => {
    if (value === before) return 'No change';
    const size = Math.abs(value - before);
    return `${value > before ? 'Up' : 'Down'} ${format_number(size, format, true)}${before > 0 ? ` (${percent(size, before)})` : ''}`;
  };
</script>

<Scroller label={title}>
  {#snippet children(count)}
    <ul class="figures">
      {#each figures.slice(0, count) as { name, text, value, before, since, trend }, i (i)}
        {@const threshold = exceeded(value, thresholds)}
        <li>
          {#if name && (figures.length > 1 || !data)}<h3 title={name}>{name}</h3>{/if}
          <p class="figure">
            <span class="fig {threshold ? tone_of(threshold) : ''}" title={value == null ? undefined : format_number(value, format)}>{text}</span>
            <Level {threshold} {format} />
          </p>
          {#if value != null && before != null}<p class="note">{change_of(value, before)} {since}</p>{/if}
          {#if trend}
            <div class="trend">
              <svg viewBox="0 0 100 100" preserveAspectRatio="none" aria-hidden="true">
                <path d={trend} fill="none" stroke="var(--water)" stroke-width="1.5" vector-effect="non-scaling-stroke" />
              </svg>
            </div>
          {/if}
        </li>
      {/each}
    </ul>
  {/snippet}
</Scroller>
{#if data}<Notes {data} {zoom} />{/if}

<style>
  .figures { display: grid; grid-template-columns: repeat(auto-fit, minmax(min(100%, 132px), 1fr)); gap: var(--s2) var(--s4); min-height: 100%; }
  li { display: flex; flex-direction: column; min-width: 0; }
  h3 { overflow: hidden; font-weight: 400; text-overflow: ellipsis; white-space: nowrap; }
  .figure { display: flex; flex-wrap: wrap; align-items: center; gap: 0 var(--s2); }
  .fig { font-size: var(--t5); line-height: 34px; overflow-wrap: anywhere; }
  .trend { position: relative; flex: 1; min-height: 20px; margin-top: var(--s1); }
  svg { position: absolute; width: 100%; height: 100%; }
</style>
