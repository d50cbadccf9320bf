<script lang="ts">
  import { base_path } from '../../lib/base_path.js';
  import { status_of, firing_of, title_of, type Firing } from '../../lib/firing.js';
  import { minute } from '../../lib/format.js';
  import { live } from '../../live/live.svelte.js';
  import { has_mail_server } from '../../live/mail_server.js';

  const name_of = (firing: Firing) => [...new Set([firing.alert, title_of(firing)])].join(', ');

  const panel = '~firings;order=-triggered_at;order=-id;limit=5';
  $effect(() => live.subscribe([panel]));
  const firings = $derived((live.rows(panel) ?? []).map(firing_of));
</script>

<section class="s feed" aria-labelledby="h2">
  <header><h2 id="h2">Recent firings</h2><a class="note" href="{base_path}/alerts">Alerts</a></header>
  {#if firings.length}
    <ol id="feed">
      {#each firings as firing (firing.id)}
        <li>
          <time>{minute(firing.triggered_at)}</time><span>
            <a href="{base_path}/alerts/{encodeURIComponent(firing.id)}">{name_of(firing)}</a>: {status_of(
              firing,
              has_mail_server(),
            ).text}
          </span>
        </li>
      {/each}
    </ol>
  {:else}
    <p class="muted">No alert has fired yet.</p>
  {/if}
</section>
