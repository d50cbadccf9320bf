<!-- Resets the offsets of a group. It stores exactly the offsets of its preview. -->
<script lang="ts">
  import ActionDialog from '../../parts/ActionDialog.svelte';
  import Field from '../../parts/Field.svelte';
  import ListTable from '../../parts/ListTable.svelte';
  import { error_of, send_json } from '../../lib/api.js';
  import { group_path, offset_text, type Group, type TopicPartition } from '../../lib/cluster.js';
  import { count } from '../../lib/format.js';
  import { reset_command } from './commands.js';

  type Planned = TopicPartition & { committed: string | null; offset: string; lag: number };
  let { group, close, changed }: { group: Group; close: () => void; changed: () => Promise<void> } = $props();

  const kTypingPause = 200; // ms
  let to = $state('earliest');
  let number = $state('');
  let time = $state('');
  let topic = $state('');
  let partitions = $state('');
  let plan = $state.raw<Planned[] | null>(null);
  let problem = $state<string | null>(null);

  const path = $derived(group_path(group.name));
  const at = $derived(Date.parse(time));
  const value = $derived(to === 'time' ? (Number.isNaN(at) ? '' : String(at)) : number.trim().replace(/^\+/, ''));
  const indexes = $derived(topic ? partitions.split(/[\s,]+/).filter(Boolean) : []);
  const is_complete = $derived(to === 'earliest' || to === 'latest' || value !== '');
  const target = $derived.by(() => {
    if (to === 'time') return ['--to-datetime', value ? new Date(at).toISOString() : 'TIME'];
    return to === 'shift' ? ['--shift-by', value || 'N'] : to === 'offset' ? ['--to-offset', value || 'N'] : [`--to-${to}`];
  });
  const command = $derived(reset_command(group, target, indexes.length ? `${topic}:${indexes.join(',')}` : topic));

  $effect(() => {
    const [url, body] = [
      `${path}/reset-preview`,
      { to, value, topic: topic || undefined, partitions: indexes.length ? indexes : undefined },
    ];
    plan = problem = null;
    if (!is_complete) return;
    let is_current = true;
    const preview = async () => {
      const result = await send_json<{ offsets: Planned[] }>('POST', url, body);
      if (!is_current) return;
      if ('error' in result) problem = result.error;
      else plan = result.value.offsets;
    };
    const timer = setTimeout(() => void preview(), kTypingPause);
    return () => {
      is_current = false;
      clearTimeout(timer);
    };
  });

  const run = async () => {
    const error = error_of(await send_json('PUT', `${path}/offsets`, { offsets: plan }));
    await changed();
    return error;
  };
</script>

<ActionDialog
  title="Reset offsets"
  verb="Reset"
  {command}
  {run}
  {close}
  confirm={group.name}
  disabled={!plan || group.members.length > 0}
  wide>
  {#if group.members.length}<p class="warn">The group is in use. Stop its members before you reset its offsets.</p>{/if}
  <Field label="Reset to">
    <select bind:value={to}>
      <option value="earliest">The earliest offset</option><option value="latest">The latest offset</option>
      <option value="time">A time</option><option value="offset">An offset</option>
      <option value="shift">The committed offset plus a number</option>
    </select>
  </Field>
  {#if to === 'time'}<Field label="Time" hint="In your time zone.">
      <input type="datetime-local" step="1" bind:value={time} />
    </Field>
  {:else if to === 'offset'}<Field label="Offset"><input type="text" bind:value={number} /></Field>
  {:else if to === 'shift'}<Field label="Records" hint="A negative number reads records again.">
      <input type="text" bind:value={number} />
    </Field>{/if}
  <Field label="Topic">
    <select bind:value={topic}>
      <option value="">All topics of the group</option>
      {#each group.topics as name (name)}<option value={name}>{name}</option>{/each}
    </select>
  </Field>
  {#if topic}<Field label="Partitions" hint="For example 0, 2. Leave empty for all.">
      <input type="text" bind:value={partitions} />
    </Field>{/if}
  {#if problem}<p class="bad" role="alert">{problem}</p>
  {:else if plan}
    <ListTable
      label="Preview"
      rows={plan}
      columns={[
        ['Partition', 130],
        ['Committed', 95, true],
        ['New offset', 95, true],
        ['New lag', null, true],
      ]}>
      {#snippet cells(row)}
        <td class="m" title="{row.topic}-{row.partition}">{row.topic}-{row.partition}</td><td class="n">
          {offset_text(row.committed)}
        </td>
        <td class="n">{offset_text(row.offset)}</td><td class="n">{count(row.lag)}</td>
      {/snippet}
    </ListTable>
  {:else}<p class="muted">{is_complete ? 'Loading the preview.' : 'Enter a value to see the preview.'}</p>{/if}
</ActionDialog>
