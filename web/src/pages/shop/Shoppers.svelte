<script lang="ts">
  import Gauge from '../../parts/Gauge.svelte';
  import Sql from '../../parts/Sql.svelte';
  import { StableOrder, freeze_on_hover, highlight } from '../../lib/stable_order.js';
  import { count, number_of, seconds } from '../../lib/format.js';
  import { time_of } from '../../lib/series.js';
  import { live } from '../../live/live.svelte.js';

  const panel = 'views_per_user;order=-views;order=user_id;limit=8';
  $effect(() => live.subscribe([panel]));
  const stable = new StableOrder();
  const users = $derived(stable.order(live.rows(panel) ?? [], 'user_id', live.now));
  const most = $derived(Math.max(0, ...users.map((user) => number_of(user.views) ?? 0)));
  const ago = (value: unknown) => {
    const at = time_of(value);
    return at == null ? '-' : `${seconds(live.now - at)} ago`;
  };
</script>

<section class="s users" aria-labelledby="h-us">
  <header><h2 id="h-us">Product views per user</h2><Sql of="views_per_user" /></header>
  <table class="t" use:freeze_on_hover={stable}>
    <thead>
      <tr>
        <th>User</th><th class="opt"><span class="sr">Share</span></th><th class="n">Views</th><th class="n">Products</th><th class="n">Last view</th>
      </tr>
    </thead>
    <tbody>
      {#each users as user (user.user_id)}
        <tr>
          <td>Shopper {user.user_id}</td><td class="opt"><Gauge part={number_of(user.views)} of={most} /></td>
          <td class="n" use:highlight={user.views}>{count(user.views)}</td><td class="n">{count(user.products)}</td>
          <td class="n muted">{ago(user.last_look)}</td>
        </tr>
      {/each}
    </tbody>
  </table>
</section>
