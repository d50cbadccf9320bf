<!-- A histogram of the topic's records over time, which marks the searched range and the matches. A click starts a search at that
     time. -->
<script lang="ts">
  import { fit } from '../../lib/canvas.js';
  import { minute } from '../../lib/format.js';
  import { theme } from '../../lib/theme.svelte.js';
  import type { Search } from './search.svelte.js';
  import { has_filter } from './search_params.js';

  let { search, choose }: { search: Search; choose: (time: number) => void } = $props();

  const high = 44; // px: the tallest bar plus its margin
  const kDay = 86_400_000; // ms
  let canvas = $state<HTMLCanvasElement>();

  const draw = () => {
    const sheet = canvas && fit(canvas);
    const over = search.histogram;
    if (!sheet || !over) return;
    const { context, width } = sheet;
    const span = over.until - over.since;
    const bar = width / over.records.length;
    const most = Math.max(...over.records, 1);
    const found = new Array<number>(over.records.length).fill(0);
    for (const { time } of search.found) {
      const part = Math.floor((((time ?? 0) - over.since) / span) * over.records.length);
      if (part >= 0 && part < found.length) ++found[part]!;
    }
    const is_seen = (part: number) =>
      search.reached == null || over.since + (part * span) / over.records.length >= search.reached;
    const finds = has_filter(search.params);
    const bars = (color: string, height: (part: number) => number) => {
      context.fillStyle = theme.color(color);
      over.records.forEach((_, part) => context.fillRect(part * bar, high - height(part), Math.max(bar - 1, 0.5), height(part)));
    };
    const tall = (count: number) => (count ? Math.max(1, (count / most) * high * 0.92) : 0);
    bars('--line', (part) => (is_seen(part) ? 0 : tall(over.records[part]!)));
    bars('--water-2', (part) => (is_seen(part) ? tall(over.records[part]!) : 0));
    if (finds) bars('--water', (part) => (found[part] ? Math.max(2, tall(Math.min(found[part], over.records[part]!))) : 0));
    context.fillStyle = theme.color('--plate');
    context.fillRect(0, high, width, 1);
    if (search.reached != null && search.reached > over.since)
      context.fillRect(((search.reached - over.since) / span) * width, 0, 1.5, high);
    context.fillStyle = theme.color('--muted');
    context.font = `12px ${getComputedStyle(document.body).fontFamily}`;
    context.textBaseline = 'top';
    const labels = Math.max(2, Math.floor(width / 170));
    for (let i = 0; i < labels; ++i) {
      const at = over.since + (span * i) / labels;
      const [date, today] = [new Date(at), new Date()];
      if (Number.isNaN(date.getTime())) break;
      const has_year = date.getFullYear() !== today.getFullYear();
      const day = date.toLocaleDateString('en-GB', {
        day: 'numeric',
        month: 'short',
        ...(has_year ? { year: 'numeric' } : { weekday: 'short' }),
      });
      const has_day = span > kDay || date.toDateString() !== today.toDateString();
      context.fillText(
        span > labels * kDay ? day : has_day ? `${day} ${minute(at)}` : minute(at),
        (width * i) / labels,
        high + 5,
      );
    }
  };
  $effect(() => {
    void [search.histogram, search.found, search.reached, search.params, theme.dark];
    draw();
  });
  $effect(() => {
    const size = new ResizeObserver(draw);
    size.observe(canvas!);
    return () => size.disconnect();
  });

  const start = ({ offsetX }: MouseEvent) => {
    const over = search.histogram;
    if (over) choose(Math.round(over.since + ((over.until - over.since) * offsetX) / canvas!.clientWidth));
  };
</script>

<!-- The keyboard equivalent is "From a time". -->
<!-- svelte-ignore a11y_click_events_have_key_events, a11y_no_noninteractive_element_interactions -->
<div class="when" onclick={start} role="img" aria-label="Records over time, and the range that has been searched">
  <canvas bind:this={canvas}></canvas>
</div>
{#if search.histogram?.is_approximate}
  <p class="note">The histogram is approximate: it counts offsets and assumes that timestamps are in order.</p>
{/if}
