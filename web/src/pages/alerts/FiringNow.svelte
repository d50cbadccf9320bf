<!-- The keys that are firing or in their delay, the latest events, and the alerts for which that may be out of date. -->
<script lang="ts">
  import Icon from '../../parts/Icon.svelte';
  import WarningList from '../../parts/WarningList.svelte';
  import { time_in } from '../../dashboards/times.js';
  import { kDay } from '../../dashboards/zone.js';
  import { cells_text, period_href, type ActiveAlert, type Period } from '../../lib/firing_periods.js';
  import { count, duration, moment, seconds } from '../../lib/format.js';
  import { own_warnings } from '../../lib/warnings.js';
  import { live } from '../../live/live.svelte.js';
  import type { ActiveFirings } from './active_firings.svelte.js';
  import { with_zone, zone_of } from './alert_times.js';
  import type { Definition } from './definition.js';

  let { active, definition_of }: { active: ActiveFirings; definition_of: (name: string) => Definition | null | undefined } =
    $props();

  const warnings = $derived(active.uncertain.flatMap((alert) => alert.warning_objects ?? []));
  const problems = $derived(active.uncertain.filter((alert) => alert.state !== 'up to date' || own_warnings(alert)));

  // The details are further down the page, and appear after the navigation.
  const reveal = () => requestAnimationFrame(() => document.querySelector('.duo')?.scrollIntoView());
  const age = (since: number) => (live.now - since < 10_000 ? seconds : duration)(live.now - since);
  // Only an alert from a panel is known to compare the latest point.
  const is_future = ({ name }: ActiveAlert, { row }: Period) =>
    definition_of(name)?.options.history === 'skip' &&
    Object.values(row).some((cell) => (time_in(String(cell)) ?? 0) > live.now + kDay);
</script>

{#snippet row(alert: ActiveAlert, period: Period, status: 'firing' | 'in its delay' | 'in its cooldown' | 'fired')}
  {const shown = $derived(with_zone(period, zone_of(definition_of(alert.name))))}
  {const tone = $derived(status === 'firing' ? 'bad' : 'warn')}
  <tr>
    <td>
      <span class="out {tone}"><Icon name={status === 'firing' || status === 'fired' ? tone : 'wait'} {tone} />{status}</span>
      {#if alert.state !== 'up to date'}<div class="note">last known</div>{/if}
    </td>
    <td class="subject">
      <a href={period_href(alert, period)} onclick={reveal}>
        {[alert.name, cells_text(alert, shown, true)].filter(Boolean).join(': ')}
      </a>
      <span class="muted">{cells_text(alert, shown, false)}</span>
      {#if is_future(alert, period)}<div class="note warn">
          This row is dated in the future, so older points may not resolve it.
        </div>{/if}
    </td>
    <td class="since">
      {#if period.since == null}unknown{:else}<time>{moment(period.since, live.now)}</time>
        <span class="muted">{age(period.since)} ago</span>{/if}
    </td>
  </tr>
{/snippet}

{#snippet rest(alert: ActiveAlert, omitted: number, status: string)}
  {#if omitted > 0}
    <tr>
      <td></td>
      <td class="subject" colspan="2">
        {alert.name} has {count(omitted)} more {status}.
        {#if active.can_show_more}<button class="l" onclick={() => active.show_more()}>Show more</button>{/if}
      </td>
    </tr>
  {/if}
{/snippet}

{#if active.firing.length || active.waiting.length || active.recent.length || active.uncertain.length}
  <section class="s firing-now" aria-labelledby="firing-now">
    <header><h2 id="firing-now">Firing now</h2></header>
    {#if warnings.length}<WarningList {warnings} />{/if}
    {#each problems as alert (alert.name)}
      <p class="problem">
        <Icon name="warn" tone="warn" />
        <span>
          <a href={period_href(alert)}>{alert.name}</a>
          {alert.state === 'up to date'
            ? `has a warning: ${own_warnings(alert)}`
            : `is ${alert.state}${alert.reason ? `: ${alert.reason}` : '.'}`}
        </span>
      </p>
    {/each}
    {#if active.firing.length || active.waiting.length || active.recent.length}
      <table class="t">
        <thead><tr><th>Status</th><th>Alert and key</th><th>Since</th></tr></thead>
        <tbody>
          {#each active.firing as alert (alert.name)}
            {#each alert.firings as period, i (period.id ?? i)}{@render row(alert, period, 'firing')}{/each}
            {@render rest(
              alert,
              alert.count - alert.firings.length,
              alert.since == null ? 'firing' : `firing, the oldest since ${moment(alert.since, live.now)}`,
            )}
          {/each}
          {#each active.recent as alert (alert.name)}{@render row(alert, alert.last_event!, 'fired')}{/each}
          {#each active.waiting as alert (alert.name)}
            {#each alert.waiting as period (period.id)}
              {@render row(alert, period, period.cooldown_until == null ? 'in its delay' : 'in its cooldown')}
            {/each}
            {@render rest(alert, alert.waiting_count - alert.waiting.length, 'waiting')}
          {/each}
        </tbody>
      </table>
    {/if}
  </section>
{/if}

<!-- prettier-ignore -->
<style>
  .firing-now .subject { width: 100%; padding-block: var(--s1); white-space: normal; overflow-wrap: anywhere; }
  .subject a, time { margin-right: var(--s2); }
  .problem { display: flex; align-items: baseline; gap: var(--s2); margin-bottom: var(--s2); font-size: var(--t2);
    overflow-wrap: anywhere; }
  a { text-decoration: underline; }
  @media (max-width: 760px) { .muted { display: block; } .firing-now .since { min-width: 96px; white-space: normal; } }
</style>
