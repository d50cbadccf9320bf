<!-- One dashboard with its live results. The time range and the variables are in the URL. -->
<script lang="ts">
  import type { AnnotatedAlert } from '../lib/firing_periods.js';
  import { poll } from '../lib/resource.svelte.js';
  import type { Cell } from '../lib/query.js';
  import { href_of, route } from '../lib/route.svelte.js';
  import { own_warnings } from '../lib/warnings.js';
  import { live } from '../live/live.svelte.js';
  import Freshness from '../parts/Freshness.svelte';
  import Lazy from '../parts/Lazy.svelte';
  import Stopped from '../parts/Stopped.svelte';
  import DashboardLink from './DashboardLink.svelte';
  import Headline from './Headline.svelte';
  import ListPicker from './ListPicker.svelte';
  import PanelFrame from './PanelFrame.svelte';
  import PanelGrid from './PanelGrid.svelte';
  import RangePicker from './RangePicker.svelte';
  import VariablePicker from './VariablePicker.svelte';
  import { annotation_notes, annotations_path, is_annotated } from './annotations.js';
  import { alert_path } from './chart/alert_link.js';
  import { flag_option } from './model.js';
  import { DashboardData, type SelectedValue } from './panel_data.svelte.js';
  import { kVariablePrefix, range_in, range_parameters, variables_in, type Range } from './selection.js';
  import { array_literal, has_several, selected_values } from './variables.js';
  import { time_text } from './times.js';
  import { display_zone } from './zone.js';

  let { name }: { name: string } = $props();

  const data = new DashboardData();
  const requested = $derived(range_in(route.query));
  const chosen = $derived(requested === 'invalid' ? null : requested);
  const variables = $derived(variables_in(route.query));
  $effect(() => data.subscribe(name, { range: chosen, variables }));

  const dashboard = $derived(data.definition);
  const title = $derived(dashboard?.options.title || name);
  const named_zone = $derived(dashboard?.options.time_zone);
  const time_zone = $derived(display_zone(named_zone));
  const range: Range = $derived(chosen ?? (dashboard?.time_range_ms ? { last: dashboard.time_range_ms } : 'all'));
  const panels = $derived(dashboard?.panels.map((panel, index) => ({ ...panel, index })) ?? []);
  const headlines = $derived(panels.filter(({ kind, options }) => kind === 'text' && flag_option(options, 'headline')));
  const links = $derived([
    ...new Set(
      dashboard?.options.links
        ?.split(',')
        .map((one) => one.trim())
        .filter(Boolean),
    ),
  ]);
  const values = $derived(
    dashboard?.variables.map((one) => [one.name, selected_values(one, route.query.get(kVariablePrefix + one.name))] as const) ??
      [],
  );
  const warnings = $derived(
    [...panels.map(({ index }) => data.panel(index)), ...values.map(([variable]) => data.choices(variable))].flatMap(
      (result) => result?.warning_objects ?? [],
    ),
  );
  const href = $derived(href_of('dashboards', name));

  // A repeated parameter is rewritten as an array literal, which is what all readers of the URL expect.
  const given = (variable: string) => [...new Set(route.query.getAll(kVariablePrefix + variable))];
  const repeated = $derived(dashboard?.variables.filter((one) => given(one.name).length > 1) ?? []);
  $effect(() => {
    const list = repeated.find(has_several);
    if (list)
      route.set_query({
        [kVariablePrefix + list.name]: array_literal(given(list.name).flatMap((text) => selected_values(list, text) ?? [])),
      });
  });

  const shows_annotations = $derived(route.query.get('annotations') !== 'off');
  const annotated = $derived(
    panels.filter((panel) => is_annotated(panel) && data.panel(panel.index)?.columns.some(({ role }) => role === 'time')),
  );
  const firings = poll<{ alerts: AnnotatedAlert[] }>(() =>
    panels.some(is_annotated) ? annotations_path(name, range, live.now) : null,
  );
  const related = $derived(
    firings.value?.alerts.filter((alert) => annotated.some(({ index }) => alert.panels.includes(index))) ?? [],
  );
  const alerts_of = (index: number) =>
    shows_annotations && is_annotated(panels[index]!)
      ? firings.value?.alerts.filter((alert) => alert.panels.includes(index))
      : undefined;

  const choose = (next: Range | null) => route.set_query(range_parameters(next), false);
  const create_alert = (index: number) => route.go(alert_path(name, index, route.query));

  // A value belongs to the definition and the URL with which it was shown.
  let selected = $derived.by<SelectedValue | null>(() => {
    void [dashboard, chosen, variables];
    return null;
  });
  const select_in = (panel: number) => (row: Cell[], column: number | null) => {
    selected = { panel, title: panels[panel]!.title, columns: data.panel(panel)!.columns, row, column };
  };
</script>

{#snippet panel_link()}
  {const link = $derived(selected && panels[selected.panel]?.options.link)}
  {#if selected && link}
    {const { columns, row } = $derived(selected)}
    {const cells = $derived(columns.map((column, i) => [column.name, [row[i] ?? null]] as [string, Cell[]]))}
    <DashboardLink name={link} {range} values={[...cells, ...values]} is_button />
  {/if}
{/snippet}

<div class="head">
  <h1><a href={href_of('dashboards')}>Dashboards</a> / {headlines.length ? title : name}</h1>
  {#if dashboard}
    <div class="controls">
      {#each dashboard.variables as variable (variable.name)}
        {const Picker = $derived(has_several(variable) ? ListPicker : VariablePicker)}
        <Picker
          {variable}
          value={route.query.get(kVariablePrefix + variable.name)}
          choices={data.choices(variable.name)}
          choose={(value) => route.set_query({ [kVariablePrefix + variable.name]: value }, false)} />
      {/each}
      {#if related.length || !shows_annotations}
        <label class="toggle">
          <input
            type="checkbox"
            bind:checked={
              () => shows_annotations, (on) => route.set_query({ annotations: on ? null : 'off' }, false)
            } />Annotations
        </label>
      {/if}
      <RangePicker {range} zone={time_zone} {choose} />
      {#if named_zone}<span class="note" title="Time zone">{time_zone}</span>{/if}
      <a class="b" href="{href}{href.includes('?') ? '&' : '?'}edit">Edit</a>
    </div>
    {#each headlines as panel (panel.index)}
      <Headline {panel} select={select_in(panel.index)} {time_zone} result={data.panel(panel.index)} />
    {:else}
      <p class="say">{title}</p>
    {/each}
    <Freshness label={named_zone ? (at) => time_text(at - (at % 1000), { zone: time_zone }) : undefined} />
  {:else if data.error}
    <p class="say">{data.status === 404 ? 'This dashboard does not exist.' : 'This dashboard could not be loaded.'}</p>
  {:else if live.lost != null}
    <p class="say">Waiting for the connection.</p>
  {/if}
</div>

{#if data.error}
  <div class="stop">
    <p role="alert">{data.error}</p>
    <p>
      {#if route.query.size}<a {href}>Reset the time range and the variables</a> ·
      {/if}<a href={href_of('dashboards')}>Show all dashboards</a>
    </p>
  </div>
{:else if dashboard}
  {#if links.length}
    <nav class="links" aria-label="Linked dashboards">
      {#each links as link (link)}<DashboardLink name={link} {range} {values} />{/each}
    </nav>
  {/if}
  <Stopped />
  {#if warnings.length}<Lazy load={() => import('../parts/WarningList.svelte')} props={{ warnings }} />{/if}
  {#if named_zone && named_zone !== time_zone}
    <p class="note warn problem">Your browser does not know the time zone {named_zone}. Times are shown in {time_zone}.</p>
  {/if}
  {#if requested === 'invalid'}
    <div class="stop"><p role="alert">The time range in the URL is not valid. The dashboard's default range is shown.</p></div>
  {/if}
  {#each dashboard.variables as variable (variable.name)}
    {const choices = $derived(data.choices(variable.name))}
    {const problem = $derived(choices?.error?.split('\n')[0] ?? own_warnings(choices))}
    {#if problem}<p class="note warn problem">Variable <code>{variable.name}</code>: {problem}</p>{/if}
  {/each}
  {#each repeated as variable (variable.name)}
    <p class="note warn problem">Variable <code>{variable.name}</code> takes one value. Only the first in the URL is used.</p>
  {/each}
  {#if shows_annotations && annotated.length}
    {#if firings.error && live.lost == null}<p class="note warn problem">
        The annotations could not be refreshed. {firings.error}
      </p>{/if}
    {#each annotation_notes(related, range !== 'all' && 'last' in range ? live.now - range.last : -Infinity) as note (note)}
      <p class="note warn problem">{note}</p>
    {/each}
  {/if}
  <PanelGrid panels={panels.filter((panel) => !headlines.includes(panel))}>
    {#snippet cell(panel)}
      <PanelFrame
        {panel}
        alerts={alerts_of(panel.index)}
        {time_zone}
        result={data.panel(panel.index)}
        {range}
        {choose}
        select={select_in(panel.index)}
        create_alert={() => create_alert(panel.index)} />
    {/snippet}
  </PanelGrid>
  {#if selected}
    <Lazy
      load={() => import('./SourceRecords.svelte')}
      props={{
        name,
        selection: { range: chosen, variables },
        selected,
        time_zone,
        close: () => (selected = null),
        children: panel_link,
      }} />
  {/if}
  {#if !panels.length}<p class="muted">This dashboard has no panels yet. Select Edit to add one.</p>{/if}
{/if}

<!-- prettier-ignore -->
<style>
  .head { grid-template-columns: minmax(0, 1fr) fit-content(65%); }
  .links { display: flex; flex-wrap: wrap; gap: var(--s2) var(--s4); margin-bottom: var(--s3); font-size: var(--t2); }
  .toggle { display: flex; align-items: center; gap: 6px; min-height: 24px; font-size: var(--t2); }
  .problem { margin-bottom: var(--s3); }
  h1, .say, .problem { overflow-wrap: anywhere; }
  .controls { display: flex; flex-wrap: wrap; align-items: center; justify-content: flex-end; gap: var(--s2); }
  @media (max-width: 760px) {
    h1, .controls { grid-column: 1 / -1; justify-content: flex-start; }
    .controls { order: 1; margin-top: var(--s2); }
  }
</style>
