<!-- A panel in the editor: its preview, and the controls that move, resize, edit, duplicate and remove it. -->
<script lang="ts">
  import { kKindSpecs, type Panel } from '../model.js';
  import type { PanelPreview } from './panel_preview.svelte.js';
  import ResultBody from './ResultBody.svelte';

  interface Props {
    panel: Panel;
    index: number;
    preview: PanelPreview | null; // null if the panel has no query
    mark: 'dragged' | 'before' | 'after' | null; // during a move: this panel, or the side on which the other will be placed
    act: (action: 'edit' | 'duplicate' | 'remove') => void;
    grab: (gesture: 'move' | 'resize', event: PointerEvent) => void;
    step: (gesture: 'move' | 'resize', x: number, y: number) => void;
  }
  let { panel, index, preview, mark, act, grab, step }: Props = $props();

  const kArrows: Record<string, [number, number]> = {
    ArrowLeft: [-1, 0],
    ArrowRight: [1, 0],
    ArrowUp: [0, -1],
    ArrowDown: [0, 1],
  };

  const name = $derived(panel.title || `${kKindSpecs[panel.kind].label} ${index + 1}`);
  const press = (gesture: 'move' | 'resize', event: KeyboardEvent) => {
    const way = kArrows[event.key];
    if (!way || event.altKey || event.metaKey) return;
    event.preventDefault();
    step(gesture, ...way);
  };
</script>

{#snippet icon(path: string)}<svg class="icon" width="16" height="16" viewBox="0 0 16 16" aria-hidden="true">
    <path d={path} />
  </svg>{/snippet}

<div class="edited {mark ?? ''}" data-panel={index} role="group" aria-label={name}>
  <div class="top">
    <button
      class="move"
      aria-label="Move {name}"
      aria-describedby="editor-help"
      onpointerdown={(event) => grab('move', event)}
      onkeydown={(event) => press('move', event)}>
      {@render icon('M3 5h10M3 8h10M3 11h10')}<span>{name}</span>
    </button>
    <button title="Edit" aria-label="Edit {name}" onclick={() => act('edit')}>
      {@render icon('m2.5 13.5.7-3L11 2.7 13.3 5l-7.8 7.8z')}
    </button>
    <button title="Duplicate" aria-label="Duplicate {name}" onclick={() => act('duplicate')}>
      {@render icon('M5.5 5.5h8v8h-8zM2.5 10.5v-8h8')}
    </button>
    <button title="Remove" aria-label="Remove {name}" onclick={() => act('remove')}>{@render icon('m4 4 8 8m0-8-8 8')}</button>
  </div>
  <div class="content" inert={!preview?.error}>
    {#if !preview}<ResultBody {panel} />
    {:else if preview.error != null}<p class="bad">{preview.error.split('\n')[0]}</p>
    {:else if preview.result}
      <ResultBody
        {panel}
        time_zone={preview.time_zone}
        columns={preview.result.columns}
        rows={preview.result.rows}
        warning={preview.result.warnings.join('\n')} />
    {:else}<p class="muted">Running the query…</p>{/if}
  </div>
  <button
    class="resize"
    title="Resize"
    aria-label="Resize {name}"
    aria-describedby="editor-help"
    onpointerdown={(event) => grab('resize', event)}
    onkeydown={(event) => press('resize', event)}>
    {@render icon('M13 5 5 13M13 9.5 9.5 13')}
  </button>
</div>

<!-- prettier-ignore -->
<style>
  .edited { position: relative; display: flex; flex-direction: column; height: 100%; border: 1px dashed var(--edge);
    border-radius: var(--r2); }
  .dragged { border-style: solid; border-color: var(--water); background: var(--water-3); }
  .before { box-shadow: -8px 0 0 -2px var(--water); }
  .after { box-shadow: 8px 0 0 -2px var(--water); }
  .top { display: flex; flex-wrap: wrap; justify-content: flex-end; }
  button { display: flex; align-items: center; justify-content: center; min-width: 28px; height: 28px; padding: 0; border: 0; }
  button { background: none; cursor: pointer; }
  button:hover { background: var(--hover); }
  .move { flex: 1 1 28px; justify-content: flex-start; gap: 6px; width: 28px; padding-left: 6px; cursor: grab; font-weight: 600;
    touch-action: none; }
  .move span { overflow: hidden; text-overflow: ellipsis; white-space: nowrap; }
  .content { flex: 1; min-height: 0; padding: 0 var(--s2) var(--s2); overflow: hidden; overflow-wrap: anywhere; }
  .resize { position: absolute; right: -12px; bottom: -12px; border: 1px solid var(--edge); border-radius: var(--r2);
    background: var(--sheet); }
  .resize { min-width: 24px; height: 24px; cursor: nwse-resize; touch-action: none; }
</style>
