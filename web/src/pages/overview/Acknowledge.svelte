<!-- The dialog that acknowledges a finding, or reopens an acknowledged one. -->
<script lang="ts">
  import ActionDialog from '../../parts/ActionDialog.svelte';
  import type { Finding, Health } from '../../lib/cluster.js';
  import { curl } from '../../lib/curl.js';
  import type { Resource } from '../../lib/resource.svelte.js';

  let { finding, health, close }: { finding: Finding; health: Resource<Health>; close: () => void } = $props();

  const is_open = $derived(finding.acknowledged_at == null);
  const verb = $derived(is_open ? 'Acknowledge' : 'Reopen');
  const method = $derived(is_open ? 'PUT' : 'DELETE');
  const path = $derived(`/api/findings/${finding.id}/acknowledgement`);
</script>

<ActionDialog title="{verb} finding" {verb} command="{curl(path)} -X {method}" run={() => health.change(method, path)} {close}>
  <p>The {finding.what}.</p>
  <p class="muted">
    {#if is_open}This applies to all users and to <code>weir doctor</code>, until another record is omitted. Query results keep
      their warnings.
    {:else}The finding needs attention again, for all users.{/if}
  </p>
</ActionDialog>
