<!-- The panels of a draft, moved and resized with the pointer or the arrow keys. A drag is one step of the history. -->
<script lang="ts">
  import { onDestroy, tick } from 'svelte';
  import { SvelteMap } from 'svelte/reactivity';
  import { announcer } from '../../lib/announcer.svelte.js';
  import { kGridColumns, kMaxHeight, kOptions, kRowHeight, size_of, type Panel } from '../model.js';
  import PanelGrid from '../PanelGrid.svelte';
  import { moved, type Draft } from './draft.svelte.js';
  import EditorCell from './EditorCell.svelte';
  import { PanelPreview, preview_statement } from './panel_preview.svelte.js';

  let { draft, edit }: { draft: Draft; edit: (index: number) => void } = $props();

  interface Drag {
    gesture: 'move' | 'resize';
    index: number;
    x: number; // where it began, on the page
    y: number;
    target: number; // move: the new position
    resized: Panel; // resize: the panel with its new size
  }
  let drag = $state.raw<Drag | null>(null);
  let host: HTMLElement;

  const panels = $derived(draft.current.panels);
  const shown = $derived(panels.map((panel, i) => (i === drag?.index ? drag.resized : panel)));

  // Each query runs once, however often its panel is moved, duplicated or restored.
  const stop = new AbortController();
  onDestroy(() => stop.abort());
  const previews = new SvelteMap<string, PanelPreview>();
  const statements = $derived(panels.map((panel) => (panel.sql ? preview_statement(draft.current, panel) : '')));
  $effect.pre(() => {
    for (const statement of statements)
      if (statement && !previews.has(statement)) previews.set(statement, new PanelPreview(statement, stop.signal));
  });

  const clamp = (value: number, least: number, most: number) => Math.max(least, Math.min(most, value));
  const grown = (panel: Panel, columns: number, rows: number): Panel => {
    const size = size_of(panel);
    const [width, height] = [
      clamp(size.width + columns, 1, kGridColumns),
      clamp(size.height + rows, kOptions.height.min, kMaxHeight),
    ];
    const changes = {
      ...(width !== size.width && { width: String(width) }),
      ...(height !== size.height && { height: String(height) }),
    };
    return { ...panel, options: { ...panel.options, ...changes } };
  };
  const focus = async (index: number, control: string) => {
    await tick();
    host.querySelector<HTMLElement>(`[data-panel="${index}"] ${control}`)?.focus();
  };

  const move = (from: number, to: number) => {
    draft.change({ panels: moved(panels, from, to) });
    announcer.text = `Position ${to + 1} of ${panels.length}`;
    void focus(to, '.move');
  };
  const resize = (index: number, resized: Panel) => {
    draft.change({ panels: panels.map((panel, i) => (i === index ? resized : panel)) });
    const { width, height } = size_of(resized);
    announcer.text = `${width} columns by ${height} rows`;
  };
  const step = (index: number, gesture: Drag['gesture'], x: number, y: number) =>
    gesture === 'move' ? move(index, clamp(index + x + y, 0, panels.length - 1)) : resize(index, grown(panels[index]!, x, y));

  const act = (index: number, action: 'edit' | 'duplicate' | 'remove') => {
    if (action === 'edit') return edit(index);
    const is_copy = action === 'duplicate';
    const replacement = (panel: Panel) => (is_copy ? [panel, { ...panel, title: `${panel.title} (copy)`.trim() }] : []);
    draft.change({ panels: panels.flatMap((panel, i) => (i === index ? replacement(panel) : [panel])) });
    announcer.text = is_copy ? 'Panel duplicated' : 'Panel removed';
    void focus(is_copy ? index + 1 : Math.min(index, panels.length - 1), '.move');
  };

  const grab = (index: number, gesture: Drag['gesture'], event: PointerEvent) => {
    if (event.button) return;
    (event.currentTarget as Element).setPointerCapture(event.pointerId);
    drag = { gesture, index, x: event.pageX, y: event.pageY, target: index, resized: panels[index]! };
  };
  const follow = (event: PointerEvent) => {
    if (!drag) return;
    if (drag.gesture === 'resize') {
      const columns = Math.round(((event.pageX - drag.x) / host.clientWidth) * kGridColumns);
      drag = { ...drag, resized: grown(panels[drag.index]!, columns, Math.round((event.pageY - drag.y) / kRowHeight)) };
      return;
    }
    const under = document.elementFromPoint(event.clientX, event.clientY)?.closest<HTMLElement>('[data-panel]');
    if (under) drag = { ...drag, target: Number(under.dataset.panel) };
  };
  const drop = () => {
    if (drag?.gesture === 'move') move(drag.index, drag.target);
    else if (drag) resize(drag.index, drag.resized);
    drag = null;
  };
  const mark_of = (index: number) => {
    if (!drag || index === drag.index) return drag && 'dragged';
    return index !== drag.target ? null : index < drag.index ? 'before' : 'after';
  };
</script>

<svelte:window
  onpointermove={follow}
  onpointerup={drop}
  onpointercancel={() => (drag = null)}
  onkeydown={({ key }) => key === 'Escape' && (drag = null)} />

<div bind:this={host}>
  <PanelGrid panels={shown}>
    {#snippet cell(panel, index)}
      <EditorCell
        {panel}
        {index}
        preview={previews.get(statements[index] ?? '') ?? null}
        mark={mark_of(index)}
        act={(action) => act(index, action)}
        grab={(gesture, event) => grab(index, gesture, event)}
        step={(gesture, x, y) => step(index, gesture, x, y)} />
    {/snippet}
  </PanelGrid>
</div>
