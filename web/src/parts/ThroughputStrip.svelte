<!-- The throughput graph under the top bar: incoming records over the last 20 minutes, at one pixel or more per second. It is
     drawn as water behind a weir, with a notch that marks the current page. -->
<script lang="ts">
  import { tick } from 'svelte';
  import { fit } from '../lib/canvas.js';
  import { login } from '../lib/login.svelte.js';
  import { route } from '../lib/route.svelte.js';
  import { theme } from '../lib/theme.svelte.js';
  import { inflow } from '../live/inflow.svelte.js';
  import { live } from '../live/live.svelte.js';

  const span = 1200; // seconds
  const baseline = 20.5; // px from the top
  const max_height = 15; // px: the maximum height of the graph
  const notch = 7; // px
  const smoothing = 10; // seconds in the moving average

  const title = $derived(login.is_logged_in && login.sees_node ? 'Incoming records on this node, last 20 minutes' : undefined);

  let canvas: HTMLCanvasElement;

  // The smoothed rate for each second since the first known one. A second without a row counts as zero.
  const surface = $derived.by(() => {
    const { seconds } = inflow;
    if (!seconds.length) return [];
    const from = seconds[0]!.at;
    const until = live.lost ?? Math.max(seconds.at(-1)!.at, live.now - 2000);
    const flow = new Array<number>(Math.min(span + smoothing, Math.max(1, Math.round((until - from) / 1000)))).fill(0);
    const start = until - flow.length * 1000;
    for (const { at, records } of seconds) {
      const i = Math.round((at - start) / 1000);
      if (i >= 0 && i < flow.length) flow[i] = records;
    }
    let sum = 0;
    return flow.map((records, i) => {
      sum += records - (flow[i - smoothing] ?? 0);
      return { at: start + i * 1000, depth: sum / Math.min(i + 1, smoothing) };
    });
  });

  const draw = () => {
    const sheet = canvas && fit(canvas);
    if (!sheet) return;
    const { context, width } = sheet;
    const most = Math.max(...surface.map(({ depth }) => depth));
    const flowing = most > 0 && live.lost == null;
    const second = Math.max(1, width / span);
    const x = (at: number) => width - ((live.now - at) / 1000) * second;
    if (most > 0) {
      const points = surface
        .map(({ at, depth }) => [x(at), baseline - (depth / most) * max_height] as const)
        .filter(([at]) => at > -second * 2);
      const last = points.at(-1);
      if (!last) return; // the canvas is too narrow
      if (flowing) points.push([width + 2, last[1]]);
      context.beginPath();
      context.moveTo(points[0]![0], baseline);
      for (const point of points) context.lineTo(...point);
      context.lineTo(points.at(-1)![0], baseline);
      context.fillStyle = theme.color('--water-2');
      context.fill();
      context.beginPath();
      for (const point of points) context.lineTo(...point);
      context.strokeStyle = theme.color('--water');
      context.lineWidth = 1.2;
      context.stroke();
    }
    const open = document.querySelector('.nav [aria-current]')?.getBoundingClientRect();
    const [left, right] = open ? [open.left + 10, open.right - 10] : [-20, -12];
    const way: [number, number][] = [
      [left, baseline],
      [left + 4, baseline + notch],
      [right - 4, baseline + notch],
      [right, baseline],
    ];
    context.beginPath();
    for (const point of way) context.lineTo(...point);
    context.closePath();
    context.fillStyle = theme.color(flowing ? '--water' : '--line');
    context.fill();
    context.beginPath();
    context.moveTo(0, baseline);
    for (const point of way) context.lineTo(...point);
    context.lineTo(width, baseline);
    context.strokeStyle = theme.color('--plate');
    context.lineWidth = 1;
    context.stroke();
  };

  $effect(() => {
    void [surface, theme.dark, live.now, route.page];
    void tick().then(draw);
  });
  $effect(() => {
    const size = new ResizeObserver(draw);
    size.observe(canvas);
    const nav = document.querySelector('.nav');
    nav?.addEventListener('scroll', draw);
    return () => {
      size.disconnect();
      nav?.removeEventListener('scroll', draw);
    };
  });
</script>

<div class="crest" {title}><canvas bind:this={canvas} aria-hidden="true"></canvas></div>
