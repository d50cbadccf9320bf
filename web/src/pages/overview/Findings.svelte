<!-- The issues that need attention, followed by the checks that could not be made and the acknowledged findings. -->
<script lang="ts">
  import Icon from '../../parts/Icon.svelte';
  import Lazy from '../../parts/Lazy.svelte';
  import { base_path } from '../../lib/base_path.js';
  import type { Finding, Health } from '../../lib/cluster.js';
  import { count, moment, plural } from '../../lib/format.js';
  import type { Resource } from '../../lib/resource.svelte.js';
  import { live } from '../../live/live.svelte.js';
  import { of_finding, type Issue } from './issues.js';

  let { issues, is_complete, health }: { issues: Issue[]; is_complete: boolean; health: Resource<Health> } = $props();

  const kShown = 10;
  let shows_all = $state(false);
  let selected = $state.raw<Finding | null>(null);
  const acknowledged = $derived(health.value?.acknowledged ?? []);
</script>

{#snippet row({ is_unknown, tone, problem, remedy, link, finding }: Issue)}
  {const at = $derived(finding?.acknowledged_at)}
  {const warnings = $derived(finding?.warnings ?? [])}
  <div class="ask">
    {#if at != null}<Icon name="tick" />{:else if is_unknown}<Icon name="wait" />{:else}<Icon name={tone} {tone} />{/if}
    <div>
      <p
        >{#if finding?.title}<strong>{finding.title}</strong>: {finding.what}{:else}<strong>{problem}</strong>{/if}</p>
      {#if at != null}<p>
          Acknowledged{finding?.acknowledged_by ? ` by ${finding.acknowledged_by}` : ''} at {moment(at, live.now)}
        </p>
      {:else}<p>
          {remedy}
        </p>{/if}
      {#if warnings.length > 1}
        <details>
          <summary>The warning of each object</summary>
          <ul>
            {#each warnings as warning, i (i)}<li>{warning}</li>{/each}
          </ul>
        </details>
      {/if}
    </div>
    <div class="buttons">
      {#if link}<a class="b" href={base_path + link.to}>{link.text}</a>{/if}
      {#if finding?.acknowledgeable}<button class="b" onclick={() => (selected = finding)}
          >{at == null ? 'Acknowledge' : 'Reopen'}</button
        >{/if}
    </div>
  </div>
{/snippet}

<section class="s asks" aria-labelledby="h1">
  <header><h2 id="h1">Needs attention</h2></header>
  {#each shows_all ? issues : issues.slice(0, kShown) as issue, index (index)}
    {@render row(issue)}
  {:else}
    <p class="muted">
      {#if is_complete}No {acknowledged.length ? 'new issues' : 'issues'}. Nodes, disks, replication, groups, views, connectors
        and alerts were checked.
      {:else}The checks have no current result.{/if}
    </p>
  {/each}
  {#if !shows_all && issues.length > kShown}<button class="l" onclick={() => (shows_all = true)}>
      Show all {count(issues.length)}
    </button>{/if}
  {#if acknowledged.length}
    <details class="acknowledged">
      <summary>{plural(acknowledged.length, 'acknowledged finding')}</summary>
      {#each acknowledged as finding, index (index)}{@render row(of_finding(finding))}{/each}
    </details>
  {/if}
  {#if selected}<Lazy
      load={() => import('./Acknowledge.svelte')}
      props={{ finding: selected, health, close: () => (selected = null) }} />{/if}
</section>

<!-- prettier-ignore -->
<style>
  .ask p, li { overflow-wrap: anywhere; }
  summary, li { color: var(--muted); font-size: var(--t2); padding: var(--s1) 0; }
  summary { cursor: pointer; }
  .buttons { display: flex; flex-direction: column; gap: 0 var(--s2); }
  @media (max-width: 760px) { .buttons { flex-direction: row; grid-column: 2; } }
</style>
