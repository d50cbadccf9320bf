<script lang="ts">
  import Gauge from '../../parts/Gauge.svelte';
  import Sql from '../../parts/Sql.svelte';
  import { StableOrder, freeze_on_hover } from '../../lib/stable_order.js';
  import { count, money, number_of, short } from '../../lib/format.js';
  import { live } from '../../live/live.svelte.js';

  const all = 'all_carts';
  const fullest = 'carts;order=-worth;limit=4';
  $effect(() => live.subscribe([all, fullest]));

  const total = $derived(live.rows(all)?.[0]);
  const stable = new StableOrder();
  const carts = $derived(stable.order(live.rows(fullest) ?? [], 'user_id', live.now));
  const most = $derived(Math.max(0, ...carts.map((cart) => number_of(cart.worth) ?? 0)));
</script>

<section class="s carts" aria-labelledby="h-cart">
  <header><h2 id="h-cart">In carts now</h2><Sql of="carts" /></header>
  <p>
    <span class="fig">{short(total?.items ?? 0)}</span> items worth <span class="nb">{money(total?.worth ?? 0)}</span>,
    from {count(total?.shoppers ?? 0)} shoppers
  </p>
  <table class="t" use:freeze_on_hover={stable}>
    <thead><tr><th>Largest carts</th><th><span class="sr">Share</span></th><th class="n">Items</th><th class="n">Value</th></tr></thead>
    <tbody>
      {#each carts as cart (cart.user_id)}
        <tr>
          <td>Shopper {cart.user_id}</td><td><Gauge part={number_of(cart.worth)} of={most} /></td>
          <td class="n">{count(cart.items)}</td><td class="n">{money(cart.worth)}</td>
        </tr>
      {/each}
    </tbody>
  </table>
</section>
