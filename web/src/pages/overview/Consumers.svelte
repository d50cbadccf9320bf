<script lang="ts">
  import { count, duration, number_of, plural } from '../../lib/format.js';
  import { href_of } from '../../lib/route.svelte.js';
  import type { Row } from '../../live/panels.js';

  let { groups }: { groups: Row[] } = $props();

  const kShown = 8;
  const kLate = 60_000; // ms
  const late = (group: Row) => (number_of(group.lag_ms) ?? 0) >= kLate;
  const how = $derived.by(() => {
    const far = groups.filter(late).length;
    return far ? `, ${count(far)} lagging` : groups.length && groups.every(({ lag_ms }) => lag_ms != null) ? ', none lagging' : '';
  });
  const behind = (group: Row) => {
    const ms = number_of(group.lag_ms);
    const lag = number_of(group.lag);
    return ms != null ? duration(ms) : lag === 0 ? 'none' : lag == null ? '-' : plural(lag, 'record');
  };
</script>

<section class="s" aria-labelledby="h5">
  <header><h2 id="h5">Consumers</h2></header>
  <p><span class="fig">{count(groups.length)}</span> {groups.length === 1 ? 'consumer group' : 'consumer groups'}{how}</p>
  <table class="t">
    <thead><tr><th>Group</th><th class="n">Members</th><th class="n">Lag (records)</th><th class="n">Lag (time)</th></tr></thead>
    <tbody>
      {#each groups.slice(0, kShown) as group (group.name)}
        <tr>
          <td class="m"><a href={href_of('groups', String(group.name))}>{group.name}</a></td>
          <td class="n">{count(group.members)}</td><td class="n">{count(group.lag)}</td>
          <td class="n" class:warn={late(group)}>{behind(group)}</td>
        </tr>
      {/each}
    </tbody>
  </table>
  {#if groups.length > kShown}<p class="note">and {plural(groups.length - kShown, 'more group')}</p>{/if}
</section>
