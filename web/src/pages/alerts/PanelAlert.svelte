<!-- The form for a new alert on the panel that `query` names, once its first result has described its columns. -->
<script lang="ts">
  import SqlError from '../../parts/SqlError.svelte';
  import { flag_option } from '../../dashboards/model.js';
  import { DashboardData } from '../../dashboards/panel_data.svelte.js';
  import { kVariablePrefix, range_in, variables_in } from '../../dashboards/selection.js';
  import { bound_value } from '../../dashboards/variables.js';
  import { browser_zone } from '../../dashboards/zone.js';
  import AlertForm from './AlertForm.svelte';
  import { new_definition, type Definition } from './definition.js';
  import { default_choice, type PanelCondition, type WatchedPanel } from './panel_choice.js';

  let { query }: { query: URLSearchParams } = $props();

  const unused_name = (name: string, taken: string[]): string => (taken.includes(name) ? unused_name(`${name}_`, taken) : name);

  const data = new DashboardData();
  let form = $state.raw<{ condition: PanelCondition; initial: Definition } | null>(null);
  const index = $derived(Number(query.get('panel')));
  const requested = $derived(range_in(query));
  const range = $derived(requested === 'invalid' ? null : requested);
  const variables = $derived(variables_in(query));
  const error = $derived(data.error ?? data.panel(index)?.error);

  $effect(() => (form ? undefined : data.subscribe(query.get('dashboard')!, { range, variables })));
  $effect(() => {
    const [dashboard, result] = [data.definition, data.panel(index)];
    const panel = dashboard?.panels[index];
    if (form || error || !dashboard || !panel?.sql || !result) return;
    const bindings = dashboard.variables.map((one) => ({
      name: one.name,
      type: one.type,
      value: bound_value(one, query.get(kVariablePrefix + one.name)),
    }));
    const last =
      range === 'all' ? null : !range ? dashboard.time_range_ms || null : 'last' in range ? range.last : range.to - range.from;
    const named_zone = dashboard.options.time_zone;
    const time_zone = named_zone ?? browser_zone;
    const initial = new_definition('', time_zone);
    initial.options.history = 'skip';
    if (named_zone && named_zone !== 'UTC') initial.options.query_time_zone = named_zone;
    const names: string[] = [];
    for (const { name } of result.columns) names.push(unused_name(name, names));
    const columns = result.columns.map((column, i) => ({ ...column, name: names[i]! }));
    const { kind, title, sql, options, is_append_only } = panel;
    const watched: WatchedPanel = { kind, title, sql, columns, bindings, time_zone, is_append_only };
    if (result.columns.some(({ name }, i) => name !== names[i])) watched.is_renamed = true;
    if (flag_option(options, 'stacked')) watched.is_stacked = true;
    form = {
      initial,
      condition: { mode: 'threshold', choice: default_choice(watched, options, result.rows, last), panel: watched },
    };
  });
</script>

{#if form}
  <AlertForm {...form} />
{:else if error}
  <SqlError {error} />
{:else if data.definition && !data.definition.panels[index]?.sql}
  <p class="blank">This panel does not exist or has no query.</p>
{:else}
  <p class="muted">Loading the panel…</p>
{/if}
