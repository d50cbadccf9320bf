<!-- The actions on a stored alert, and its silences. -->
<script lang="ts">
  import ActionDialog from '../../parts/ActionDialog.svelte';
  import Field from '../../parts/Field.svelte';
  import ResourceError from '../../parts/ResourceError.svelte';
  import { error_of, run_sql } from '../../lib/api.js';
  import { sql_command, sql_literal } from '../../lib/command.js';
  import { moment } from '../../lib/format.js';
  import { quoted } from '../../lib/names.js';
  import type { Resource } from '../../lib/resource.svelte.js';
  import { href_of, route } from '../../lib/route.svelte.js';
  import { live } from '../../live/live.svelte.js';
  import Backtest from './Backtest.svelte';
  import TestDialog from './TestDialog.svelte';
  import TestResults from './TestResults.svelte';
  import { zone_of } from './alert_times.js';
  import type { Alert, TestResult } from './definition.js';

  let { name, alerts }: { name: string; alerts: Resource<{ alerts: Alert[] }> } = $props();

  const kActions = {
    Pause: 'The alert stops reading its inputs, and pending messages wait.',
    Resume: 'The alert reads the records that it missed, and sends the firings that were due in the last hour.',
    Silence: 'The alert keeps running. Matching firings are listed, but not sent.',
    Unsilence: 'Silenced firings whose condition still holds are sent.',
    Delete: 'The alert is dropped with its history and its pending messages.',
  };
  type Action = keyof typeof kActions;

  const alert = $derived(alerts.value?.alerts.find((one) => one.name === name));
  let action = $state<Action | null>(null);
  let is_testing = $state(false);
  let has_backtest = $state(false);
  let tested = $state.raw<TestResult[]>([]);
  const silence = $state({ length: '1 hour', column: '', value: '', comment: '' });
  let ended = $state('true'); // the condition of the silence to end

  const statement = $derived.by(() => {
    const alter = `ALTER ALERT ${quoted(name)} ${action?.toUpperCase()}`;
    if (action === 'Delete') return `DROP ALERT ${quoted(name)}`;
    if (action === 'Unsilence') return `${alter} WHERE ${ended}`;
    if (action !== 'Silence') return alter;
    const where = silence.column && ` WHERE ${quoted(silence.column)} = ${sql_literal(silence.value)}`;
    return `${alter} FOR ${sql_literal(silence.length)}${where}${silence.comment && ` COMMENT ${sql_literal(silence.comment)}`}`;
  });
  const run = async () => {
    const is_delete = action === 'Delete';
    const error = error_of(await run_sql(statement));
    if (error == null && is_delete) route.go('/alerts', true);
    else await alerts.refresh();
    return error;
  };
  const unsilence = (where: string) => {
    ended = where;
    action = 'Unsilence';
  };
</script>

<ResourceError resource={alerts} what="The state of the alert" />
<div class="row" role="group" aria-label="Actions on {name}">
  <strong class="m name">{name}</strong>
  {#if alert?.definition}<a class="b" href="{href_of('alerts', 'edit')}?alert={encodeURIComponent(name)}">Edit</a>{/if}
  <button class="b" aria-pressed={has_backtest} onclick={() => (has_backtest = !has_backtest)}>Backtest</button>
  {#if alert}
    <button class="b" onclick={() => (is_testing = true)}>Send test</button>
    <button class="b" onclick={() => (action = alert.paused ? 'Resume' : 'Pause')}>{alert.paused ? 'Resume' : 'Pause'}</button>
    <button class="b" onclick={() => (action = 'Silence')}>Silence</button>
    <button class="b" onclick={() => (action = 'Delete')}>Delete</button>
  {/if}
</div>
{#if alert?.error && !alert.paused}<p class="bad name">{alert.error}</p>{/if}
{#each alert?.silences ?? [] as { where, until, user, comment }, i (i)}
  <p class="row name">
    <span>
      Silenced until {moment(until, live.now)}{where && where !== 'true' ? ` where ${where}` : ''}{user
        ? ` by ${user}`
        : ''}{comment ? `: ${comment}` : ''}
    </span>
    {#if where}<button class="l" onclick={() => unsilence(where)}>Unsilence</button>{/if}
  </p>
{/each}
{#if tested.length}<TestResults results={tested} />{/if}
{#if has_backtest}<Backtest {name} zone={zone_of(alert?.definition)} />{/if}

{#if is_testing}<TestDialog alert={quoted(name)} done={(results) => (tested = results)} close={() => (is_testing = false)} />{/if}
{#if action}
  <ActionDialog
    title="{action} {name}"
    verb={action}
    command={sql_command(statement)}
    confirm={action === 'Delete' ? name : null}
    {run}
    close={() => (action = null)}>
    <p>{kActions[action]}</p>
    {#if action === 'Silence'}
      <Field label="Duration" hint="Such as 30 minutes or 2 days.">
        <input type="text" required bind:value={silence.length} />
      </Field>
      <Field label="Only where column" hint="Leave empty to silence all firings.">
        <input type="text" spellcheck="false" bind:value={silence.column} />
      </Field>
      {#if silence.column}<Field label="Equals"><input type="text" spellcheck="false" bind:value={silence.value} /></Field>{/if}
      <Field label="Comment"><input type="text" bind:value={silence.comment} /></Field>
    {/if}
  </ActionDialog>
{/if}

<!-- prettier-ignore -->
<style>
  .name { min-width: 0; margin-right: var(--s2); font-size: var(--t2); overflow-wrap: anywhere; }
</style>
