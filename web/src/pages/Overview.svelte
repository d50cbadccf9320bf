<!-- The Overview page: issues that need attention, throughput, storage, consumers and SQL objects. -->
<script lang="ts">
  import Command from '../parts/Command.svelte';
  import Freshness from '../parts/Freshness.svelte';
  import Icon from '../parts/Icon.svelte';
  import { base_path } from '../lib/base_path.js';
  import { number_of } from '../lib/format.js';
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

  const [kAbout, kTopics, kGroups, kAlerts] = ['~about', '~topics;order=-rate;order=name', '~groups;order=-lag_ms;order=-lag', '~alerts'];
  $effect(() => live.subscribe([kAbout, kTopics, kGroups, kObjects, kAlerts]));

  const node = $derived(live.rows(kAbout)?.[0]);
  const topics = $derived(live.rows(kTopics));
  const groups = $derived(live.rows(kGroups) ?? []);
  const objects = $derived(live.rows(kObjects) ?? []);
  const is_empty = $derived(topics && !topics.length && !objects.length);
  const issues = $derived(issues_of({ node, groups, objects, alerts: live.rows(kAlerts) ?? [] }));
  const number = ['No issues', 'One issue', 'Two issues', 'Three issues', 'Four issues', 'Five issues'];
  const disk = $derived({ used: number_of(node?.disk_used), total: number_of(node?.disk_total) ?? 0 });
</script>

<div class="head">
  <h1>Overview</h1>
  {#if is_empty && !login.creates}
    <p class="say">You do not have access to any topics or views.</p>
  {:else if is_empty}
    <p class="say">The node is running and has no topics yet.</p>
  {:else if topics}
    <p class="say">
      {#if issues.length}
        {#if !issues.some(({ tone }) => tone === 'bad')}No errors.{/if}
        <span class={issues[0]!.tone}>{number[issues.length] ?? `${issues.length} issues`}</span> {issues.length === 1 ? 'needs' : 'need'} attention.
      {:else}No issues detected.{/if}
    </p>
  {/if}
  <Freshness />
</div>

{#if is_empty && !login.creates}
  <div class="blank">
    <p>Ask an administrator for permissions. For example, this command grants read access to all topics with the prefix orders:</p>
    <Command text="weir acl allow {login.user} read topic 'orders.*'" />
  </div>
{:else if is_empty}
  <div class="blank">
    <ol>
      <li>
        <div>
          <p>Run the demo: a simulated shop with a dashboard and an email alert, in under a minute. It starts its own node.</p>
          <Command text="weir demo run" />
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
    <section class="s asks" aria-labelledby="h1">
      <header><h2 id="h1">Needs attention</h2></header>
      {#each issues as issue (issue.problem)}
        <div class="ask">
          <Icon name={issue.tone} tone={issue.tone} />
          <div><p><strong>{issue.problem}</strong></p><p>{issue.remedy}</p></div>
          {#if issue.link}<a class="b" href={base_path + issue.link.to}>{issue.link.text}</a>{/if}
        </div>
      {:else}
        <p class="muted">No issues. Consumer lag, low disk space, stopped views, connector errors and failed notifications are listed here.</p>
      {/each}
    </section>
    <RecentFirings />

    <div class="river">
      <Inflow {topics} />
      <StorageUsage {topics} {disk} />
      <Consumers {groups} />
    </div>

    <Connectors {objects} />
    <Objects {objects} />
    {#if login.sees_node}<Node {node} {disk} />{/if}
  </div>
{/if}
