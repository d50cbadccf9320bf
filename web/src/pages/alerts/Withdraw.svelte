<!-- Withdraws the unsent messages of a pending firing. -->
<script lang="ts">
  import ActionDialog from '../../parts/ActionDialog.svelte';
  import { error_of, run_sql } from '../../lib/api.js';
  import { sql_command, sql_literal } from '../../lib/command.js';
  import type { Firing } from '../../lib/firing.js';
  import { quoted } from '../../lib/names.js';

  let { firing, done }: { firing: Firing; done: () => void } = $props();

  let is_open = $state(false);
  const statement = $derived(`ALTER ALERT ${quoted(firing.alert)} WITHDRAW FIRING ${sql_literal(firing.id)}`);
  const run = async () => {
    const error = error_of(await run_sql(statement));
    done();
    return error;
  };
</script>

{#if firing.state === 'pending' && firing.kind !== 'test'}
  <p class="mt"><button class="b" onclick={() => (is_open = true)}>Withdraw</button></p>
{/if}
{#if is_open}
  <ActionDialog title="Withdraw firing" verb="Withdraw" command={sql_command(statement)} {run} close={() => (is_open = false)}>
    <p>Its pending messages are not sent. A message that the destination has already accepted cannot be recalled.</p>
  </ActionDialog>
{/if}
