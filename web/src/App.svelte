<script lang="ts">
  import { login } from './lib/login.svelte.js';
  import { pages, route } from './lib/route.svelte.js';
  import { announcer } from './lib/announcer.svelte.js';
  import { live } from './live/live.svelte.js';
  import { kFlow } from './live/panels.js';
  import Bar from './parts/Bar.svelte';
  import ThroughputStrip from './parts/ThroughputStrip.svelte';
  import Footer from './parts/Footer.svelte';
  import Shortcuts from './parts/Shortcuts.svelte';
  import ConnectionBanner from './parts/ConnectionBanner.svelte';
  import Alerts from './pages/Alerts.svelte';
  import Inbox from './pages/Inbox.svelte';
  import Login from './pages/Login.svelte';
  import Overview from './pages/Overview.svelte';
  import Shop from './pages/Shop.svelte';
  import Sql from './pages/Sql.svelte';
  import Topics from './pages/Topics.svelte';

  const screens = { shop: Shop, overview: Overview, topics: Topics, sql: Sql, alerts: Alerts, inbox: Inbox };
  const Screen = $derived(screens[route.page]);
  let keys = $state<Shortcuts>();

  $effect(() => {
    if (!login.is_logged_in) return;
    live.log_in();
    return login.sees_node ? live.subscribe([kFlow]) : undefined;
  });
  $effect(() => {
    const title = route.page === 'shop' ? 'Shop' : pages.find(({ name }) => name === route.page)!.title;
    document.title = (login.is_logged_in === false ? 'Log in' : title) + ' - Weir';
  });
  $effect(() => {
    document.documentElement.dataset.state = live.lost != null ? 'lost' : 'ok';
  });
</script>

{#if login.is_logged_in}
  <Bar />
  <ThroughputStrip />
  <p class="sr" aria-live="polite">{announcer.text}</p>
  <main>
    <ConnectionBanner />
    {#each live.panel_errors as why (why)}
      <div class="stop" role="alert"><p><strong class="bad">Part of this page could not be loaded.</strong> {why}</p></div>
    {/each}
    <Screen />
  </main>
  <Footer keys={() => keys?.show()} />
  <Shortcuts bind:this={keys} />
{:else if login.is_logged_in === false}
  <Bar />
  <ThroughputStrip />
  <Login />
{/if}
