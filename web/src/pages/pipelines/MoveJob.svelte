<!-- The dialog that moves a job to another node. -->
<script lang="ts">
  import ActionDialog from '../../parts/ActionDialog.svelte';
  import Field from '../../parts/Field.svelte';
  import { run_sql } from '../../lib/api.js';
  import type { Nodes } from '../../lib/cluster.js';
  import { sql_command, sql_literal } from '../../lib/command.js';
  import { job_title, member_title, type Job } from '../../lib/jobs.js';
  import { quoted } from '../../lib/names.js';
  import { poll } from '../../lib/resource.svelte.js';

  let { job, jobs, refresh, close }: { job: Job; jobs: Job[]; refresh: () => Promise<void>; close: () => void } = $props();

  const is_number = (text: string) => /^\d+$/.test(text);
  const busy = $derived(jobs.flatMap(({ owner, standbys }) => (owner == null ? standbys : [owner, ...standbys])));
  // The members of `weir sql run --group` are not brokers, so only those that have a job are known.
  const nodes = poll<Nodes>(() => (busy.every(is_number) ? '/api/nodes' : null), Infinity);
  const brokers = $derived(
    (nodes.value?.nodes ?? []).filter(({ broker, state }) => broker && state === 'up').map(({ id }) => String(id)),
  );
  const members = $derived([...new Set([...job.standbys, ...brokers, ...busy])].filter((member) => member !== job.owner));

  let chosen = $state<string | null>(null);
  const member = $derived(chosen ?? members[0] ?? ''); // empty for DEFAULT
  const sql = $derived(
    `ALTER JOB ${is_number(job.job) ? job.job : quoted(job.objects[0] ?? '')} MOVE TO ` +
      (member === '' ? 'DEFAULT' : is_number(member) ? member : sql_literal(member)),
  );

  const run = async () => {
    const reload = refresh;
    const result = await run_sql(sql);
    if ('error' in result) return result.error;
    await reload();
    return result.value.results[0]?.warning || null;
  };
</script>

<ActionDialog title="Move {job_title(job)}" verb="Move" command={sql_command(sql)} {run} {close}>
  <p>The job keeps running until the destination has its state. Jobs that are connected to it by views move with it.</p>
  <Field label="Destination" hint="The job returns to a chosen node whenever that node is available.">
    <select bind:value={() => member, (value) => (chosen = value)}>
      {#each members as one (one)}<option value={one}>{member_title(one)}{job.standbys.includes(one) ? ' (standby)' : ''}</option
        >{/each}
      <option value="">Any node{job.preferred_owner == null ? '' : ` (forget ${member_title(job.preferred_owner)})`}</option>
    </select>
  </Field>
</ActionDialog>
