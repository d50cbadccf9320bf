<!-- Why a group rebalanced. Only a Weir node that coordinates the group knows that. -->
<script lang="ts">
  import type { Group } from '../../lib/cluster.js';
  import { duration, moment, utc } from '../../lib/format.js';
  import { poll } from '../../lib/resource.svelte.js';
  import { live } from '../../live/live.svelte.js';

  let { group }: { group: Group } = $props();

  type Rebalance = { began: number; what: string; who: string; took_ms: number | null };
  const history = poll<{ rebalances: Rebalance[] }>(() => `/rebalances?group=${encodeURIComponent(group.name)}`);
</script>

<section class="s" aria-labelledby="rebalances">
  <header><h2 id="rebalances">Rebalances</h2></header>
  {#if history.error && history.status === 404}
    <p class="muted">
      Only the group's coordinator, node {group.coordinator}, knows why it rebalanced. Open this page in the console of that node.
      Apache Kafka brokers do not report it.
    </p>
  {:else if history.error}<p class="warn">Unknown: {history.error}</p>
  {:else if history.value}
    <ol>
      {#each history.value.rebalances as one, index (index)}
        <li>
          <time class="muted" title={utc(one.began)}>{moment(one.began, live.now)}</time>
          {#if one.who}<code>{one.who}</code>{/if}
          {one.what} <span class="muted">({one.took_ms == null ? 'in progress' : duration(one.took_ms)})</span>
        </li>
      {:else}<li class="muted">The group has not rebalanced since this node became its coordinator.</li>{/each}
    </ol>
  {/if}
</section>

<!-- prettier-ignore -->
<style>
  li { padding: var(--s1) 0; font-size: var(--t2); overflow-wrap: anywhere; }
</style>
