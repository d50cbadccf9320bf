<!-- The Alerts page: rules, their firings, and the cause of each. /alerts/ID opens one firing. -->
<script lang="ts">
  import Freshness from '../parts/Freshness.svelte';
  import Stopped from '../parts/Stopped.svelte';
  import { firing_of } from '../lib/firing.js';
  import { count, number_of, plural } from '../lib/format.js';
  import { login } from '../lib/login.svelte.js';
  import { route } from '../lib/route.svelte.js';
  import { live } from '../live/live.svelte.js';
  import Empty from './alerts/Empty.svelte';
  import Example from './alerts/Example.svelte';
  import Firings from './alerts/Firings.svelte';
  import Rules from './alerts/Rules.svelte';
  import FiringDetails from './alerts/FiringDetails.svelte';

  const kAlerts = '~alerts';
  const kNewest = '~firings;order=-triggered_at;order=-id;limit=100';
  $effect(() => live.subscribe([kAlerts, kNewest]));

  const rules = $derived(live.rows(kAlerts));
  const newest = $derived((live.rows(kNewest) ?? []).map(firing_of));
  const sum = (column: string) => (rules ?? []).reduce((total, rule) => total + (number_of(rule[column]) ?? 0), 0);

  // The selected rule; otherwise the rule of the firing in the URL, or the first rule.
  let chosen = $state<string | null>(null);
  const opened = $derived(newest.find(({ id }) => id === route.id));
  const rule = $derived(chosen ?? opened?.alert ?? (rules?.[0] ? String(rules[0].name) : null));
  const panel = $derived(rule && `~firings;where=alert:${rule};order=-triggered_at;order=-id;limit=15`);
  $effect(() => (panel ? live.subscribe([panel]) : undefined));
  const firings = $derived(panel ? live.rows(panel)?.map(firing_of) : undefined);

  // If the URL names no firing, select the newest one that is no longer waiting, and keep it selected as new ones arrive.
  let first = $state<string | null>(null);
  $effect(() => {
    if (firings && (!first || !firings.some(({ id }) => id === first))) first = (firings.find(({ state }) => state !== 'waiting') ?? firings[0])?.id ?? null;
  });
  const selected = $derived(route.id ?? first);
  const stuck = $derived(newest.filter(({ state, error }) => state === 'pending' && error));
  const [today, failed] = $derived([sum('sent_today'), sum('failed')]);

  const choose = (name: string) => {
    chosen = name;
    first = null;
    route.go('/alerts', true);
  };
</script>

<div class="head">
  <h1>Alerts</h1>
  {#if rules}
    <div class="row">{#if rules.length && login.creates}<Example />{/if}</div>
    {#if !rules.length}
      <p class="say">{login.creates ? 'No alerts yet.' : 'You do not have access to any alerts.'}</p>
    {:else if stuck.length}
      <p class="say"><span class="bad">{plural(stuck.length, 'notification is pending', 'notifications are pending')}.</span> Weir retries automatically.</p>
    {:else}
      <p class="say">
        <b>{count(today)}</b> {today === 1 ? 'firing was' : 'firings were'} sent today.
        {#if failed}<span class="bad">{count(failed)} failed.</span>{:else}No delivery failures.{/if}
      </p>
    {/if}
    <Freshness />
  {/if}
</div>

{#if rules && !rules.length}
  {#if login.creates}<Empty />{/if}
{:else if rules}
  <Stopped />
  {#if stuck[0]}
    <div class="stop" role="alert">
      <p><strong class="bad">{stuck[0].error}</strong></p>
      <p>Pending notifications are stored, and are sent when the destination is available again.</p>
    </div>
  {/if}
  <div class="al" class:stale={live.epoch?.stopped}>
    <Rules {rules} selected={rule} {choose} />
    <div class="duo list" class:opened={route.id}>
      <Firings {firings} alert={rule ?? ''} {selected} />
      {#if selected}<FiringDetails id={selected} now={firings?.find(({ id }) => id === selected) ?? opened} />{/if}
    </div>
  </div>
{/if}
