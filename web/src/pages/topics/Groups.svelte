<!-- The groups that read a topic, with their lag in it. -->
<script lang="ts">
  import FilteredTable from '../../parts/FilteredTable.svelte';
  import ResourceError from '../../parts/ResourceError.svelte';
  import Warning from '../../parts/Warning.svelte';
  import { group_lag } from '../../lib/cluster.js';
  import { poll } from '../../lib/resource.svelte.js';
  import { href_of } from '../../lib/route.svelte.js';
  import { topic_path } from '../../lib/topic.js';

  let { name }: { name: string } = $props();

  type TopicGroup = { name: string; state: string; lag: number | null; uncommitted_partitions: number };
  const kWarningsMax = 3;
  const resource = poll<{ groups: TopicGroup[]; warnings: string[] }>(() => topic_path(name) + '/groups');
</script>

<ResourceError {resource} what="The groups" />
{#if resource.value}
  {const { groups, warnings } = $derived(resource.value)}
  {#if warnings.length}<Warning text={['This list may be incomplete:', ...warnings.slice(0, kWarningsMax)].join('\n')} />{/if}
  <FilteredTable
    label="groups"
    items={groups}
    text_of={(group) => group.name}
    empty="No group that you may see has members or committed offsets in this topic.">
    {#snippet head()}<th>Group</th><th>State</th><th class="n">Lag in this topic</th>{/snippet}
    {#snippet row(group)}
      <td class="m"><a href={href_of('groups', group.name)}>{group.name}</a></td><td>{group.state}</td>
      <td class="n">{group_lag(group.lag, group.uncommitted_partitions)}</td>
    {/snippet}
  </FilteredTable>
{/if}
