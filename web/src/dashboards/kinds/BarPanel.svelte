<!-- Horizontal bars, one group per label, in the order of the rows. -->
<script lang="ts">
  import { flag_option, number_option, parse_thresholds, type PanelBodyProps } from '../model.js';
  import { series_style } from '../plot/drawing.js';
  import { aligned, extent_of, to_series, unpivot } from '../series.js';
  import { styled } from '../styled.js';
  import { exceeded, format_number, format_of, tone_of } from '../values.js';
  import Legend from './Legend.svelte';
  import Level from './Level.svelte';
  import Notes from './Notes.svelte';
  import Scroller from './Scroller.svelte';

  let { title, options, columns, rows }: PanelBodyProps = $props();

  let only = $state<string | null>(null);

  const data = $derived(to_series(...unpivot(columns, rows), null, true));
  const all = $derived(aligned(data.series, data.x).map((one, i) => ({ ...one, color: `var(${series_style(i).color})` })));
  const series = $derived(all.some(({ name }) => name === only) ? all.filter(({ name }) => name === only) : all);
  const format = $derived(format_of(options));
  const thresholds = $derived(parse_thresholds(options.thresholds) ?? []);

  // A bar is one segment, or with `stacked` one per series.
  const bar_of = (members: typeof series, i: number) => {
    let [above, below] = [0, 0];
    const segments = members.flatMap(({ name, color, y }) => {
      const value = y[i];
      if (value == null) return [];
      const from = value < 0 ? (below += value) : (above += value) - value;
      return [{ color, from, to: from + Math.abs(value), text: `${name}: ${format_number(value, format)}` }];
    });
    return { segments, above, below, name: members.length === 1 ? members[0]!.name : 'Total', value: segments.length ? above + below : null };
  };
  const groups = $derived(data.x.map((_, i) => (flag_option(options, 'stacked') ? [bar_of(series, i)] : series.map((one) => bar_of([one], i)))));
  const extent = $derived(extent_of([0, ...thresholds.map(({ value }) => value), ...groups.flat().flatMap(({ above, below }) => [above, below])]));
  const least = $derived(number_option(options, 'min') ?? extent[0]);
  const most = $derived(number_option(options, 'max') ?? extent[1]);
  const share = (value: number): number => (most > least ? Math.min(1, Math.max(0, (value - least) / (most - least))) * 100 : 0);
</script>

<Scroller label={title}>
  {#snippet children(count)}
    <ul class="bars">
      {#each groups.slice(0, count) as bars, i (i)}
        <li>
          <span class="label" title={data.labels[i]}>{data.labels[i]}</span>
          {#each bars as bar, n (n)}
            <span class="track">
              {#each bar.segments as { color, from, to, text }, k (k)}
                <i title={text} use:styled={{ left: `${share(from)}%`, width: `calc(${share(to) - share(from)}% - 1px)`, background: color }}></i>
              {/each}
              {#each thresholds as threshold, k (k)}<b class={tone_of(threshold)} use:styled={{ left: `${share(threshold.value)}%` }}></b>{/each}
              {#if least < 0}<b class="muted" use:styled={{ left: `${share(0)}%` }}></b>{/if}
            </span>
            <span class="value">
              {#if bar.segments.length > 1}<span class="sr">{bar.segments.map(({ text }) => text).join(', ')},</span>{/if}
              {#if all.length > 1}<span class={bars.length > 1 ? 'note' : 'sr'}>{bar.name}</span>{/if}
              <Level threshold={exceeded(bar.value, thresholds)} {format} brief />
              {format_number(bar.value, format, true)}
            </span>
          {/each}
        </li>
      {/each}
    </ul>
  {/snippet}
</Scroller>
{#if all.length > 1}<Legend names={all.map(({ name }) => name)} filled bind:only />{/if}
<Notes {data} />

<style>
  .bars { display: grid; grid-template-columns: fit-content(35%) minmax(0, 1fr) fit-content(40%); column-gap: var(--s3); font-size: var(--t2); }
  li { display: grid; grid-column: 1 / -1; grid-template-columns: subgrid; align-items: center; padding: var(--s1) 0; }
  .label, .value { overflow: hidden; text-overflow: ellipsis; white-space: nowrap; }
  .value { position: relative; text-align: right; }
  .track { position: relative; grid-column: 2; height: 20px; }
  i { position: absolute; top: 3px; min-width: 1px; height: 14px; forced-color-adjust: none; }
  b { position: absolute; inset-block: -4px; border-left: 1px dashed; }
  :global(:is(.stale, [data-state=lost])) i { filter: grayscale(1); }
  b.muted { border-left-style: solid; }
</style>
