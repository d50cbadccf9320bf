<!-- The firings of one alert, newest first. The arrow keys move the selection. -->
<script lang="ts">
  import Icon from '../../parts/Icon.svelte';
  import { status_of, details_of, title_of } from '../../lib/firing.js';
  import { moment } from '../../lib/format.js';
  import { path_of, route } from '../../lib/route.svelte.js';
  import { reveal, step } from '../../lib/list_navigation.js';
  import { live } from '../../live/live.svelte.js';
  import { has_mail_server } from '../../live/mail_server.js';
  import Pager from './Pager.svelte';
  import { with_zone, zone_of } from './alert_times.js';
  import type { Definition } from './definition.js';
  import { FiringList } from './firing_list.svelte.js';

  interface Props {
    list: FiringList;
    alert: string;
    definition: Definition | null | undefined;
    selected: string | null;
    filter: string; // a state, or empty for all
  }
  let { list, alert, definition, selected, filter = $bindable() }: Props = $props();

  const kStates = [
    'sent',
    'pending',
    'failed',
    'unknown',
    'waiting',
    'cancelled',
    'missed',
    'silenced',
    'withdrawn',
    'queued',
    'grouped',
    'suppressed',
  ];
  const firings = $derived(list.firings?.map((firing) => with_zone(firing, zone_of(definition))));
  const input = new FiringList(() => ({ alert, kind: 'input' }));
  const open = (id: string) => route.go(`${path_of('alerts', id)}?alert=${encodeURIComponent(alert)}`, true);
  const choose = (id: string) => {
    open(id);
    void reveal();
  };
  const ids = $derived((firings ?? []).map(({ id }) => id));
</script>

<section class="s" aria-labelledby="a2">
  <header>
    <h2 id="a2">Firings</h2>
    <select aria-label="State of the firings" bind:value={filter}>
      <option value="">All states</option>
      {#each kStates as name (name)}<option>{name}</option>{/each}
    </select>
  </header>
  {#if firings?.length}
    <table class="t">
      <thead><tr><th class="pad">Time</th><th>Subject</th><th>Status</th></tr></thead>
      <tbody>
        {#each firings as firing (firing.id)}
          {const end = $derived(status_of(firing, has_mail_server()))}
          <tr class={['pick', { on: firing.id === selected }]} onclick={() => choose(firing.id)}>
            <td class="pad">
              <button
                class="l"
                aria-current={firing.id === selected || undefined}
                onkeydown={(event) => step(event, ids, selected, open)}>
                {moment(firing.triggered_at, live.now)}
              </button>
            </td>
            <td class="subject" title={details_of(firing, definition?.key)}>{title_of(firing, definition?.key)}</td>
            <td title={firing.waiting_reason}>
              <span class="out {end.tone}"><Icon name={end.icon} tone={end.tone} />{end.text}</span>
            </td>
          </tr>
        {/each}
      </tbody>
    </table>
  {:else if firings && (filter || list.has_newer)}
    <p class="muted">No firings match.</p>
  {:else if firings}
    <p class="muted">
      This alert has not fired yet. When its query returns a new row, the firing appears here with the records that caused it.
    </p>
  {/if}
  <Pager {list} />
  {#if input.firings?.[0]}<p class="note">Not evaluated yet: {input.firings[0].waiting_reason}.</p>{/if}
</section>

<!-- prettier-ignore -->
<style>
  .subject { width: 100%; max-width: 0; }
  .note { margin-top: var(--s2); }
</style>
