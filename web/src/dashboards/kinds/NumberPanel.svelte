<!-- A single figure. With a time column, it is the latest value, shown with its change and a sparkline. With a second numeric
     column, the change is from that value. Several labelled rows or series give one figure each. -->
<script lang="ts">
  import { live } from '../../live/live.svelte.js';
  import { format_number, format_share } from '../figures.js';
  import { parse_thresholds, type PanelBodyProps } from '../model.js';
  import { open_period } from '../open_period.js';
  import { difference } from '../order.js';
  import { interval_at } from '../point_interval.js';
  import { selectable } from '../selectable.js';
  import { extent_of, label_at, to_series, value_extent, type Point, type Series } from '../series.js';
  import { styled } from '../styled.js';
  import { calendar_of, name_text, time_in } from '../times.js';
  import {
    columns_with,
    exceeded,
    figure_in,
    format_cell,
    format_of,
    has_time_axis,
    is_numeric,
    number_in,
    tone_of,
  } from '../values.js';
  import { browser_zone } from '../zone.js';
  import Level from './Level.svelte';
  import Notes from './Notes.svelte';
  import Scroller from './Scroller.svelte';

  let { title, options, sql, columns, rows, range = null, zoom, time_zone = browser_zone, select }: PanelBodyProps = $props();

  interface Figure extends Point {
    name: string;
    text: string;
    before: Point['figure'];
    since: string;
    caveat: string;
    trend: string; // a path in a box of 100 by 100
  }

  const kRangeSlack = 60_000; // ms; a range until 23:59 covers its last day

  const thresholds = $derived(parse_thresholds(options.thresholds) ?? []);
  const values = $derived(columns_with(columns, 'value'));
  const data = $derived(has_time_axis(columns) ? to_series(columns, rows, range, false, time_zone) : null);
  const format = $derived(
    format_of(options, data ? value_extent(data) : extent_of(rows.map((row) => number_in(row[values[0] ?? -1])))),
  );

  const interval_of = (at: number) => interval_at(at, columns[columns_with(columns, 'time', 'axis')[0]!]!, data!.calendar);
  // Why a value may not be comparable with that of a whole interval.
  const caveat_of = (interval: ReturnType<typeof interval_at>): string => {
    if (!interval) return '';
    if (interval.to > live.now) return `Partial ${interval.name}. `;
    return range && interval.to > range.to + kRangeSlack ? `Possibly a partial ${interval.name}. ` : '';
  };
  // A row with its previous value tells its interval by a column, or else by the conditions of the query.
  const period = $derived(sql && !data ? open_period(sql) : null);
  const caveat_of_row = (row: (string | null)[]): string => {
    const i = columns.findIndex(({ interval, type }) => interval != null || type === 'date');
    const at = time_in(row[i], time_zone);
    const interval = at == null ? null : interval_at(at, columns[i]!, calendar_of(columns[i]!, [at], time_zone));
    return (interval && interval.from <= live.now && caveat_of(interval)) || (period ? `Partial ${period}. ` : '');
  };

  const of_series = ({ name, x, y, points }: Series): Figure => {
    const [least, most] = extent_of(y);
    // The query may have cut off an interval that begins before the range.
    const first = y.findIndex((value, i) => value != null && (interval_of(x[i]!)?.from ?? x[i]!) >= (range?.from ?? -Infinity));
    const { figure, origin } = points.at(-1)!;
    const point = (i: number) =>
      `${((x[i]! - x[0]!) / (x.at(-1)! - x[0]!)) * 100} ${most > least ? ((most - y[i]!) / (most - least)) * 90 + 5 : 50}`;
    const trend = x.length > 1 ? y.map((own, i) => (own == null ? '' : (y[i - 1] == null ? 'M' : 'L') + point(i))).join('') : '';
    const before = first >= 0 && first < y.length - 1 ? points[first]!.figure : null;
    return {
      name,
      figure,
      origin,
      text: format_number(figure, format),
      before,
      since: `since ${label_at(data!, x[first] ?? 0)}`,
      caveat: caveat_of(interval_of(x.at(-1)!)),
      trend,
    };
  };
  const of_row = (row: (string | null)[], main: number): Figure => {
    const [other = -1] = columns_with(columns, 'previous');
    const figure = is_numeric(columns[main]!) ? figure_in(row[main], columns[main]!) : null;
    const text = format_cell(row[main], columns[main]!, format, Date.now(), time_zone);
    const labels = columns_with(columns, 'series').map((i) => name_text(row[i], columns[i]!, time_zone));
    const name = [...labels, ...(values.length > 1 ? [columns[main]!.name] : [])].join(' · ');
    const before = other < 0 ? null : figure_in(row[other], columns[other]!);
    const since = `from ${columns[other]?.name}`;
    return { name, figure, origin: { row, column: main }, text, before, since, caveat: caveat_of_row(row), trend: '' };
  };
  const figures = $derived(data ? data.series.map(of_series) : rows.flatMap((row) => values.map((i) => of_row(row, i))));

  // Figures without a change are compared by the reader, such as today's and yesterday's side by side.
  const common_caveat = $derived(
    figures.length > 1 && figures.every(({ before }) => before == null) ? figures.find(({ caveat }) => caveat)?.caveat : '',
  );

  const change_of = (value: Point['figure'], before: Point['figure']): string | null => {
    const change = value == null || before == null ? NaN : difference(value, before);
    if (!Number.isFinite(change)) return null;
    if (!change) return 'No change';
    const share = Number(before) > 0 ? ` (${format_share(Math.abs(change), Number(before))})` : '';
    return `${change > 0 ? 'Up' : 'Down'} ${format_number(Math.abs(change), { ...format, limits: [0] }, true)}${share}`;
  };
</script>

<Scroller label={title}>
  {#snippet children(count)}
    <ul class="figures">
      {#each figures.slice(0, count) as { name, text, figure, origin, before, since, caveat, trend }, i (i)}
        {const threshold = $derived(exceeded(figure, thresholds))}
        {const change = $derived(change_of(figure, before))}
        <li>
          {#if name && (figures.length > 1 || !data)}<h3 title={name}>{name}</h3>{/if}
          <p class="figure">
            <span
              class="fig {threshold ? tone_of(threshold) : ''}"
              {@attach styled({ '--length': text.length || 1 })}
              title={origin?.row[origin.column!]}
              {...selectable(select, origin, !i)}>{text}</span>
            <Level {threshold} {format} />
          </p>
          {#if change}
            {const note = $derived(`${caveat}${change} ${since}`)}
            <p class={['note', { brief: trend }]} title={note}>{note}</p>
          {/if}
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
{#if common_caveat}<p class="note">{common_caveat.replace('Partial', 'Includes a partial')}</p>{/if}
{#if data}<Notes {data} {zoom} />{/if}

<!-- prettier-ignore -->
<style>
  .figures { display: grid; grid-template-columns: repeat(auto-fit, minmax(min(100%, 132px), 1fr)); gap: var(--s2) var(--s4);
    min-height: 100%; }
  li { display: flex; flex-direction: column; min-width: 0; container-type: inline-size; }
  h3 { overflow: hidden; font-weight: 400; text-overflow: ellipsis; white-space: nowrap; }
  .figure { display: flex; flex-wrap: wrap; align-items: center; gap: 0 var(--s2); }
  .fig { font-size: clamp(var(--t1), 145cqi / var(--length), var(--t5)); line-height: 34px; overflow-wrap: anywhere; }
  .brief { overflow: hidden; text-overflow: ellipsis; white-space: nowrap; }
  .trend { position: relative; flex: 1; min-height: 8px; margin-top: var(--s1); }
  svg { position: absolute; width: 100%; height: 100%; }
</style>
