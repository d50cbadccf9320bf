<!-- One group: its lag in each partition, its members, its rebalances and the actions on it. -->
<script lang="ts">
  import ActionDialog from '../../parts/ActionDialog.svelte';
  import Field from '../../parts/Field.svelte';
  import Gauge from '../../parts/Gauge.svelte';
  import History from '../../parts/History.svelte';
  import ListTable from '../../parts/ListTable.svelte';
  import ResourceError from '../../parts/ResourceError.svelte';
  import { error_of, send_json } from '../../lib/api.js';
  import { group_path, lag_time, offset_text, type Group } from '../../lib/cluster.js';
  import { count, plural } from '../../lib/format.js';
  import { poll } from '../../lib/resource.svelte.js';
  import { href_of, path_of, route } from '../../lib/route.svelte.js';
  import { delete_command } from './commands.js';
  import Rebalances from './Rebalances.svelte';
  import ResetDialog from './ResetDialog.svelte';

  let { name }: { name: string } = $props();

  const resource = poll<Group>(() => group_path(name));
  const group = $derived(resource.value);
  const most = $derived(group?.partitions.reduce((lag, one) => Math.max(lag, one.lag ?? 0), 0) ?? 0);
  const is_caught_up = $derived(group?.partitions.every((one) => one.committed == null || one.caught_up));
  const uncommitted = $derived(group?.uncommitted_partitions ?? 0);
  let dialog = $state<'reset' | 'delete' | null>(null);
  let topic = $state(''); // whose offsets are deleted; empty for the whole group

  const close = () => (dialog = null);
  const member_name = (member: Group['members'][number] | undefined) => (member ? member.instance || member.id : '-');
  const assignment = ({ assigned }: Group['members'][number]) =>
    assigned
      .map((one, index) => (assigned[index - 1]?.topic === one.topic ? one.partition : `${one.topic} ${one.partition}`))
      .join(', ');
  const remove = async () => {
    const error = error_of(await send_json('DELETE', group_path(name) + (topic && `/offsets/${encodeURIComponent(topic)}`)));
    if (error == null && !topic) route.go(path_of('groups'));
    else await resource.refresh();
    return error;
  };
</script>

<div class="head">
  <h1><a href={href_of('groups')}>Groups</a> / {name}</h1>
  <p class="say">
    {#if resource.error && resource.status === 404}This group does not exist.
    {:else if resource.error}The lag is <span class="warn">unknown</span>.
    {:else if !group}Loading the group.
    {:else if !uncommitted && !group.partitions.some(({ committed }) => committed != null)}
      The group has no committed offsets in the topics that you may describe.
    {:else if group.lag == null || (uncommitted && is_caught_up)}The lag is <span class="warn">unknown</span>.
    {:else if is_caught_up}The group is <b>caught up</b>.
    {:else}
      The group is {uncommitted ? 'at least' : ''}
      <b>{plural(group.lag, 'record')}</b>{#if group.lag_ms}&nbsp;and <b>{lag_time(group.lag_ms)}</b>{/if} behind.
    {/if}
  </p>
</div>
<ResourceError {resource} what="The group" />

{#if group}
  <div class="cols">
    <div class="row">
      <p class="muted">
        {[`${group.type} group`, group.state, group.assignor && `assignor ${group.assignor}`].filter(Boolean).join(' · ')}
        · coordinator
        <a href={href_of('nodes', group.coordinator)}>node {group.coordinator}</a>
      </p>
      <button class="b push" onclick={() => (dialog = 'reset')}>Reset offsets</button>
      <button class="b" onclick={() => ((topic = ''), (dialog = 'delete'))}>Delete</button>
    </div>
    {#if group.error}<p class="warn">A part of the group could not be read: {group.error}</p>{/if}
    {#if group.lag && group.lag_ms == null}
      <p class="warn">
        The lag in time is unknown: the first unread record has no timestamp, has one in the future, or could not be read.
      </p>
    {/if}
    {#if uncommitted}
      <p class="warn">The lag omits {plural(uncommitted, 'assigned partition')} with records but no committed offset.</p>
    {:else if group.lag && is_caught_up}<p class="muted">
        Its lag consists only of transaction markers, aborted records or compacted offsets.
      </p>{/if}

    <History group={name} />

    {#if group.partitions.length}
      <section class="s" aria-labelledby="partitions">
        <header><h2 id="partitions">Partitions</h2></header>
        <ListTable
          label="Lag by partition"
          rows={group.partitions}
          columns={[
            ['Topic', 150],
            ['Partition', 70, true],
            ['Lag (records)', 200, true],
            ['Lag (time)', 110, true],
            ['Committed', 130, true],
            ['End', 130, true],
            ['Member', null],
          ]}>
          {#snippet cells(row)}
            <td class="m"><a href={href_of('topics', row.topic)}>{row.topic}</a></td><td class="n">{row.partition}</td>
            <td class="n">{count(row.lag)} <Gauge part={row.lag} of={most} /></td><td class="n">{lag_time(row.lag_ms)}</td>
            <td class="n">{offset_text(row.committed)}</td><td class="n">{offset_text(row.end)}</td>
            <td class="m">{member_name(group.members[row.member ?? -1])}</td>
          {/snippet}
        </ListTable>
      </section>
    {/if}

    <section class="s" aria-labelledby="members">
      <header><h2 id="members">Members</h2></header>
      {#if group.members.length}
        <ListTable
          label="Assignments"
          rows={group.members}
          columns={[
            ['Member', null],
            ['Client', 160],
            ['Host', 140],
            ['Partitions', null],
          ]}>
          {#snippet cells(member)}
            <td class="m" title={member.id}>{member_name(member)}</td><td class="m">{member.client}</td><td class="m">
              {member.host}
            </td>
            <td title={assignment(member)}>{assignment(member) || 'none'}</td>
          {/snippet}
        </ListTable>
      {:else}<p class="muted">{group.member_count == null ? 'The members are unknown.' : 'The group has no members.'}</p>{/if}
    </section>
    <Rebalances {group} />
  </div>

  {#if dialog === 'reset'}<ResetDialog {group} {close} changed={() => resource.refresh()} />
  {:else if dialog === 'delete'}
    <ActionDialog title="Delete" verb="Delete" command={delete_command(group, topic)} run={remove} {close} confirm={name}>
      <Field label="What to delete" hint="Consumers without a committed offset start where auto.offset.reset says.">
        <select bind:value={topic}>
          <option value="">The group and all its offsets</option>
          {#each group.topics as one (one)}<option value={one}>Only its offsets in {one}</option>{/each}
        </select>
      </Field>
    </ActionDialog>
  {/if}
{/if}

<!-- prettier-ignore -->
<style>
  h1 { overflow-wrap: anywhere; }
</style>
