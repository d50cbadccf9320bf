<!-- The dashboard for demo/shop.sql: its live views and the hesitant_shopper alert. -->
<script lang="ts">
  import Freshness from '../parts/Freshness.svelte';
  import Stopped from '../parts/Stopped.svelte';
  import { has, kObjects } from '../live/objects.svelte.js';
  import { login } from '../lib/login.svelte.js';
  import { live } from '../live/live.svelte.js';
  import Carts from './shop/Carts.svelte';
  import Empty from './shop/Empty.svelte';
  import Flows from './shop/Flows.svelte';
  import Funnel from './shop/Funnel.svelte';
  import Hesitant from './shop/Hesitant.svelte';
  import Products from './shop/Products.svelte';
  import Shoppers from './shop/Shoppers.svelte';
  import { kHours, recent_hours } from './shop/hours.js';

  const ranges = [
    { name: 'Last 30 minutes', span: 1_800_000 },
    { name: 'Last 2 hours', span: 7_200_000 },
    { name: 'Last 6 hours', span: 21_600_000 },
  ];
  let span = $state(ranges[0]!.span);

  $effect(() => live.subscribe([kObjects]));
  const ready = $derived(has('views_per_user', 'carts', 'all_carts', 'conversion', 'flow', 'top_products'));
  $effect(() => (ready ? live.subscribe([kHours]) : undefined));

  const hours = $derived(live.rows(kHours));
  const hour = $derived(hours && recent_hours(hours, live.now));
  const of_thousand = (part: number) => (hour?.views ? Math.round((part / hour.views) * 1000) : 0);
</script>

<div class="head">
  <h1>Shop</h1>
  {#if hour}
    <div class="row">
      <select aria-label="Time range" bind:value={span}>
        {#each ranges as range (range.span)}<option value={range.span}>{range.name}</option>{/each}
      </select>
    </div>
    <p class="say">Of every 1,000 product views, <b>{of_thousand(hour.carts)}</b> reach a cart and <b>{of_thousand(hour.purchases)}</b> end in a purchase.</p>
    <Freshness />
  {:else if ready === false}
    <p class="say">{login.creates ? 'The shop is not set up on this node yet.' : 'You do not have access to any dashboards.'}</p>
  {:else if hours}
    <p class="say">No events yet. Send one and watch it arrive.</p>
  {/if}
</div>

{#if hour}
  <Stopped />
  <div class="shop" class:stale={live.epoch?.stopped}>
    <Flows {span} />
    <Hesitant />
    <Funnel {hour} />
    <Carts />
    <Products />
    <Shoppers />
  </div>
{:else if (ready === false || hours) && login.creates}
  <Empty has_views={ready !== false} />
{/if}
