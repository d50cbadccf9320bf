<!-- The Overview page: issues that need attention, throughput, storage, consumers and SQL objects. -->
<script lang="ts">
  import Command from '../parts/Command.svelte';
  import Freshness from '../parts/Freshness.svelte';
  import Lazy from '../parts/Lazy.svelte';
  import ResourceError from '../parts/ResourceError.svelte';
  import type { Health } from '../lib/cluster.js';
  import { poll } from '../lib/resource.svelte.js';
  import { href_of } from '../lib/route.svelte.js';
  import NodeTable from './nodes/NodeTable.svelte';
  import Findings from './overview/Findings.svelte';
  import { base_path } from '../lib/base_path.js';
  import { number_of, plural } from '../lib/format.js';
  import { login } from '../lib/login.svelte.js';
  import { live } from '../live/live.svelte.js';
  import { kObjects } from '../live/objects.svelte.js';
  import { issues_of } from './overview/issues.js';
  import RecentFirings from './overview/RecentFirings.svelte';
  import Inflow from './overview/Inflow.svelte';
  import StorageUsage from './overview/StorageUsage.svelte';
  import Node from './overview/Node.svelte';
  import Objects from './overview/Objects.svelte';
  import Connectors from './overview/Connectors.svelte';
  import Consumers from './overview/Consumers.svelte';

  const [kAbout, kTopics, kGroups] = ['~about', '~topics;order=-rate;order=name', '~groups;order=-lag_ms;order=-lag'];
  $effect(() => live.subscribe([kAbout, kTopics, kGroups, kObjects]));

  const node = $derived(live.rows(kAbout)?.[0]);
  const topics = $derived(live.rows(kTopics));
  const groups = $derived(live.rows(kGroups) ?? []);
  const objects = $derived(live.rows(kObjects) ?? []);
  const health = poll<Health>(() => '/api/health');
  const is_empty = $derived(topics && !topics.length && !objects.length && !health.value?.mirrors);
  const issues = $derived(issues_of({ health: health.value, objects }));
  const problems = $derived(issues.filter(({ is_unknown }) => !is_unknown));
  const kHealthAgeMax = 30_000; // ms
  const is_stale = $derived(
    live.lost != null || health.error != null || live.now - (health.received ?? live.now) > kHealthAgeMax,
  );
  const is_loaded = $derived(health.value != null && live.rows(kObjects) != null);
  const is_complete = $derived(is_loaded && !is_stale && problems.length === issues.length && !live.panel_errors.length);
  const is_cluster = $derived((health.value?.nodes.length ?? 0) > 1);
  const disk = $derived({ used: number_of(node?.disk_used), total: number_of(node?.disk_total) ?? 0 });
</script>

<div class="head">
  <h1>Overview</h1>
  <p class="say">
    {#if is_stale}The current state of the cluster is <span class="warn">unknown</span>.
    {:else if problems.length}
      <span class={problems[0]!.tone}>{plural(problems.length, 'issue')}</span>
      {problems.length === 1 ? 'needs' : 'need'} attention.
    {:else if is_empty && !login.creates}You do not have access to any topics or views.
    {:else if is_empty}The cluster has no topics yet.
    {:else if is_complete && health.value?.acknowledged.length}No new issues.
    {:else if is_complete}No issues detected.
    {:else if health.value && (issues.length || live.panel_errors.length)}<span class="warn">Some checks</span> could not be made.
    {:else}Checking the cluster.{/if}
  </p>
  <Freshness />
</div>
<ResourceError resource={health} what="The state of the cluster" />
{#if (is_empty || !topics) && issues.length}<Findings {issues} {is_complete} {health} />{/if}

{#if is_empty && !login.creates}
  <div class="blank">
    <p>
      Ask an administrator for permissions. For example, this command grants read access to all topics with the prefix orders:
    </p>
    <Command text="weir acl allow {login.user} read topic 'orders.*'" />
  </div>
{:else if is_empty}
  <div class="blank">
    <ol>
      <li>
        <div>
          <p>Start with your own data. A file becomes a topic that you can query, chart and set alerts on.</p>
          <a class="b main" href="{href_of('topics')}?upload">Upload a CSV file</a>
        </div>
      </li>
      <li>
        <div>
          <p>Or connect your own applications.</p>
          <dl class="kv">
            <dt>Kafka clients</dt><dd><code>{node?.kafka ?? 'localhost:9092'}</code></dd>
            <dt>HTTP</dt><dd><code>{location.host}{base_path}/topics/NAME</code></dd>
          </dl>
        </div>
      </li>
    </ol>
  </div>
{:else if topics}
  <div class="over">
    <Findings {issues} {is_complete} {health} />
    <RecentFirings />

    <div class="river">
      <Inflow {topics} {is_cluster} />
      <StorageUsage {topics} {is_cluster} {disk} />
      <Consumers {groups} />
    </div>

    <Lazy load={() => import('../parts/History.svelte')} props={{}} />
    {#if health.value?.mirrors}<Lazy
        load={() => import('./overview/Mirrors.svelte')}
        props={{ mirrors: health.value.mirrors }} />{/if}
    <Connectors {objects} />
    <Objects {objects} {topics} />
    {#if health.value}
      <section class="s wide" aria-labelledby="cluster-nodes">
        <header><h2 id="cluster-nodes">Cluster</h2></header>
        <NodeTable nodes={health.value.nodes} />
      </section>
    {/if}
    {#if login.sees_node && node?.version}<Node {node} {disk} />{/if}
  </div>
{/if}
