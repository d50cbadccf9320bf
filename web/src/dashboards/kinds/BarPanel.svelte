<!-- Horizontal bars, one group per label, in the order of the rows. -->
<script lang="ts">
  import { format_number } from '../figures.js';
  import { flag_option, number_option, parse_thresholds, type PanelBodyProps } from '../model.js';
  import { css_color, with_styles } from '../plot/colors.js';
  import { log_scale, share_of } from '../plot/ticks.js';
  import { selectable } from '../selectable.js';
  import { aligned, extent_of, kSumHint, on_scale, to_series, unpivot, value_extent } from '../series.js';
  import { styled } from '../styled.js';
  import { exceeded, format_of, tone_of } from '../values.js';
  import Legend from './Legend.svelte';
  import Level from './Level.svelte';
  import Notes from './Notes.svelte';
  import Scroller from './Scroller.svelte';

  let { title, options, columns, rows, time_zone, select }: PanelBodyProps = $props();

  let only = $state<string | null>(null);

  const is_log = $derived(flag_option(options, 'log_scale'));
  const data = $derived(on_scale(to_series(...unpivot(columns, rows), null, true, time_zone), is_log));
  const all = $derived(with_styles(aligned(data.series, data.x), title, options.colors));
  const series = $derived(all.some(({ name }) => name === only) ? all.filter(({ name }) => name === only) : all);
  const format = $derived(format_of(options, value_extent(data)));
  const thresholds = $derived(parse_thresholds(options.thresholds) ?? []);

  // A bar is one segment, or with `stacked` one per series.
  const bar_of = (members: typeof series, i: number) => {
    let [above, below] = [0, 0];
    const segments = members.flatMap(({ name, color, y, points }) => {
      const value = y[i];
      if (value == null) return [];
      const from = value < 0 ? (below += value) : (above += value) - value;
      const origin = members.length > 1 ? points[i]?.origin : null; // otherwise the whole bar is selected
      return [{ color, origin, from, to: from + Math.abs(value), text: `${name}: ${format_number(points[i]?.figure, format)}` }];
    });
    if (members.length > 1)
      return { segments, above, below, name: 'Total', figure: segments.length ? above + below : null, origin: null };
    return { segments, above, below, name: members[0]!.name, figure: null, origin: null, ...members[0]!.points[i] };
  };
  const groups = $derived(
    data.x.map((_, i) => (flag_option(options, 'stacked') ? [bar_of(series, i)] : series.map((one) => bar_of([one], i)))),
  );
  const scale = $derived.by(() => {
    const ends = [0, ...thresholds.map(({ value }) => value), ...groups.flat().flatMap(({ above, below }) => [above, below])];
    const [least, most] = extent_of(ends.filter((end) => !is_log || end > 0));
    const [min, max] = [number_option(options, 'min'), number_option(options, 'max')];
    return is_log ? log_scale(least, most, 1, min, max) : { min: min ?? least, max: max ?? most };
  });
  const share = (value: number): number =>
    scale.max > scale.min ? Math.min(1, Math.max(0, share_of(value, scale, is_log))) * 100 : 0;
  const first = $derived(
    groups
      .flat()
      .flatMap((bar) => [bar, ...bar.segments])
      .find(({ origin }) => origin)?.origin,
  );
</script>

<Scroller label={title}>
  {#snippet children(count)}
    <ul class="bars">
      {#each groups.slice(0, count) as bars, i (i)}
        <li>
          <span class="label" title={data.labels[i]}>{data.labels[i]}</span>
          {#each bars as bar, n (n)}
            <span
              class="track"
              title={bar.origin && `${data.labels[i]}, ${bar.name}`}
              {...selectable(select, bar.origin, bar.origin === first)}>
              {#each bar.segments as { color, origin, from, to, text }, k (k)}
                <i
                  title={origin || bar.origin ? text : `${text}. ${kSumHint}`}
                  {...selectable(select, origin, origin === first)}
                  {@attach styled({
                    left: `${share(from)}%`,
                    width: `calc(${share(to) - share(from)}% - 1px)`,
                    background: css_color(color),
                  })}></i>
              {/each}
              {#each thresholds as threshold, k (k)}<b
                  class={tone_of(threshold)}
                  {@attach styled({ left: `${share(threshold.value)}%` })}></b
                >{/each}
              {#if scale.min < 0}<b class="muted" {@attach styled({ left: `${share(0)}%` })}></b>{/if}
            </span>
            <span class="value">
              {#if bar.segments.length > 1}<span class="sr">{bar.segments.map(({ text }) => text).join(', ')},</span>{/if}
              {#if all.length > 1}<span class={bars.length > 1 ? 'note' : 'sr'}>{bar.name}</span>{/if}
              <Level threshold={exceeded(bar.figure, thresholds)} {format} brief />
              {format_number(bar.figure, format)}
            </span>
          {/each}
        </li>
      {/each}
    </ul>
  {/snippet}
</Scroller>
{#if all.length > 1}<Legend series={all} filled bind:only />{/if}
{#if is_log}<p class="note">Log scale from {format_number(scale.min, format)}</p>{/if}
<Notes {data} />

<!-- prettier-ignore -->
<style>
  .bars { display: grid; grid-template-columns: fit-content(35%) minmax(0, 1fr) fit-content(40%); column-gap: var(--s3);
    font-size: var(--t2); }
  li { display: grid; grid-column: 1 / -1; grid-template-columns: subgrid; align-items: center; padding: 2px 0; }
  .label, .value { overflow: hidden; text-overflow: ellipsis; white-space: nowrap; }
  .value { position: relative; text-align: right; }
  .track { position: relative; grid-column: 2; height: 24px; }
  i { position: absolute; top: 5px; min-width: 1px; height: 14px; forced-color-adjust: none; }
  b { position: absolute; inset-block: -2px; pointer-events: none; border-left: 1px dashed; }
  :global(:is(.stale, [data-state=lost])) i { filter: grayscale(1); }
  b.muted { border-left-style: solid; }
</style>
