<!-- What is firing now, all alerts, and the actions and firings of the selected one. -->
<script lang="ts">
  import Freshness from '../../parts/Freshness.svelte';
  import ResourceError from '../../parts/ResourceError.svelte';
  import Stopped from '../../parts/Stopped.svelte';
  import { sent_today } from '../../lib/firing.js';
  import { number_of, plural } from '../../lib/format.js';
  import { login } from '../../lib/login.svelte.js';
  import { poll } from '../../lib/resource.svelte.js';
  import { href_of, route } from '../../lib/route.svelte.js';
  import { live } from '../../live/live.svelte.js';
  import AlertActions from './AlertActions.svelte';
  import FiringDetails from './FiringDetails.svelte';
  import FiringNow from './FiringNow.svelte';
  import Firings from './Firings.svelte';
  import Rules from './Rules.svelte';
  import { ActiveFirings } from './active_firings.svelte.js';
  import { alert_path, type Alert } from './definition.js';
  import { FiringList } from './firing_list.svelte.js';

  const kAlerts = '~alerts';
  const kMostRetried = '~firings;where=state:pending;order=-attempts;limit=1';
  $effect(() => live.subscribe([kAlerts, kMostRetried]));

  const alerts = poll<{ alerts: Alert[] }>(() => '/api/alerts');
  const definition_of = (name: string | null) => alerts.value?.alerts.find((one) => one.name === name)?.definition;
  const active = new ActiveFirings();
  // After a link to one firing from another page, the list would push that firing off the screen.
  let lists_active = $state(false);
  $effect(() => {
    if (!route.id) lists_active = true;
  });
  const headline = $derived(active.headline);
  const rules = $derived(live.rows(kAlerts));
  const sum = (column: string) => (rules ?? []).reduce((total, rule) => total + (number_of(rule[column]) ?? 0), 0);
  const [today, pending, failed] = $derived([sent_today(rules), sum('pending'), sum('failed')]);
  const delivery_error = $derived(live.rows(kMostRetried)?.[0]?.error);

  // The alert in the URL; otherwise the alert of the firing in the URL, or the first alert.
  const named = $derived(route.query.get('alert'));
  const opened = poll<{ alert: string }>(
    () => (route.id && named == null ? '/api/firings/' + encodeURIComponent(route.id) : null),
    Infinity,
  );
  const rule = $derived(
    named ?? opened.value?.alert ?? (rules?.[0] && (!route.id || opened.error) ? String(rules[0].name) : null),
  );
  const exists = $derived(rules?.some(({ name }) => name === rule));

  let shown_state = $state('');
  const list = new FiringList(() => (rule != null && exists ? { alert: rule, state: shown_state } : null));
  const firings = $derived(list.firings);

  // If the URL names no firing, select the newest one that is no longer waiting, and keep it selected as new ones arrive.
  let first = $state<string | null>(null);
  $effect(() => {
    if (!firings?.some(({ id }) => id === first))
      first = (firings?.find(({ state }) => state !== 'waiting') ?? firings?.[0])?.id ?? null;
  });
  const selected = $derived(route.id ?? first);
</script>

<div class="head">
  <h1>Alerts</h1>
  {#if rules}
    <div class="row"><a class="b main" href={href_of('alerts', 'new')}>New alert</a></div>
    {#if !rules.length && !active.firing.length && live.lost == null}
      <p class="say">{login.creates ? 'No alerts yet.' : 'You do not have access to any alerts.'}</p>
    {:else}
      <p class="say">
        <span class={{ bad: active.firing.length }}>{headline[0]}</span>
        {headline.slice(1).join(' ')}
        {#if delivery_error}
          <span class="bad">{plural(Math.max(1, pending), 'notification is pending', 'notifications are pending')}.</span>
          Weir retries automatically.
        {:else if failed}
          <span class="bad">{plural(failed, 'notification')} failed.</span>
        {/if}
      </p>
    {/if}
    <Freshness />
  {/if}
</div>

{#if rules && !rules.length}
  <div class="blank">
    <p>
      An alert sends an e-mail or calls a webhook when a value crosses a threshold, when events stop, or when any query returns a
      new row.
    </p>
    <p class="muted">Before you save one, a backtest shows what it would have sent for the records that you already have.</p>
  </div>
{:else if rules}
  <Stopped />
  <ResourceError resource={active.resource} what="The active firings" />
  {#if delivery_error}
    <div class="stop" role="alert">
      <p><strong class="bad">{delivery_error}</strong></p>
      <p>Pending notifications are stored, and are sent when the destination is available again.</p>
    </div>
  {/if}
  <div class={['al', { stale: live.epoch?.stopped }]}>
    {#if lists_active}<FiringNow {active} {definition_of} />{:else}<p class="note">
        <a href={href_of('alerts')}>Show what is firing now</a>
      </p>{/if}
    <p class="note">
      {plural(today ?? 0, 'firing was', 'firings were')} sent today.{failed || delivery_error ? '' : ' No delivery failures.'}
    </p>
    <Rules {rules} {active} selected={exists ? rule : null} choose={(name) => route.go(alert_path(name), true)} />
    {#if rule != null && exists}
      {#key rule}<AlertActions name={rule} {alerts} />{/key}
      {#if firings?.[0]?.state === 'missed'}
        <p class="hint">
          The latest firings were not sent, because their events are more than an hour old or precede the alert. It sends for new
          events. A backtest shows what the old ones would have sent.
        </p>
      {/if}
      <ResourceError resource={list.resource} what="The firings" />
    {:else if rule != null}
      <p class="muted">The alert <code>{rule}</code> does not exist.</p>
    {/if}
    <div class={['duo list', { opened: route.id }]}>
      {#if rule != null && exists}<Firings
          {list}
          alert={rule}
          definition={definition_of(rule)}
          {selected}
          bind:filter={shown_state} />{/if}
      {#if selected}<FiringDetails
          id={selected}
          definition={definition_of(rule)}
          now={firings?.find(({ id }) => id === selected)} />{/if}
    </div>
  </div>
{/if}

<!-- prettier-ignore -->
<style>
  .al { grid-template-columns: minmax(0, 1fr); gap: var(--s4); }
  .hint { margin: 0; }
</style>
