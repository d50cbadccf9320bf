<!-- Sends a test message to each receiver of an alert. `alert` is the text after TEST ALERT. -->
<script lang="ts">
  import ActionDialog from '../../parts/ActionDialog.svelte';
  import { run_sql } from '../../lib/api.js';
  import { sql_command } from '../../lib/command.js';
  import type { TestResult } from './definition.js';

  let { alert, done, close }: { alert: string; done: (results: TestResult[]) => void; close: () => void } = $props();

  const statement = $derived(`TEST ALERT ${alert}`);
  const run = async () => {
    const result = await run_sql(statement);
    if ('error' in result) return result.error;
    const rows = (result.value.results[0]?.rows ?? []) as [
      channel: string,
      recipient: string,
      state: string,
      detail: string | null,
    ][];
    done(rows.map(([, recipient, state, detail]) => ({ recipient, state, detail })));
    return null;
  };
</script>

<ActionDialog title="Send a test message" verb="Send" command={sql_command(statement)} {run} {close}>
  <p>Each receiver gets one real message, which is marked as a test.</p>
</ActionDialog>
