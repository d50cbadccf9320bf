<!-- A chart on a canvas. The pointer and the arrow keys move a cursor that reads out the values. A drag, or Shift with the arrow
     keys and then Enter, selects a time range. A click, a second tap or Enter selects the value at the cursor. -->
<script lang="ts">
  import { announcer } from '../../lib/announcer.svelte.js';
  import { fit } from '../../lib/canvas.js';
  import { theme } from '../../lib/theme.svelte.js';
  import type { Annotation, PanelBodyProps } from '../model.js';
  import { nearest } from '../series.js';
  import { styled } from '../styled.js';
  import { browser_zone } from '../zone.js';
  import Markers from './Markers.svelte';
  import Swatch from './Swatch.svelte';
  import type { Drawing, Surface } from './drawing.js';

  interface Props extends Pick<PanelBodyProps, 'zoom' | 'select' | 'annotations' | 'time_zone'> {
    label: string;
    draw: (surface: Surface) => Drawing; // runs again when the state that it reads changes
    has_markers?: boolean; // the links of the annotations
    cursor?: number | null; // px; charts above each other share it
  }
  let {
    label,
    draw,
    zoom,
    select,
    annotations = [],
    time_zone = browser_zone,
    has_markers = true,
    cursor = $bindable(null),
  }: Props = $props();

  const kMinDrag = 8; // px

  let canvas: HTMLCanvasElement;
  let width = $state(0);
  let height = $state(0);
  let drawing = $state.raw<Drawing | null>(null);
  let chosen_lane = $state(0);
  let anchor = $state<number | null>(null); // px: where the selection began
  let is_click = false; // whether releasing the pointer selects a value

  const annotations_in = ({ axis: { time_at, span } }: Drawing): Annotation[] =>
    time_at
      ? annotations.filter(({ from, to }) => from <= span.to && (to ?? Infinity) >= span.from).sort((a, b) => a.from - b.from)
      : [];
  const px_in = ({ axis, box }: Drawing, at: number): number =>
    Math.round(Math.max(box.left, Math.min(box.right - 1, axis.px(at))));
  // All periods are one path, so that those that overlap do not hide the values.
  const annotate = ({ context }: Surface, drawn: Drawing) => {
    const [starts, periods] = [new Path2D(), new Path2D()];
    for (const { from, to } of annotations_in(drawn)) {
      const left = px_in(drawn, from);
      if (from >= drawn.axis.span.from) starts.rect(left, 0, 1, drawn.box.bottom);
      periods.rect(left, 0, px_in(drawn, to ?? Infinity) - left, drawn.box.bottom);
    }
    context.fillStyle = theme.color('--bad', 0.08);
    context.fill(periods);
    context.fillStyle = theme.color('--bad', 0.6);
    context.fill(starts);
  };

  $effect(() => {
    const surface = width && height ? fit(canvas) : null;
    const drawn = surface && draw(surface);
    if (surface && drawn) annotate(surface, drawn);
    drawing = drawn;
  });

  const stop = $derived(drawing && cursor != null ? nearest(drawing.stops, cursor) : -1);
  const lane = $derived(Math.min(chosen_lane, (drawing?.lanes ?? 1) - 1));
  const reading = $derived(
    drawing && stop >= 0 && lane >= 0
      ? { ...drawing.describe(stop, lane), x: drawing.stops[stop]!, y: drawing.y_of(stop, lane) }
      : null,
  );
  const origin = $derived(select && drawing && reading ? drawing.origin_of(stop, lane) : null);
  const marked = $derived(drawing && has_markers ? annotations_in(drawing) : []);

  const point = (event: PointerEvent) => {
    if (!drawing) return;
    const { left, top } = canvas.getBoundingClientRect();
    cursor = Math.min(drawing.box.right, Math.max(drawing.box.left, event.clientX - left));
    const hit = stop < 0 ? -1 : (drawing.lane_at?.(stop, cursor, event.clientY - top) ?? -1);
    if (hit >= 0) return void (chosen_lane = hit);
    let best = Infinity;
    for (let i = 0; stop >= 0 && i < drawing.lanes; ++i) {
      const distance = Math.abs((drawing.y_of(stop, i) ?? Infinity) - (event.clientY - top));
      if (distance < best) [best, chosen_lane] = [distance, i];
    }
  };
  const press = (event: PointerEvent) => {
    // A first tap only shows the values. A finger is too wide to hit the same point of a dense chart again, so it stays chosen.
    const before = { cursor, stop, lane };
    point(event);
    const is_near =
      before.cursor != null && cursor != null && (stop === before.stop || Math.abs(cursor - before.cursor) <= 2 * kMinDrag);
    is_click = event.pointerType !== 'touch' || (is_near && lane === before.lane);
    if (is_click && event.pointerType === 'touch') cursor = before.cursor;
    if (event.button || event.pointerType === 'touch' || !zoom || !drawing?.axis.time_at) return;
    anchor = cursor;
    (event.currentTarget as HTMLElement).setPointerCapture(event.pointerId);
  };
  const finish = (least: number) => {
    const time_at = drawing?.axis.time_at;
    if (time_at && anchor != null && cursor != null && Math.abs(cursor - anchor) > least) {
      is_click = false;
      zoom?.({ from: Math.floor(time_at(Math.min(anchor, cursor))), to: Math.ceil(time_at(Math.max(anchor, cursor))) });
    }
    anchor = null;
  };
  const choose = () => origin && select?.(origin.row, origin.column);
  const leave = () => (cursor = anchor = null);

  const key = (event: KeyboardEvent) => {
    if (!drawing?.stops.length || event.ctrlKey || event.metaKey || event.altKey) return;
    if (event.key === 'Escape') return leave();
    if (event.key === 'Enter') {
      event.preventDefault(); // or it would press the first button of a dialog that opens
      return anchor == null ? choose() : finish(0);
    }
    const last = drawing.stops.length - 1;
    const across = { ArrowLeft: -1, ArrowRight: 1, PageUp: -10, PageDown: 10, Home: -Infinity, End: Infinity }[event.key];
    const down = { ArrowUp: -1, ArrowDown: 1 }[event.key];
    if (!across && !down) return;
    event.preventDefault();
    if (across) anchor = event.shiftKey && zoom && drawing.axis.time_at ? (anchor ?? cursor) : null;
    cursor = drawing.stops[stop < 0 && event.key !== 'Home' ? last : Math.min(last, Math.max(0, stop + (across ?? 0)))]!;
    chosen_lane = (lane + (down ?? 0) + drawing.lanes) % drawing.lanes;
    if (reading) announcer.text = `${reading.heading}, ${reading.lines[reading.current]?.text}`;
  };
</script>

<div class="frame">
  <!-- svelte-ignore a11y_no_noninteractive_tabindex, a11y_no_noninteractive_element_interactions -->
  <div
    class={['chart', { selects: origin }]}
    role="img"
    aria-label="{label}. Use the arrow keys to read the values{select ? ', and Enter to open one' : ''}."
    tabindex="0"
    bind:clientWidth={width}
    bind:clientHeight={height}
    onpointermove={point}
    onpointerdown={press}
    onpointerup={() => finish(kMinDrag)}
    onpointerleave={(event) => event.pointerType === 'touch' || leave()}
    onclick={() => is_click && choose()}
    onblur={leave}
    onkeydown={key}>
    <canvas bind:this={canvas}></canvas>
    {#if drawing && anchor != null && cursor != null}
      <i
        class="selection"
        {@attach styled({
          left: `${Math.min(anchor, cursor)}px`,
          width: `${Math.abs(anchor - cursor)}px`,
          height: `${drawing.box.bottom}px`,
        })}></i>
    {/if}
    {#if drawing && reading}
      {const flipped = $derived(reading.x > width / 2)}
      <i class="cursor" {@attach styled({ left: `${Math.round(reading.x)}px`, height: `${drawing.box.bottom}px` })}></i>
      {#if reading.y != null}<i class="dot" {@attach styled({ left: `${reading.x}px`, top: `${reading.y}px` })}></i>{/if}
      <div
        class="reading"
        data-no-picture
        {@attach styled({
          left: flipped ? 'auto' : `${reading.x + 8}px`,
          right: flipped ? `${width - reading.x + 8}px` : 'auto',
        })}>
        <p>{reading.heading}</p>
        {#each reading.lines as { text, swatch }, i (i)}
          <p class={{ current: i === reading.current }}>
            {#if swatch}<Swatch {...swatch} />{/if}{text}
          </p>
        {/each}
      </div>
    {/if}
  </div>
  {#if drawing && marked.length}<Markers annotations={marked} px={(at) => px_in(drawing!, at)} {width} zone={time_zone} />{/if}
</div>

<!-- prettier-ignore -->
<style>
  .frame { display: flex; flex: 1; flex-direction: column; min-height: 48px; min-width: 0; }
  .chart { position: relative; flex: 1; touch-action: pan-y; user-select: none; cursor: crosshair; }
  .selects { cursor: pointer; }
  .chart > * { position: absolute; top: 0; pointer-events: none; }
  canvas { height: 100%; }
  .selection { background: var(--water); opacity: 0.15; }
  .cursor { width: 1px; background: var(--ink); }
  .dot { width: 9px; height: 9px; margin: -4px; border: 2px solid var(--ink); border-radius: 50%; background: var(--bg); }
  .reading { z-index: 3; max-width: calc(50% - 8px); padding: 2px 6px; border: 1px solid var(--edge); background: var(--sheet); }
  .reading { font-size: var(--t1); line-height: 16px; }
  .reading p { display: flex; align-items: center; gap: 6px; overflow-wrap: anywhere; }
  .current { font-weight: 700; }
</style>
