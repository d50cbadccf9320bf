<script lang="ts">
  import { group_lag, lag_time } from '../../lib/cluster.js';
  import { count, number_of, plural } from '../../lib/format.js';
  import { href_of } from '../../lib/route.svelte.js';
  import type { Row } from '../../live/panels.js';

  let { groups }: { groups: Row[] } = $props();

  const kShown = 8;
  const kLate = 60_000; // ms
  const late = (group: Row) => (number_of(group.lag_ms) ?? 0) >= kLate;
  const is_known = (group: Row) => group.lag_ms != null && !number_of(group.uncommitted_partitions);
  const how = $derived.by(() => {
    const far = groups.filter(late).length;
    return far ? `, ${count(far)} lagging` : groups.length && groups.every(is_known) ? ', none lagging' : '';
  });
</script>

<section class="s" aria-labelledby="h5">
  <header><h2 id="h5">Consumers</h2></header>
  <p><span class="fig">{count(groups.length)}</span> {groups.length === 1 ? 'consumer group' : 'consumer groups'}{how}</p>
  <table class="t">
    <thead><tr><th>Group</th><th class="n">Members</th><th class="n">Lag (records)</th><th class="n">Lag (time)</th></tr></thead>
    <tbody>
      {#each groups.slice(0, kShown) as group (group.name)}
        {const uncommitted = $derived(number_of(group.uncommitted_partitions))}
        <tr>
          <td class="m"><a href={href_of('groups', String(group.name))}>{group.name}</a></td>
          <td class="n">{count(group.members)}</td><td class="n">{group_lag(number_of(group.lag), uncommitted)}</td>
          <td class={['n', { warn: late(group) }]}>{group_lag(number_of(group.lag_ms), uncommitted, lag_time)}</td>
        </tr>
      {/each}
    </tbody>
  </table>
  {#if groups.length > kShown}<p class="note">and {plural(groups.length - kShown, 'more group')}</p>{/if}
</section>
