<!-- The menu of a panel: shows its SQL and its rows, and saves it as CSV or PNG. -->
<script lang="ts">
  import { on_close } from '../lib/dialog.js';
  import { plural } from '../lib/format.js';
  import { to_csv } from '../lib/query.js';
  import { href_of } from '../lib/route.svelte.js';
  import { save } from '../lib/save.js';
  import Code from '../parts/Code.svelte';
  import Grid from '../parts/Grid.svelte';
  import SqlError from '../parts/SqlError.svelte';
  import Warning from '../parts/Warning.svelte';
  import type { Panel } from './model.js';
  import type { PanelData } from './panel_data.svelte.js';
  import { picture_of } from './picture.js';
  import { rows_in_zone } from './times.js';

  interface Props {
    panel: Panel;
    result: PanelData | null;
    time_zone: string;
    element: HTMLElement | undefined;
    create_alert?: () => void;
  }
  let { panel, result, time_zone, element, create_alert }: Props = $props();

  const kVariable = /(?<![:\w]):[a-z_"]/i;

  let menu: HTMLDetailsElement;
  let shown = $state<'SQL' | 'Rows' | null>(null);

  const rows = $derived(result ? rows_in_zone(result.columns, result.rows, time_zone) : []);
  const file = $derived(
    panel.title
      .replace(/[^\p{L}\p{N}]+/gu, '-')
      .replace(/^-|-$/g, '')
      .toLowerCase() || 'panel',
  );

  const close = () => {
    menu.open = false;
    menu.querySelector('summary')!.focus();
  };
  const item = (action: () => unknown) => () => {
    close();
    action();
  };
  const close_outside = ({ target }: Event) => (menu.open &&= menu.contains(target as Node));
  const save_picture = async () => {
    const picture = element && (await picture_of(element));
    if (picture) save(`${file}.png`, 'image/png', picture);
  };
  const modal = (dialog: HTMLDialogElement) => dialog.showModal();
</script>

<svelte:document
  onpointerdown={close_outside}
  onfocusin={close_outside}
  onkeydown={({ key }) => key === 'Escape' && menu.open && close()} />

<details bind:this={menu} data-no-picture>
  <summary aria-label="Menu of {panel.title}">
    <svg class="icon" width="16" height="16" aria-hidden="true"><path d="M3 8h.1M8 8h.1M13 8h.1" stroke-width="2.4" /></svg>
  </summary>
  <div class="items">
    {#if panel.sql}<button onclick={item(() => (shown = 'SQL'))}>Show SQL</button>{/if}
    {#if result && !result.error}
      <button onclick={item(() => (shown = 'Rows'))}>Show rows</button>
      <button onclick={item(() => save(`${file}.csv`, 'text/csv', to_csv(result.columns, rows)))}>Save as CSV</button>
    {/if}
    <button onclick={item(save_picture)}>Save as PNG</button>
    {#if panel.sql && create_alert}<button onclick={item(create_alert)}>Create alert</button>{/if}
  </div>
</details>

{#if shown}
  <dialog {@attach modal} aria-label="{shown} of {panel.title}" {@attach on_close(() => (shown = null))}>
    <form method="dialog" class="row">
      <h2>{panel.title}</h2>
      {#if shown === 'Rows'}
        <span class="muted">{plural(result?.rows.length ?? 0, 'row')}</span>
      {:else if panel.sql && !kVariable.test(panel.sql)}
        <a href="{href_of('sql')}#{encodeURIComponent(panel.sql)}">Open on the SQL page</a>
      {/if}
      <button class="b push">Close</button>
    </form>
    {#if shown === 'SQL'}<Code text={panel.sql ?? ''} label="SQL" />
    {:else if result}<Grid columns={result.columns} {rows} count={rows.length} />{/if}
    {#if result?.error}<SqlError error={result.error} />{/if}
    <Warning text={result?.warnings.join('\n')} />
  </dialog>
{/if}

<!-- prettier-ignore -->
<style>
  details { position: relative; flex: none; }
  summary { display: grid; place-items: center; width: 24px; height: 24px; color: var(--muted); list-style: none;
    cursor: pointer; }
  summary::-webkit-details-marker { display: none; }
  summary:hover, [open] summary { background: var(--hover); color: var(--ink); }
  .items { position: absolute; top: 26px; right: 0; z-index: 5; display: grid; }
  .items { border: 1px solid var(--edge); border-radius: var(--r2); background: var(--sheet); }
  .items button { min-height: var(--tap); padding: 0 var(--s3); border: 0; background: none; text-align: left;
    white-space: nowrap; cursor: pointer; }
  .items button:hover { background: var(--hover); }
  dialog { width: min(880px, calc(100vw - 32px)); background: var(--bg); font-size: var(--t2); }
  form { gap: var(--s3); margin-bottom: var(--s3); }
</style>
