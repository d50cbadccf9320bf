<!-- An area chart of one time series, with a zero baseline. Charts in the same `group` share a cursor, which the arrow keys move
     point by point. -->
<script module lang="ts">
  import { SvelteMap } from 'svelte/reactivity';
  import type { Series } from '../lib/series.js';

  const kSteps = [60, 300, 600, 900, 1800, 3600, 7200, 14_400, 28_800, 86_400].map((seconds) => seconds * 1000);
  const kLabel = 76; // px per time label
  const kGutter = 50; // px for the value labels on the right
  const kHeads = [1, 1.5, 2, 3, 4, 5, 6, 8, 10]; // mantissas allowed for the axis maximum

  const cursors = new SvelteMap<string, number>(); // the cursor's time, by group

  const round_above = (value: number): number => {
    if (!(value > 0)) return 1;
    const power = 10 ** Math.floor(Math.log10(value));
    return power * kHeads.find((head) => head * power >= value * 1.04 || head === 10)!;
  };
  const times_between = (from: number, until: number, room: number): number[] => {
    const step = kSteps.find((ms) => (ms / (until - from)) * room > kLabel) ?? kSteps.at(-1)!;
    const zone = new Date(until).getTimezoneOffset() * 60_000;
    const times = [];
    for (let at = Math.ceil((from - zone) / step) * step + zone; at <= until; at += step) times.push(at);
    return times;
  };
</script>

<script lang="ts">
  import uPlot from 'uplot';
  import 'uplot/dist/uPlot.min.css';
  import { amount, minute } from '../lib/format.js';
  import { announcer } from '../lib/announcer.svelte.js';
  import { theme } from '../lib/theme.svelte.js';

  interface Props {
    series: Series;
    label: string; // the description for screen readers
    span: number; // ms
    until: number;
    group?: string;
    axis?: boolean; // whether to show the time axis
    format?: (value: number) => string;
  }
  let { series, label, span, until, group = label, axis = true, format = amount }: Props = $props();

  let box: HTMLElement;
  let hair: HTMLElement;
  let tip: HTMLElement;
  let chart: uPlot | undefined;

  const nearest = (at: number): number => {
    let best = series.at.length - 1;
    while (best > 0 && Math.abs(series.at[best - 1]! - at) <= Math.abs(series.at[best]! - at)) --best;
    return best;
  };
  const text = (i: number) => {
    const value = series.value[i];
    return `${minute(series.at[i]!)}  ${value == null ? 'no data' : format(value)}`;
  };

  const draw_ground = ({ ctx, bbox }: uPlot) => {
    ctx.fillStyle = theme.color('--edge');
    ctx.fillRect(bbox.left, bbox.top + bbox.height - devicePixelRatio, bbox.width, devicePixelRatio);
  };
  // Marks the current value, and those between two gaps, which have no line.
  const draw_dots = (plot: uPlot) => {
    const { ctx } = plot;
    ctx.fillStyle = theme.color('--water');
    for (const [i, value] of series.value.entries()) {
      const is_current = i === series.at.length - 1 && until - series.at[i]! <= 60_000;
      if (value == null || !(is_current || (series.value[i - 1] == null && series.value[i + 1] == null))) continue;
      ctx.beginPath();
      ctx.arc(
        plot.valToPos(series.at[i]!, 'x', true),
        plot.valToPos(value, 'y', true),
        (is_current ? 2.6 : 1.5) * devicePixelRatio,
        0,
        7,
      );
      ctx.fill();
    }
  };

  const make = (): uPlot => {
    const font = `12px ${getComputedStyle(document.body).fontFamily}`;
    const line = (name: string) => () => theme.color(name);
    return new uPlot(
      {
        width: box.clientWidth,
        height: box.clientHeight,
        padding: [6, 0, axis ? 0 : 1, 0],
        legend: { show: false },
        cursor: { show: false },
        scales: {
          x: { time: false, range: () => [until - span, until] },
          y: { range: (_plot, _least, most) => [0, round_above(most)] },
        },
        series: [
          {},
          { stroke: line('--water'), fill: () => theme.color('--water-2', 0.55), width: 1.5, points: { show: false } },
        ],
        axes: [
          {
            size: axis ? 18 : 0,
            gap: 2,
            font,
            stroke: line('--muted'),
            grid: { show: false },
            ticks: { show: axis, size: 4, width: 1, stroke: line('--edge') },
            splits: (plot, _axis, from, to) => (axis ? times_between(from, to, plot.over.clientWidth) : []),
            values: (plot, times) =>
              times.map((at) =>
                plot.valToPos(at, 'x') > 18 && plot.valToPos(at, 'x') < plot.over.clientWidth - 14 ? minute(at) : '',
              ),
          },
          {
            side: 1,
            size: kGutter,
            gap: 6,
            font,
            stroke: line('--muted'),
            grid: { stroke: line('--line'), width: 1 },
            ticks: { show: false },
            splits: (_plot, _axis, _from, to) => [to / 2, to],
            values: (_plot, values) => values.map(amount),
          },
        ],
        hooks: { drawAxes: [draw_ground], draw: [draw_dots] },
      },
      [series.at, series.value],
      box,
    );
  };

  $effect(() => {
    chart = make();
    const size = new ResizeObserver(() => chart?.setSize({ width: box.clientWidth, height: box.clientHeight }));
    size.observe(box);
    return () => {
      size.disconnect();
      chart?.destroy();
    };
  });
  $effect(() => {
    void [theme.dark, until, span];
    chart?.setData([series.at, series.value]);
  });
  const pointed = $derived.by(() => {
    const at = cursors.get(group);
    return at == null || !series.at.length ? null : nearest(at);
  });
  // Moves the crosshair and the tooltip to the cursor.
  $effect(() => {
    if (pointed == null || !chart) return;
    const [x, width] = [chart.valToPos(series.at[pointed]!, 'x'), chart.over.clientWidth];
    hair.style.transform = `translateX(${Math.round(x)}px)`;
    tip.style.transform = `translateX(${Math.round(Math.min(Math.max(0, x - tip.offsetWidth / 2), width - tip.offsetWidth))}px)`;
  });

  const point = (event: PointerEvent) => {
    if (chart) cursors.set(group, chart.posToVal(event.clientX - chart.over.getBoundingClientRect().left, 'x'));
  };
  const step = (event: KeyboardEvent) => {
    const way = { ArrowLeft: -1, ArrowRight: 1 }[event.key];
    if (!way || !series.at.length) return;
    event.preventDefault();
    const from = cursors.get(group);
    const i = Math.min(series.at.length - 1, Math.max(0, from == null ? series.at.length - 1 : nearest(from) + way));
    cursors.set(group, series.at[i]!);
    announcer.text = text(i);
  };
  const leave = () => cursors.delete(group);
</script>

<!-- svelte-ignore a11y_no_noninteractive_tabindex, a11y_no_noninteractive_element_interactions -->
<div
  class="plot"
  role="img"
  aria-label={label}
  tabindex="0"
  onpointermove={point}
  onpointerleave={leave}
  onblur={leave}
  onkeydown={step}>
  <div class="sheet" bind:this={box}></div>
  <i class="hair" bind:this={hair} hidden={pointed == null}></i>
  <span class="tip" bind:this={tip} hidden={pointed == null}>{pointed == null ? '' : text(pointed)}</span>
</div>
