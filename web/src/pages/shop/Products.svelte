<script lang="ts">
  import Gauge from '../../parts/Gauge.svelte';
  import Sql from '../../parts/Sql.svelte';
  import { StableOrder, freeze_on_hover } from '../../lib/stable_order.js';
  import { count, minute } from '../../lib/format.js';
  import { live } from '../../live/live.svelte.js';
  import { kProducts, top_products } from './products.js';

  $effect(() => live.subscribe([kProducts]));
  const top = $derived(top_products(live.rows(kProducts) ?? []));
  const stable = new StableOrder();
  const products = $derived(stable.order(top.products, 'product_id', live.now));
  const most = $derived(Math.max(0, ...top.products.map(({ views }) => views)));
</script>

<section class="s top" aria-labelledby="h-top">
  <header><h2 id="h-top">Top products</h2>{#if top.since}<span class="muted">since {minute(top.since)}</span>{/if}<Sql of="top_products" /></header>
  <table class="t" use:freeze_on_hover={stable}>
    <thead>
      <tr>
        <th>Product</th><th class="opt"><span class="sr">Share</span></th><th class="n">Views</th><th class="n">Carts</th><th class="n">Bought</th>
      </tr>
    </thead>
    <tbody>
      {#each products as row (row.product_id)}
        <tr>
          <td>{row.product}</td><td class="opt"><Gauge part={Number(row.views)} of={most} /></td>
          <td class="n">{count(row.views)}</td><td class="n">{count(row.carts)}</td><td class="n">{count(row.purchases)}</td>
        </tr>
      {/each}
    </tbody>
  </table>
</section>
