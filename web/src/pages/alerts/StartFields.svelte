<!-- The option `notify_existing`, and what a dry run of `statement` says about the start of a new alert. -->
<script lang="ts">
  import { run_sql, type Change } from '../../lib/api.js';

  let { options = $bindable(), statement }: { options: Record<string, string>; statement: string | null } = $props();

  const kTypingPause = 800; // ms without a change before the dry run

  const only_new = $derived(options.notify_existing === 'false');
  const set = (checked: boolean) => {
    if (checked) options.notify_existing = 'false';
    else delete options.notify_existing;
  };

  let counted = $state.raw<{ sql: string; change?: Change }>();
  let is_counting = $state(false); // a dry run reads the records, so only one runs at a time
  const count = async (sql: string) => {
    is_counting = true;
    const result = await run_sql(sql, { dry_run: true });
    counted = { sql, change: 'error' in result ? undefined : result.value.changes?.find((change) => change.start) };
    is_counting = false;
  };
  $effect(() => {
    const sql = statement;
    if (sql == null || only_new || is_counting || sql === counted?.sql) return;
    const timer = setTimeout(() => void count(sql), kTypingPause);
    return () => clearTimeout(timer);
  });
</script>

<div class="alert-start">
  <label class="check"><input type="checkbox" bind:checked={() => only_new, set} />Notify only new rows</label>
  <p class="note" aria-live="polite">
    {#if only_new}Nothing is sent for rows that exist already.
    {:else if statement != null && counted?.sql !== statement}Counting the messages that would go out at once…
    {:else if statement != null}
      <span class={{ warn: counted?.change?.messages_at_once !== 0 }}
        >{counted?.change?.start ?? 'could not count the messages that would go out at once'}.</span>
    {/if}
  </p>
</div>

<!-- prettier-ignore -->
<style>
  p::first-letter { text-transform: uppercase; }
</style>
