<!-- The firings of the hesitant_shopper alert, each with its countdown or outcome. -->
<script lang="ts">
  import Countdown from '../../parts/Countdown.svelte';
  import Icon from '../../parts/Icon.svelte';
  import { base_path } from '../../lib/base_path.js';
  import { status_of, firing_of, text_of, details_of, title_of, type Firing } from '../../lib/firing.js';
  import { seconds } from '../../lib/format.js';
  import { live } from '../../live/live.svelte.js';
  import { has } from '../../live/objects.svelte.js';

  const panel = '~firings;where=alert:hesitant_shopper;order=-triggered_at;order=-id;limit=5';
  $effect(() => live.subscribe([panel]));
  const firings = $derived((live.rows(panel) ?? []).map(firing_of));

  const ended = (firing: Firing): string => {
    const ago = firing.updated_at ? ` ${seconds(live.now - firing.updated_at)} ago` : '';
    if (firing.state === 'sent') return `10 % off emailed${ago}`;
    if (firing.state === 'cancelled') return 'Purchased, no email sent';
    if (firing.state === 'pending') return firing.error ? 'Waiting for the mail server' : 'Sending the email';
    return status_of(firing).text;
  };
</script>

<section class="s hesitant" aria-labelledby="h-al">
  <header>
    <h2 id="h-al">Viewed often, did not buy</h2><span class="note"><a href="{base_path}/inbox">Inbox</a> · <a href="{base_path}/alerts">All alerts</a></span>
  </header>
  {#if firings.length}
    <ol id="alerts">
      {#each firings as firing (firing.id)}
        {@const waits = firing.state === 'waiting'}
        <li class:waits>
          <p><strong>{title_of(firing)}</strong> <span class="muted">·</span> {details_of(firing)}</p>
          <p>Viewed {text_of(firing.row.looks)} times{firing.state === 'cancelled' ? '.' : ', did not buy.'}</p>
          <p class="out">
            {#if waits}<Countdown {firing} />{:else}<Icon name={status_of(firing).icon} tone={status_of(firing).tone} />{ended(firing)}{/if}
            <a href="{base_path}/alerts/{firing.id}" aria-label="Show me why: {title_of(firing)}">Show me why</a>
          </p>
        </li>
      {/each}
    </ol>
  {:else if has('hesitant_shopper') === false}
    <p class="muted">The alert <code>hesitant_shopper</code> does not exist on this node. It is defined in <code>demo/shop.sql</code>.</p>
  {:else}
    <p class="muted">No firings yet. A shopper who views a product five times without buying it gets an email 20 seconds later.</p>
  {/if}
</section>
