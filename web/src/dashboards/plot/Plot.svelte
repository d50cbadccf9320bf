<!-- A chart on a canvas. The pointer and the arrow keys move a cursor that reads out the values. A drag, or Shift with the arrow keys
     and then Enter, selects a time range. -->
<script lang="ts">
  import { announcer } from '../../lib/announcer.svelte.js';
  import { fit } from '../../lib/canvas.js';
  import type { TimeRange } from '../model.js';
  import { nearest } from '../series.js';
  import { styled } from '../styled.js';
  import type { Drawing, Surface } from './drawing.js';

  interface Props {
    label: string;
    draw: (surface: Surface) => Drawing; // runs again when the state that it reads changes
    zoom?: (range: TimeRange) => void;
    cursor?: number | null; // px; charts above each other share it
  }
  let { label, draw, zoom, cursor = $bindable(null) }: Props = $props();

  const kMinDrag = 8; // px

  let canvas: HTMLCanvasElement;
  let width = $state(0);
  let height = $state(0);
  let drawing = $state.raw<Drawing | null>(null);
  let chosen_lane = $state(0);
  let anchor = $state<number | null>(null); // px: where the selection began

  $effect(() => {
    const surface = width && height ? fit(canvas) : null;
    drawing = surface && draw(surface);
  });

  const stop = $derived(drawing && cursor != null ? nearest(drawing.stops, cursor) : -1);
  const lane = $derived(Math.min(chosen_lane, (drawing?.lanes ?? 1) - 1));
  const reading = $derived(
    drawing && stop >= 0 && lane >= 0 ? { ...drawing.describe(stop, lane), x: drawing.stops[stop]!, y: drawing.y_of(stop, lane) } : null,
  );

  const point = (event: PointerEvent) => {
    if (!drawing) return;
    const { left, top } = canvas.getBoundingClientRect();
    cursor = Math.min(drawing.box.right, Math.max(drawing.box.left, event.clientX - left));
    let best = Infinity;
    for (let i = 0; stop >= 0 && i < drawing.lanes; ++i) {
      const distance = Math.abs((drawing.y_of(stop, i) ?? Infinity) - (event.clientY - top));
      if (distance < best) [best, chosen_lane] = [distance, i];
    }
  };
  const press = (event: PointerEvent) => {
    point(event);
    if (event.button || event.pointerType === 'touch' || !zoom || !drawing?.time_at) return;
    anchor = cursor;
    (event.currentTarget as HTMLElement).setPointerCapture(event.pointerId);
  };
  const finish = (least: number) => {
    const time_at = drawing?.time_at;
    if (time_at && anchor != null && cursor != null && Math.abs(cursor - anchor) > least)
      zoom?.({ from: Math.floor(time_at(Math.min(anchor, cursor))), to: Math.ceil(time_at(Math.max(anchor, cursor))) });
    anchor = null;
  };
  const leave = () => (cursor = anchor = null);

  const key = (event: KeyboardEvent) => {
    if (!drawing?.stops.length || event.ctrlKey || event.metaKey || event.altKey) return;
    if (event.key === 'Escape') return leave();
    if (event.key === 'Enter') return finish(0);
    const last = drawing.stops.length - 1;
    const across = { ArrowLeft: -1, ArrowRight: 1, PageUp: -10, PageDown: 10, Home: -Infinity, End: Infinity }[event.key];
    const down = { ArrowUp: -1, ArrowDown: 1 }[event.key];
    if (!across && !down) return;
    event.preventDefault();
    if (across) anchor = event.shiftKey && zoom && drawing.time_at ? (anchor ?? cursor) : null;
    cursor = drawing.stops[stop < 0 && event.key !== 'Home' ? last : Math.min(last, Math.max(0, stop + (across ?? 0)))]!;
    chosen_lane = (lane + (down ?? 0) + drawing.lanes) % drawing.lanes;
    if (reading) announcer.text = `${reading.heading}, ${reading.lines[reading.current]}`;
  };
</script>

<!-- svelte-ignore a11y_no_noninteractive_tabindex, a11y_no_noninteractive_element_interactions -->
<div
  class="chart"
  role="img"
  aria-label="{label}. Use the arrow keys to read the values."
  tabindex="0"
  bind:clientWidth={width}
  bind:clientHeight={height}
  onpointermove={point}
  onpointerdown={press}
  onpointerup={() => finish(kMinDrag)}
  onpointerleave={(event) => event.pointerType === 'touch' || leave()}
  onblur={leave}
  onkeydown={key}
>
  <canvas bind:this={canvas}></canvas>
  {#if drawing && anchor != null && cursor != null}
    <i class="selection" use:styled={{ left: `${Math.min(anchor, cursor)}px`, width: `${Math.abs(anchor - cursor)}px`, height: `${drawing.box.bottom}px` }}></i>
  {/if}
  {#if drawing && reading}
    {@const flipped = reading.x > width / 2}
    <i class="cursor" use:styled={{ left: `${Math.round(reading.x)}px`, height: `${drawing.box.bottom}px` }}></i>
    {#if reading.y != null}<i class="dot" use:styled={{ left: `${reading.x}px`, top: `${reading.y}px` }}></i>{/if}
    <div class="reading" use:styled={{ left: flipped ? 'auto' : `${reading.x + 8}px`, right: flipped ? `${width - reading.x + 8}px` : 'auto' }}>
      <p>{reading.heading}</p>
      {#each reading.lines as line, i (i)}<p class:current={i === reading.current}>{line}</p>{/each}
    </div>
  {/if}
</div>

<style>
  .chart { position: relative; flex: 1; min-height: 48px; min-width: 0; touch-action: pan-y; user-select: none; cursor: crosshair; }
  .chart > * { position: absolute; top: 0; pointer-events: none; }
  canvas { height: 100%; }
  .selection { background: var(--water); opacity: 0.15; }
  .cursor { width: 1px; background: var(--ink); }
  .dot { width: 9px; height: 9px; margin: -4px; border: 2px solid var(--ink); border-radius: 50%; background: var(--bg); }
  .reading { z-index: 3; max-width: calc(50% - 8px); padding: 2px 6px; background: var(--ink); color: var(--bg); font-size: var(--t1); line-height: 16px; }
  .reading p { overflow-wrap: anywhere; }
  .current { font-weight: 700; }
</style>
