<!-- The empty state: commands that produce data for the dashboard. -->
<script lang="ts">
  import Command from '../../parts/Command.svelte';
  import { curl } from '../../lib/curl.js';
  import { live } from '../../live/live.svelte.js';

  let { has_views }: { has_views: boolean } = $props();

  const kafka = $derived(live.rows('~about')?.[0]?.kafka);
  const event = `${curl('/topics/shop.events')} \\
  --json '{"event":"view","user_id":7,"product_id":1,"product":"Heron rain jacket","at":"'$(date -u +%FT%TZ)'"}'`;
  const views = `${curl('/sql?unit=shop')} --data-binary @demo/shop.sql`;
</script>

<div class="blank">
  <ol>
    {#if has_views}
      <li><div><p>Send an event of your own. This page updates within a second.</p><Command text={event} /></div></li>
      <li><div><p>Or point any Kafka client at <code>{kafka ?? 'this node'}</code>, topic <code>shop.events</code>.</p></div></li>
    {:else}
      <li>
        <div>
          <p>Run the demo shop, which simulates a thousand shoppers. It starts its own node and prints the URL of its console.</p>
          <Command text="weir demo run" />
        </div>
      </li>
      <li><div><p>Or set up the shop on this node. Its views and its alert are one SQL file in Weir's repository.</p><Command text={views} /></div></li>
    {/if}
  </ol>
</div>
