<!-- The classic, consumer, share and streams groups, with their lag. -->
<script lang="ts">
  import Command from '../../parts/Command.svelte';
  import ListTable from '../../parts/ListTable.svelte';
  import ResourceError from '../../parts/ResourceError.svelte';
  import { group_lag, lag_time, type GroupSummary } from '../../lib/cluster.js';
  import { weir_command } from '../../lib/command.js';
  import { count, plural } from '../../lib/format.js';
  import { poll } from '../../lib/resource.svelte.js';
  import { href_of } from '../../lib/route.svelte.js';

  const kLate = 60_000; // ms
  const resource = poll<{ groups: GroupSummary[]; warnings: string[] }>(() => '/api/groups');
  let filter = $state('');
  let order = $state<'name' | 'lag' | 'lag_ms'>('name');

  const all = $derived(resource.value?.groups ?? []);
  const late = $derived(all.filter(({ lag_ms }) => (lag_ms ?? 0) >= kLate).length);
  const shown = $derived.by(() => {
    const [text, key] = [filter.trim().toLowerCase(), order];
    const found = all.filter((one) =>
      [one.name, one.type, one.state, ...one.topics].some((word) => word.toLowerCase().includes(text)),
    );
    return key === 'name' ? found : found.sort((a, b) => (b[key] ?? -1) - (a[key] ?? -1));
  });
</script>

<div class="head">
  <h1>Groups</h1>
  <p class="say">
    {#if resource.error}The state of the groups is <span class="warn">unknown</span>.
    {:else if !resource.value}Loading the groups.
    {:else}
      {resource.value.warnings.length ? 'At least' : ''} <b>{plural(all.length, 'group')}</b>.
      {#if late}<span class="warn">{count(late)}</span> {late === 1 ? 'is' : 'are'} a minute or more behind.{/if}
    {/if}
  </p>
</div>
<ResourceError {resource} what="The groups" />
{#each resource.value?.warnings ?? [] as warning, i (i)}<p class="stop">The list is incomplete: {warning}</p>{/each}

{#if all.length}
  <section class="s">
    <p class="row filters">
      <input type="search" aria-label="Filter" placeholder="Filter" bind:value={filter} />
      <select aria-label="Order" bind:value={order}>
        <option value="name">By name</option><option value="lag">By lag in records</option><option value="lag_ms">
          By lag in time
        </option>
      </select>
    </p>
    <ListTable
      label="Groups"
      rows={shown}
      columns={[
        ['Group', null],
        ['Lag (records)', 110, true],
        ['Lag (time)', 110, true],
        ['Type', 100],
        ['State', 160],
        ['Members', 70, true],
        ['Topics', null],
      ]}>
      {#snippet cells(group)}
        <td class="m"><a href={href_of('groups', group.name)}>{group.name || '""'}</a></td>
        <td class="n">{group_lag(group.lag, group.uncommitted_partitions)}</td>
        <td class={['n', { warn: (group.lag_ms ?? 0) >= kLate }]}>
          {group_lag(group.lag_ms, group.uncommitted_partitions, lag_time)}
        </td>
        <td>{group.type}</td><td class={{ warn: group.error }}>{group.error ?? group.state}</td>
        <td class="n">{count(group.member_count)}</td><td class="m">{group.topics.join(', ')}</td>
      {/snippet}
    </ListTable>
    {#if !shown.length}<p class="muted">No group matches the filter.</p>{/if}
  </section>
{:else if resource.value}
  <div class="blank">
    <p>A group appears here when a consumer joins it, if you have permission to describe it. For example:</p>
    <Command text={weir_command('consume', 'orders', '--group', 'billing')} />
  </div>
{/if}

<!-- prettier-ignore -->
<style>
  .filters { margin-bottom: var(--s3); }
</style>
