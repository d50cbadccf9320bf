<!-- The page of one topic: its actions, and tabs for its records, partitions, groups, history and configuration. -->
<script lang="ts">
  import ActionDialog from '../../parts/ActionDialog.svelte';
  import Lazy from '../../parts/Lazy.svelte';
  import Tabs from '../../parts/Tabs.svelte';
  import { error_of, send_json } from '../../lib/api.js';
  import { named_command } from '../../lib/command.js';
  import { bytes, count, number_of, short } from '../../lib/format.js';
  import { href_of, route } from '../../lib/route.svelte.js';
  import { topic_path } from '../../lib/topic.js';
  import type { Row } from '../../live/panels.js';
  import Configuration from './Configuration.svelte';
  import Groups from './Groups.svelte';
  import Partitions from './Partitions.svelte';
  import Produce from './Produce.svelte';
  import Records from './Records.svelte';
  import { editable_sql_of, parse_search_params } from './search_params.js';

  let { name, now }: { name: string; now: Row | undefined } = $props();

  const tiered = $derived(now?.tiered_bytes == null ? 'tiered size unknown' : `${bytes(now.tiered_bytes)} tiered`);
  const sizes = $derived(now?.storage === 'tiered' ? ` (${bytes(now.bytes)} local, ${tiered})` : '');

  const tabs = $derived(
    ['Records', 'Partitions', 'Groups', 'History', 'Configuration'].map((title, i) => {
      const id = title.toLowerCase();
      return { id, title, href: href_of('topics', name) + (i ? `?tab=${id}` : '') };
    }),
  );
  const tab = $derived(tabs.find(({ id }) => id === route.query.get('tab'))?.id ?? 'records');

  let dialog = $state<'produce' | 'delete' | null>(null);
  let revision = $state(0);
  const close = () => (dialog = null);
  const remove = async () => {
    const error = error_of(await send_json('DELETE', topic_path(name)));
    if (error == null) route.go('/topics');
    return error;
  };
</script>

<div class="head">
  <h1><a href={href_of('topics')}>Topics</a> / <code>{name}</code></h1>
  {#if now && number_of(now.records)}<p class="say">
      <b>{count(now.rate)}</b> records per second, {short(now.records)} retained{sizes}.
    </p>
  {:else}<p class="say">Topic <code>{name}</code></p>{/if}
  <div class="actions">
    <button class="b main" onclick={() => route.set_query({ chart: '' })}>Chart this</button>
    <button class="b" onclick={() => (dialog = 'produce')}>Produce a record</button>
    <a class="b" href="{href_of('sql')}#{encodeURIComponent(editable_sql_of(name, parse_search_params(route.rest)))}">
      Open in SQL
    </a>
    <button class="b" onclick={() => (dialog = 'delete')}>Delete topic</button>
  </div>
</div>
{#if now?.tier_error}<p class="note warn">Tiered storage fails: {now.tier_error}</p>{/if}

<Tabs label="Parts of the topic" {tabs} current={tab} />
{#if tab === 'partitions'}<Partitions {name} />
{:else if tab === 'groups'}<Groups {name} />
{:else if tab === 'history'}<Lazy load={() => import('../../parts/History.svelte')} props={{ topic: name }} />
{:else if tab === 'configuration'}<Configuration {name} />
{:else}<Records {name} {now} {revision} />{/if}

{#if route.query.has('chart')}
  <Lazy
    load={() => import('../../dashboards/chart/ChartThis.svelte')}
    props={{ topic: name, close: () => route.set_query({ chart: null }) }} />
{/if}
{#if dialog === 'produce'}<Produce {name} done={() => ++revision} {close} />{/if}
{#if dialog === 'delete'}
  <ActionDialog
    title="Delete topic"
    verb="Delete"
    confirm={name}
    command={named_command(['topic', 'delete'], name)}
    run={remove}
    {close}>
    <p>
      All records of <code>{name}</code>
      are deleted permanently. Consumers, views and alerts that read it receive no more records.
    </p>
  </ActionDialog>
{/if}

<!-- prettier-ignore -->
<style>
  .head { margin-bottom: var(--s3); overflow-wrap: anywhere; }
  .actions { display: flex; flex-wrap: wrap; gap: var(--s2); grid-area: 1 / 2 / 3; align-self: start; }
  @media (max-width: 960px) { .actions { grid-area: auto / 1 / auto / -1; margin-top: var(--s2); } }
</style>
