<!-- The editor of one dashboard: its toolbar, its panels and its dialogs. Nothing is stored until Save. -->
<script lang="ts">
  import { untrack } from 'svelte';
  import { error_of, run_sql } from '../../lib/api.js';
  import { sql_command } from '../../lib/command.js';
  import { plural } from '../../lib/format.js';
  import { quoted } from '../../lib/names.js';
  import { href_of, path_of, route } from '../../lib/route.svelte.js';
  import ActionDialog from '../../parts/ActionDialog.svelte';
  import type { Dashboard, Panel } from '../model.js';
  import { Draft } from './draft.svelte.js';
  import EditorGrid from './EditorGrid.svelte';
  import ExportDialog from './ExportDialog.svelte';
  import PanelDialog from './PanelDialog.svelte';
  import SaveDialog from './SaveDialog.svelte';
  import SettingsDialog from './SettingsDialog.svelte';
  import { loses_comments } from './statement.js';
  import { file_notice } from './storage.js';

  // `stored` is null for a new dashboard, which is called `name` until it is saved.
  let { stored, name }: { stored: Dashboard | null; name: string } = $props();

  const draft = untrack(() => new Draft(stored ?? { name, options: {}, variables: [], panels: [] }));
  const panels = $derived(draft.current.panels);

  // A number is the position of the panel that is being edited or added.
  let dialog = $state<number | 'settings' | 'export' | 'save' | 'delete' | null>(null);
  const close = () => (dialog = null);

  let is_finished = false;
  const has_unsaved = () => !is_finished && (draft.is_changed || typeof dialog === 'number');
  $effect(() => {
    route.may_leave = () => !has_unsaved() || confirm('Discard the unsaved changes of this dashboard?');
    return () => (route.may_leave = null);
  });
  const finish = (shown: string | null) => {
    is_finished = true;
    route.go(path_of('dashboards', shown), true);
  };

  const put_panel = (index: number, panel: Panel) =>
    draft.change({ panels: [...panels.slice(0, index), panel, ...panels.slice(index + 1)] });

  const drop_statement = $derived(`DROP DASHBOARD ${quoted(name)}`);
  const drop = async () => {
    const error = error_of(await run_sql(drop_statement));
    if (error == null) finish(null);
    return error;
  };

  const press = (event: KeyboardEvent) => {
    if (!(event.ctrlKey || event.metaKey) || event.altKey || document.querySelector('dialog[open]')) return;
    const key = event.key.toLowerCase();
    if (key === 's') dialog = 'save';
    else if (key === 'y' || (key === 'z' && event.shiftKey)) draft.redo();
    else if (key === 'z') draft.undo();
    else return;
    event.preventDefault();
  };
</script>

<svelte:window onkeydown={press} onbeforeunload={(event) => has_unsaved() && event.preventDefault()} />

<div class="head">
  <h1>
    <a href={href_of('dashboards')}>Dashboards</a> / {#if stored}<code>{name}</code> / Edit{:else}New{/if}
  </h1>
  <p class="say">{draft.current.options.title || (stored ? name : 'New dashboard')}</p>
  <p class="fresh">{plural(panels.length, 'panel')}, {draft.is_changed ? 'unsaved changes' : 'no changes'}</p>
</div>

{#if stored && file_notice(stored)}<p class="notice warn">{file_notice(stored)}</p>{/if}
{#if stored && loses_comments(stored)}<p class="notice warn">
    Saving removes the comments of the statement that are outside its queries.
  </p>{/if}

<div class="row toolbar">
  <button class="b" onclick={() => (dialog = panels.length)}>Add panel</button>
  <button class="b" onclick={() => (dialog = 'settings')}>Settings and variables</button>
  <button class="b" title="Ctrl Z" disabled={!draft.can_undo} onclick={() => draft.undo()}>Undo</button>
  <button class="b" title="Ctrl Shift Z" disabled={!draft.can_redo} onclick={() => draft.redo()}>Redo</button>
  <button class="b" onclick={() => (dialog = 'export')}>Export</button>
  {#if stored}<button class="b" onclick={() => (dialog = 'delete')}>Delete</button>{/if}
  <a class="b push" href={href_of('dashboards', stored?.name)}>Close</a>
  <button class="b main" title="Ctrl S" onclick={() => (dialog = 'save')}>Save</button>
</div>

{#if panels.length}
  <p class="note notice" id="editor-help">
    Drag a panel's title to move it, and its corner to resize it. Both also respond to the arrow keys.
  </p>
  <EditorGrid {draft} edit={(index) => (dialog = index)} />
{:else}
  <div class="blank">
    <p>This dashboard has no panels yet. Choose <b>Add panel</b> to write a query.</p>
    <p>To start without SQL, open a <a href={href_of('topics')}>topic</a> and choose <b>Chart this</b>.</p>
  </div>
{/if}

{#if typeof dialog === 'number'}
  {const index = $derived(dialog)}
  <PanelDialog dashboard={draft.current} original={panels[index] ?? null} apply={(panel) => put_panel(index, panel)} {close} />
{:else if dialog === 'settings'}
  <SettingsDialog dashboard={draft.current} apply={(settings) => draft.change(settings)} {close} />
{:else if dialog === 'export'}
  <ExportDialog {name} statement={draft.statement} {close} />
{:else if dialog === 'save'}
  <SaveDialog definition={draft.current} {stored} saved={finish} {close} />
{:else if dialog === 'delete'}
  <ActionDialog title="Delete dashboard" verb="Delete" confirm={name} command={sql_command(drop_statement)} run={drop} {close}>
    <p>
      The views that it reads are kept.{#if stored?.unit}{` The next load of ${stored.unit} creates the dashboard again.`}{/if}
    </p>
  </ActionDialog>
{/if}

<!-- prettier-ignore -->
<style>
  .toolbar { position: sticky; top: 0; z-index: 4; margin-bottom: var(--s2); padding: var(--s2) 0; background: var(--bg); }
  .notice { margin-bottom: var(--s3); }
  .say { overflow-wrap: anywhere; }
</style>
