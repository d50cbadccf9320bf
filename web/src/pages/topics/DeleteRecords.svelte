<!-- The dialog that deletes a topic's records before a time or an offset, or all of them. -->
<script lang="ts">
  import ActionDialog from '../../parts/ActionDialog.svelte';
  import Field from '../../parts/Field.svelte';
  import { named_command } from '../../lib/command.js';

  interface Props {
    name: string;
    partitions: number;
    send: (query: string) => Promise<string | null>;
    close: () => void;
  }
  let { name, partitions, send, close }: Props = $props();

  let kind = $state<'time' | 'offset' | 'all'>('time');
  let moment = $state(''); // in local time
  let offset = $state('');
  let partition = $state<number | null>(null);
  const ms = $derived(Date.parse(moment));
  const before = $derived(
    { time: Number.isNaN(ms) ? 'TIME' : new Date(ms).toISOString(), offset: offset || 'OFFSET', all: 'end' }[kind],
  );
  const query = $derived({ time: `before_time=${ms}`, offset: `before_offset=${offset}`, all: 'all=true' }[kind]);
  const command = $derived(
    named_command(
      ['topic', 'delete-records'],
      name,
      '--before',
      before,
      ...(partition == null ? [] : ['--partition', partition]),
    ),
  );
</script>

<ActionDialog
  title="Delete records"
  verb="Delete"
  confirm={name}
  {command}
  run={() => send(query + (partition == null ? '' : `&partition=${partition}`))}
  {close}>
  <p>The records are deleted permanently, even if a consumer has not read them. Views keep the rows that they have computed.</p>
  <Field label="Records">
    <select bind:value={kind}>
      <option value="time">Before a time</option><option value="offset">Before an offset</option><option value="all">
        All records
      </option>
    </select>
  </Field>
  {#if kind === 'time'}<Field label="Time" hint="In your time zone.">
      <input type="datetime-local" step="1" required bind:value={moment} />
    </Field>
  {:else if kind === 'offset'}
    <Field label="Offset" hint="The first offset to keep.">
      <input type="text" inputmode="numeric" pattern="[0-9]+" required bind:value={offset} />
    </Field>
  {/if}
  <Field label="Partition">
    <input type="number" min="0" max={partitions - 1} placeholder="All partitions" bind:value={partition} />
  </Field>
</ActionDialog>
