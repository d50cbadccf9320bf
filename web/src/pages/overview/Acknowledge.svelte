<!-- The dialog that acknowledges a finding, or reopens an acknowledged one. -->
<script lang="ts">
  import ActionDialog from '../../parts/ActionDialog.svelte';
  import { error_of, run_sql } from '../../lib/api.js';
  import type { Finding, Health } from '../../lib/cluster.js';
  import type { Resource } from '../../lib/resource.svelte.js';

  let { finding, health, close }: { finding: Finding; health: Resource<Health>; close: () => void } = $props();

  const is_open = $derived(finding.acknowledged_at == null);
  const verb = $derived(is_open ? 'Acknowledge' : 'Reopen');
  const command = $derived(`ALTER WARNING '${finding.warning_ids?.join("', '")}' ${verb.toUpperCase()}`);

  // An operator who may not alter the objects can still acknowledge the finding itself, and reopening undoes both.
  const run = async () => {
    const result = await run_sql(command);
    if ('error' in result && result.sqlstate !== '42501') return result.error;
    const denial = 'value' in result ? (result.value.results[0]?.warning ?? null) : error_of(result);
    if (finding.id && (denial != null || !is_open))
      return health.change(is_open ? 'PUT' : 'DELETE', `/api/findings/${finding.id}/acknowledgement`);
    await health.refresh();
    return denial;
  };
</script>

<ActionDialog title="{verb} finding" {verb} {command} {run} {close}>
  <p>The {finding.what}.</p>
  <p class="muted">
    {#if is_open}This applies to all users and to <code>weir doctor</code>, until another record is omitted. The objects that you
      may alter also lose the warning in dashboards and SQL clients.
    {:else}The finding needs attention again, for all users.{/if}
  </p>
</ActionDialog>
