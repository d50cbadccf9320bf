<!-- The firings of one alert, newest first. The arrow keys move the selection. -->
<script lang="ts">
  import Icon from '../../parts/Icon.svelte';
  import { status_of, details_of, title_of, type Firing } from '../../lib/firing.js';
  import { moment } from '../../lib/format.js';
  import { route } from '../../lib/route.svelte.js';
  import { reveal, step } from '../../lib/list_navigation.js';
  import { live } from '../../live/live.svelte.js';

  let { firings, alert, selected }: { firings: Firing[] | undefined; alert: string; selected: string | null } = $props();

  const open = (id: string) => route.go('/alerts/' + encodeURIComponent(id), true);
  const choose = (id: string) => {
    open(id);
    void reveal();
  };
  const ids = $derived((firings ?? []).map(({ id }) => id));
</script>

<section class="s" aria-labelledby="a2">
  <header><h2 id="a2">Firings of <span class="m">{alert}</span></h2></header>
  {#if firings?.length}
    <table class="t">
      <thead><tr><th class="pad">Time</th><th>Subject</th><th>Status</th></tr></thead>
      <tbody>
        {#each firings as firing (firing.id)}
          {@const end = status_of(firing)}
          <tr class="pick" class:on={firing.id === selected} onclick={() => choose(firing.id)}>
            <td class="pad">
              <button class="l" aria-current={firing.id === selected || undefined} onkeydown={(event) => step(event, ids, selected, open)}>
                {moment(firing.triggered_at, live.now)}
              </button>
            </td>
            <td title={details_of(firing)}>{title_of(firing)}</td>
            <td><span class="out {end.tone}"><Icon name={end.icon} tone={end.tone} />{end.text}</span></td>
          </tr>
        {/each}
      </tbody>
    </table>
  {:else if firings}
    <p class="muted">This alert has not fired yet. When its query returns a new row, the firing appears here with the records that caused it.</p>
  {/if}
</section>
