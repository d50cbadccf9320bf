<!-- The clauses of an alert that decide when and how often it notifies. `columns` are those of its query. -->
<script lang="ts">
  import Field from '../../parts/Field.svelte';
  import ColumnChoice from './ColumnChoice.svelte';
  import type { Definition } from './definition.js';

  let { alert = $bindable(), columns, has_key }: { alert: Definition; columns: string[]; has_key: boolean } = $props();

  const set_option = (name: string, value: string) => {
    if (value.trim()) alert.options[name] = value;
    else delete alert.options[name];
  };
  const default_on_resolve = $derived(alert.options.kind === 'notification' ? 'withdraw' : 'send');
  const set_on_resolve = (choice: string) => set_option('on_resolve', choice === default_on_resolve ? '' : choice);
</script>

<section class="s" aria-labelledby="form-timing">
  <header><h2 id="form-timing">Timing</h2></header>
  {#if has_key}
    <ColumnChoice
      label="Key (default: the key of the query)"
      {columns}
      bind:chosen={() => alert.key ?? [], (names) => (alert.key = names)} />
  {/if}
  <div class="fields">
    <Field label="Delay" hint="How long the condition must hold, such as 5 minutes.">
      <input type="text" bind:value={alert.delay} />
    </Field>
    <Field label="Cooldown" hint="The minimum time between two firings of one key.">
      <input type="text" bind:value={alert.cooldown} />
    </Field>
  </div>
  <div class="fields">
    <Field label="Group for" hint="Collects firings into one message, such as 30 seconds.">
      <input type="text" bind:value={alert.group_wait} />
    </Field>
    <Field label="Messages per hour" hint="Further firings are counted in one summary.">
      <input type="number" min="1" step="1" placeholder="No limit" bind:value={alert.limit_per_hour} />
    </Field>
  </div>
  <div class="fields">
    <Field label="Kind" hint="A notification, such as a mail to a customer, is not shown as a problem.">
      <select bind:value={() => alert.options.kind ?? 'incident', (kind) => set_option('kind', kind === 'incident' ? '' : kind)}>
        <option value="incident">Incident</option>
        <option value="notification">Notification</option>
      </select>
    </Field>
    <Field label="Remind every" hint="Repeats the message while the condition holds, such as 4 hours.">
      <input type="text" bind:value={() => alert.options.remind_every ?? '', (time) => set_option('remind_every', time)} />
    </Field>
  </div>
  {#if alert.group_wait}<ColumnChoice label="One group for each" {columns} bind:chosen={alert.group_by} />{/if}
  <label class="check"><input type="checkbox" bind:checked={alert.send_resolved} />Notify when the condition has resolved</label>
  <label class="check">
    <input
      type="checkbox"
      bind:checked={
        () => (alert.options.on_resolve ?? default_on_resolve) === 'withdraw',
        (is_on) => set_on_resolve(is_on ? 'withdraw' : 'send')
      } />Withdraw unsent messages when the condition has resolved
  </label>
</section>
