<!-- The issues that need attention, followed by the checks that could not be made. -->
<script lang="ts">
  import Icon from '../../parts/Icon.svelte';
  import { base_path } from '../../lib/base_path.js';
  import { count } from '../../lib/format.js';
  import type { Issue } from './issues.js';

  let { issues, is_complete }: { issues: Issue[]; is_complete: boolean } = $props();

  const kShown = 10;
  let shows_all = $state(false);
</script>

<section class="s asks" aria-labelledby="h1">
  <header><h2 id="h1">Needs attention</h2></header>
  {#each shows_all ? issues : issues.slice(0, kShown) as issue, index (index)}
    <div class="ask">
      {#if issue.is_unknown}<Icon name="wait" />{:else}<Icon name={issue.tone} tone={issue.tone} />{/if}
      <div><p><strong>{issue.problem}</strong></p><p>{issue.remedy}</p></div>
      {#if issue.link}<a class="b" href={base_path + issue.link.to}>{issue.link.text}</a>{/if}
    </div>
  {:else}
    <p class="muted">
      {is_complete ? 'No issues. Nodes, disks, replication, groups, views, connectors and alerts were checked.' : 'The checks have no current result.'}
    </p>
  {/each}
  {#if !shows_all && issues.length > kShown}<button class="l" onclick={() => (shows_all = true)}>Show all {count(issues.length)}</button>{/if}
</section>

<style>
  .ask p { overflow-wrap: anywhere; }
</style>
