<!-- The partitions of a topic, with the actions that add partitions and delete records. -->
<script lang="ts">
  import ActionDialog from '../../parts/ActionDialog.svelte';
  import Field from '../../parts/Field.svelte';
  import ResourceError from '../../parts/ResourceError.svelte';
  import VirtualTable from '../../parts/VirtualTable.svelte';
  import Warning from '../../parts/Warning.svelte';
  import { offset_text } from '../../lib/cluster.js';
  import { named_command } from '../../lib/command.js';
  import { bytes, plural } from '../../lib/format.js';
  import { poll } from '../../lib/resource.svelte.js';
  import { topic_path } from '../../lib/topic.js';
  import DeleteRecords from './DeleteRecords.svelte';
  import Holds, { type Hold } from './Holds.svelte';

  interface Partition {
    partition: number;
    leader: number | null;
    replicas: number[];
    isr: number[];
    first: string | null;
    next: string | null;
    bytes: number | null;
    tiered_bytes?: number | null;
    tier_error?: string | null;
    holds?: Hold[];
  }

  let { name }: { name: string } = $props();

  const path = $derived(topic_path(name) + '/partitions');
  const resource = poll<{ partitions: Partition[]; warning?: string }>(() => path);
  const partitions = $derived(resource.value?.partitions ?? []);
  const is_tiered = $derived(partitions.some((one) => 'tiered_bytes' in one));
  const sizes = $derived(is_tiered ? ['Local', 'Tiered'] : ['Size']);
  const is_degraded = ({ leader, replicas, isr }: Partition) => leader == null || isr.length < replicas.length;
  const degraded = $derived(partitions.filter(is_degraded));
  let only_degraded = $state(false);
  const shown = $derived(only_degraded && degraded.length ? degraded : partitions);
  let chosen = $state<number | null>(null);

  let dialog = $state<'add' | 'delete' | null>(null);
  let total = $state<number | null>(null);
  const close = () => (dialog = null);
  const open_add = () => ([dialog, total] = ['add', partitions.length + 1]);
</script>

<ResourceError {resource} what="The partitions" />
{#if resource.value}
  <div class="row summary">
    <p>{plural(partitions.length, 'partition')}.</p>
    {#if degraded.length}
      <label class="row warn">
        <input type="checkbox" bind:checked={only_degraded} /> Show only the {degraded.length} offline or under-replicated
      </label>
    {/if}
    <button class="b push" onclick={open_add}>Add partitions</button>
    <button class="b" onclick={() => (dialog = 'delete')}>Delete records</button>
  </div>
  <Warning text={resource.value.warning} />
  <Holds holds={partitions.flatMap((one) => one.holds ?? [])} />
  <VirtualTable
    label="Partitions"
    count={shown.length}
    widths={[80, 80, 130, null, 150, 150, ...sizes.map(() => 100)]}
    {chosen}
    choose={(at) => (chosen = at)}>
    {#snippet head()}
      {#each ['Partition', 'Leader', 'Replicas', 'ISR'] as title (title)}<th scope="col">{title}</th>{/each}
      {#each ['Start offset', 'End offset', ...sizes] as title (title)}<th class="n" scope="col">{title}</th>{/each}
    {/snippet}
    {#snippet row(at)}
      {const one = $derived(shown[at]!)}
      <td>{one.partition}</td><td class={{ bad: one.leader == null }}>{one.leader ?? 'offline'}</td><td
        >{one.replicas.join(', ')}</td>
      <td>
        {one.isr.join(', ')}
        {#if one.isr.length < one.replicas.length}<span class="warn">under-replicated</span>{/if}
      </td>
      <td class="n">{offset_text(one.first)}</td><td class="n">{offset_text(one.next)}</td><td class="n">{bytes(one.bytes)}</td>
      {#if is_tiered}<td class={['n', { bad: one.tier_error }]} title={one.tier_error}>{bytes(one.tiered_bytes)}</td>{/if}
    {/snippet}
  </VirtualTable>
{/if}

{#if dialog === 'add'}
  <ActionDialog
    title="Add partitions"
    verb="Add"
    confirm={name}
    command={named_command(['topic', 'alter'], name, '--partitions', total ?? 'N')}
    run={() => resource.change('POST', path, { count: total })}
    {close}>
    <Field label="Total number of partitions">
      <input type="number" required min={partitions.length + 1} bind:value={total} />
    </Field>
    <p>
      Most keys will map to a different partition. Existing records do not move, so the records of a key are no longer ordered
      across this change, and compaction keeps the key's old record. Partitions cannot be removed.
    </p>
  </ActionDialog>
{:else if dialog === 'delete'}
  <DeleteRecords
    {name}
    partitions={partitions.length}
    send={(query) => resource.change('DELETE', `${topic_path(name)}/records?${query}`)}
    {close} />
{/if}

<!-- prettier-ignore -->
<style>
  .summary { margin-bottom: var(--s3); }
</style>
