<!-- A panel on a dashboard: its title, age, warnings and menu, around its body. It fills its parent. -->
<script lang="ts">
  import type { Snippet } from 'svelte';
  import { firing_of } from '../lib/firing.js';
  import type { AnnotatedAlert } from '../lib/firing_periods.js';
  import { seconds } from '../lib/format.js';
  import { href_of } from '../lib/route.svelte.js';
  import { own_warnings } from '../lib/warnings.js';
  import { live } from '../live/live.svelte.js';
  import Icon from '../parts/Icon.svelte';
  import PanelBody from './PanelBody.svelte';
  import PanelMenu from './PanelMenu.svelte';
  import WarningMark from './WarningMark.svelte';
  import { annotations_of } from './annotations.js';
  import { firing_cells, firings_panel, kFiringColumns } from './firings.js';
  import Scroller from './kinds/Scroller.svelte';
  import { size_of, type Panel, type PanelBodyProps } from './model.js';
  import type { PanelData } from './panel_data.svelte.js';
  import type { Range } from './selection.js';
  import { has_time_axis } from './values.js';

  interface Props {
    panel: Panel;
    result: PanelData | null; // null while it is loading, and if the panel has no query
    range?: Range;
    alerts?: AnnotatedAlert[]; // whose firings are marked
    time_zone: string;
    choose?: (range: Range) => void;
    select?: PanelBodyProps['select'];
    create_alert?: () => void;
    tools?: Snippet; // replaces the age and the menu
  }
  let { panel, result: queried, range = 'all', alerts, time_zone, choose, select, create_alert, tools }: Props = $props();

  const kLowPanel = 2; // rows: there is no room for a warning below the body
  const kNarrowPanel = 4; // columns: there is no room for a note beside the title

  const id = $props.id();
  let element = $state<HTMLElement>();

  const firings = $derived(
    panel.kind === 'firings' ? live.rows(firings_panel(panel.options))?.map(firing_of).map(firing_cells) : null,
  );
  const result = $derived(
    firings ? { columns: kFiringColumns, rows: firings, updated: live.lost ?? live.now, warnings: [], error: null } : queried,
  );
  const columns = $derived(result?.columns ?? []);
  const rows = $derived(result?.rows ?? []);
  const annotations = $derived(alerts?.length ? annotations_of(alerts, columns, rows, time_zone) : undefined);
  const warning = $derived(own_warnings(result));
  const is_low = $derived(size_of(panel).height <= kLowPanel);
  const has_note_below = $derived(panel.kind === 'number' && !is_low && size_of(panel).width <= kNarrowPanel);
  const has_time = $derived(has_time_axis(columns));
  const shows_range = $derived(has_time && !['table', 'text', 'funnel'].includes(panel.kind));
  const ignores_range = $derived(range !== 'all' && columns.length > 0 && !panel.uses_time_range && !shows_range);

  // `live.now` advances once per second, and a result can be newer.
  const now = $derived(Math.max(live.now, result?.updated ?? 0));
  const axis = $derived(range === 'all' || !has_time ? null : 'last' in range ? { from: now - range.last, to: now } : range);
</script>

{#snippet warnings()}<p class="warnings note warn" title={warning}><Icon name="warn" /><span>{warning}</span></p>{/snippet}
{#snippet unranged()}<span class="unranged note" title="The time range does not apply to this panel.">Ignores range</span
  >{/snippet}

<section class={['s panel', { stale: live.epoch?.stopped }]} role="group" aria-labelledby={id} bind:this={element}>
  <header>
    <h2 {id} title={panel.title}>{panel.title}</h2>
    <WarningMark warnings={queried?.warning_objects} />
    {#if warning && is_low}
      {@render warnings()}
    {:else}
      <span class="description muted" title={panel.options.description}>{panel.options.description ?? ''}</span>
    {/if}
    {#if ignores_range && !has_note_below}{@render unranged()}{/if}
    <div class="panel-tools">
      {#if tools}
        {@render tools()}
      {:else}
        {#if panel.kind === 'firings'}<a class="note" href={href_of('alerts')} data-no-picture>All alerts</a>{/if}
        {#if result?.updated}<span class={['age note', { bad: live.lost != null }]} data-no-picture>
            {seconds(now - result.updated)} old
          </span>{/if}
        <PanelMenu {panel} {result} {time_zone} {element} {create_alert} />
      {/if}
    </div>
  </header>
  <div class="content">
    {#if result?.error}
      <Scroller label="Error of {panel.title}">
        <p class="error bad" role="alert"><strong>The query failed.</strong> {result.error.split('\n')[0]}</p>
      </Scroller>
    {:else if panel.sql && !result}
      <p class="muted">{live.lost == null ? 'Loading…' : 'Waiting for the connection…'}</p>
    {:else if !rows.length && axis && panel.sql && choose && panel.kind !== 'text' && panel.kind !== 'table'}
      <p class="muted">No rows in this time range. <button class="l" onclick={() => choose('all')}>Show all time</button></p>
    {:else}
      <PanelBody
        kind={panel.kind}
        title={panel.title}
        options={panel.options}
        sql={panel.sql}
        {columns}
        {rows}
        {annotations}
        {time_zone}
        range={axis}
        zoom={choose}
        {select} />
    {/if}
  </div>
  {#if ignores_range && has_note_below}{@render unranged()}{/if}
  {#if warning && !is_low}{@render warnings()}{/if}
</section>

<!-- prettier-ignore -->
<style>
  .panel { display: flex; flex-direction: column; height: 100%; }
  .panel > header { flex: none; gap: var(--s2); }
  h2, .description, .unranged { overflow: hidden; text-overflow: ellipsis; white-space: nowrap; }
  .description { flex: 1 1 0; }
  .unranged { flex: none; }
  header .unranged { flex: 0 100 auto; min-width: 24px; }
  .panel-tools { display: flex; flex: none; align-items: center; gap: var(--s2); white-space: nowrap; }
  .content { display: flex; flex: 1; flex-direction: column; min-height: 0; }
  .error { font-size: var(--t2); overflow-wrap: anywhere; }
  .warnings { display: flex; gap: var(--s1); margin-top: var(--s1); }
  .warnings span { display: -webkit-box; overflow: hidden; -webkit-box-orient: vertical; -webkit-line-clamp: 2; line-clamp: 2; }
  header .warnings { flex: 1 1 0; min-width: 16px; margin: 0; }
  header .warnings span { -webkit-line-clamp: 1; line-clamp: 1; }
  .warn { color: var(--warn); }
  .bad { color: var(--bad); }
  @media (max-width: 860px) { :global(.small) .panel > header { gap: var(--s1); } :global(.small) .panel-tools { gap: 0; } }
</style>
