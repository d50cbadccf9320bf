<!-- The Pipelines page: the lineage of all SQL objects. /pipelines/OBJECT shows one object, with its upstream and downstream. -->
<script lang="ts">
  import ResourceError from '../parts/ResourceError.svelte';
  import WarningList from '../parts/WarningList.svelte';
  import { count, number_of, plural } from '../lib/format.js';
  import type { Jobs } from '../lib/jobs.js';
  import { poll } from '../lib/resource.svelte.js';
  import { href_of, route } from '../lib/route.svelte.js';
  import { schema_of, user_schemas } from '../lib/sql_schemas.js';
  import { live } from '../live/live.svelte.js';
  import Actions from './pipelines/Actions.svelte';
  import Details from './pipelines/Details.svelte';
  import Graph from './pipelines/Graph.svelte';
  import JobTable from './pipelines/JobTable.svelte';
  import List from './pipelines/List.svelte';
  import { InputRates, state_of } from './pipelines/figures.js';
  import { lineage_of, reachable, type SqlObject, type Vertex } from './pipelines/lineage.js';
  import { kTopicNames } from './sql/relations.js';

  const kInterval = 2000; // ms
  const kGraphMax = 120; // vertices; a larger graph is not readable

  const resource = poll<{ objects: SqlObject[] }>(() => '/views?flow=true', kInterval);
  const jobs = poll<Jobs>(() => '/api/jobs', kInterval);
  const mqtt = poll<{ topics: string[] }>(() => '/api/mqtt');
  $effect(() => live.subscribe([kTopicNames]));
  // An object may be selected far down in the table.
  $effect(() => {
    void route.id;
    scrollTo(0, 0);
  });

  const objects = $derived(resource.value?.objects);
  const all = $derived(lineage_of(objects ?? [], mqtt.value?.topics ?? []));
  const selected = $derived(all.find(({ object }) => object?.name === route.id));

  // The schemas are read again when the prefixes of the objects' names change.
  let schemas = $state.raw<string[]>([]);
  let chosen_schema = $state('');
  const prefixes = $derived([...new Set(objects?.flatMap(({ name }) => /^[^.]*\./.exec(name) ?? []))].sort().join());
  $effect(() => {
    const stop = new AbortController();
    if (prefixes) void user_schemas(stop.signal).then((names) => stop.signal.aborted || (schemas = names));
    else schemas = [];
    return () => stop.abort();
  });
  const schema = $derived(!selected && schemas.length && ['public', ...schemas].includes(chosen_schema) ? chosen_schema : '');
  const is_in_schema = (name: string) => !schema || schema_of(name, schemas) === schema;
  const is_chosen = ({ object }: Vertex) => object != null && is_in_schema(object.name);

  const shown = $derived.by(() => {
    if (schema) return all.filter((one) => (one.object ? is_chosen(one) : [...one.inputs, ...one.outputs].some(is_chosen)));
    if (!selected) return all;
    const [upstream, downstream] = [reachable(selected, 'inputs'), reachable(selected, 'outputs')];
    return all.filter((vertex) => upstream.has(vertex) || downstream.has(vertex));
  });

  const input_rates = new InputRates();
  const object_rates = $derived(input_rates.update(objects ?? [], performance.now()));
  const topic_rates = $derived(new Map((live.rows(kTopicNames) ?? []).map(({ name, rate }) => [name, number_of(rate)])));
  const rate_of = ({ name, kind, object }: Vertex): number | null => {
    const topic = kind === 'topic' ? name : kind === 'sink' ? null : object?.topic;
    return (topic != null ? topic_rates.get(topic) : object && object_rates.get(name)) ?? null;
  };

  const states = $derived(all.flatMap(({ object }) => (object ? [state_of(object)] : [])));
  const warnings = $derived(selected ? [] : (objects ?? []).flatMap((object) => object.warning_objects ?? []));
  const problems = $derived(states.filter(({ tone }) => tone));
</script>

<div class="head">
  {#if route.id == null}
    <h1>Pipelines</h1>
    {#if resource.error}<p class="say">The state of the pipelines is unknown.</p>
    {:else if states.length}
      <p class="say">
        {plural(states.length, 'object')}.
        {#if problems.length}
          <span class={problems.some(({ tone }) => tone === 'bad') ? 'bad' : 'warn'}>
            {count(problems.length)}
            {problems.length === 1 ? 'needs' : 'need'} attention.
          </span>
        {:else}None needs attention.{/if}
      </p>
    {:else if objects}<p class="say">No pipelines yet.</p>{/if}
  {:else}
    <h1><a href={href_of('pipelines')}>Pipelines</a> / {route.id}</h1>
    {#if selected?.object}
      {const { text, tone } = $derived(state_of(selected.object))}
      <p class="say">
        <code>{selected.name}</code>
        {#if resource.error}is in an unknown state.
        {:else if text}{text.startsWith('has') ? '' : 'is'} <span class={tone}>{text}</span>.
        {:else}is {selected.kind === 'endpoint' ? 'an' : 'a'} {selected.kind}.{/if}
      </p>
    {:else if objects}<p class="say">There is no object <code>{route.id}</code>.</p>{/if}
  {/if}
</div>
<ResourceError {resource} what="The pipelines" />
{#if !resource.error}<ResourceError resource={mqtt} what="The topics of MQTT clients" />{/if}

{#if objects && selected?.object}
  {#key selected.id}
    <div class="status">
      {#if selected.object.warning_objects}<WarningList warnings={selected.object.warning_objects} />
      {:else if selected.object.reason}<p class="bad">{selected.object.reason}</p>{/if}
      <Actions object={selected.object} {objects} refresh={() => resource.refresh()} />
    </div>
  {/key}
{/if}

{#if route.id == null && schemas.length}
  <label class="row schema">
    Schema
    <select bind:value={chosen_schema}>
      <option value="">All schemas</option>
      {#each ['public', ...schemas] as name (name)}<option>{name}</option>{/each}
    </select>
  </label>
{/if}

{#if objects && route.id != null && !selected}
  <div class="blank"><p>It may have been dropped, or you may not have the permission to describe it.</p></div>
{:else if shown.length}
  {#if shown.length <= kGraphMax}<Graph vertices={shown} {selected} {rate_of} />
  {:else}<p class="note large">
      The graph is shown for up to {kGraphMax} objects and topics. Select an object to see its upstream and downstream.
    </p>{/if}
  {#if warnings.length}<WarningList {warnings} />{/if}
  {#if selected?.object}
    {#key selected.id}<Details object={selected.object} rate={rate_of(selected)} />{/key}
  {/if}
  <JobTable
    resource={jobs}
    title={selected ? 'Job' : 'Jobs'}
    is_shown={(job) => (selected ? job.objects.includes(selected.name) : !schema || job.objects.some(is_in_schema))} />
  <section class="s">
    <header><h2>{selected ? 'Upstream and downstream' : 'Objects and topics'}</h2></header>
    <List vertices={shown} {rate_of} />
  </section>
{:else if schema}
  <div class="blank"><p>The schema <code>{schema}</code> has no objects.</p></div>
{:else if objects}
  <div class="blank">
    <p>
      This page shows how data flows from connectors, MQTT clients and topics through views to sinks, alerts, dashboards and
      endpoints.
    </p>
    <p>
      To start, open a <a href={href_of('topics')}>topic</a> and chart it, or create a source and a view in the
      <a href={href_of('sql')}>SQL editor</a>.
    </p>
  </div>
{/if}

<!-- prettier-ignore -->
<style>
  .head, .status { overflow-wrap: anywhere; }
  .status { display: grid; gap: var(--s2); margin: calc(-1 * var(--s3)) 0 var(--s5); }
  .schema, .large { margin-bottom: var(--s3); }
</style>
