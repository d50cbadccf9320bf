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
  import Page from './parts/Page.svelte';
  import Search from './parts/Search.svelte';
  import Login from './pages/Login.svelte';

  let keys = $state<Shortcuts>();
  let search = $state<Search>();
  let content = $state<HTMLElement>();

  // The link is not followed, because pages keep their state in the URL fragment.
  const skip = (event: MouseEvent) => {
    event.preventDefault();
    content!.tabIndex = -1;
    content!.focus();
  };

  $effect(() => {
    if (!login.is_logged_in) return;
    live.log_in();
    return login.sees_node ? live.subscribe([kFlow]) : undefined;
  });
  $effect(() => {
    const { title } = pages.find(({ name }) => name === route.page)!;
    document.title = (login.is_logged_in === false ? 'Log in' : route.id ? `${route.id} - ${title}` : title) + ' - Weir';
  });
  $effect(() => {
    document.documentElement.dataset.state = live.lost != null ? 'lost' : 'ok';
  });
</script>

{#if login.is_logged_in}
  <a class="b skip" href="#content" onclick={skip}>Skip to content</a>
  <Bar search={() => search?.show()} />
  <ThroughputStrip />
  <p class="sr" aria-live="polite">{announcer.text}</p>
  <main id="content" bind:this={content} onblur={() => content?.removeAttribute('tabindex')}>
    <ConnectionBanner />
    {#each live.panel_errors as why (why)}
      <div class="stop" role="alert"><p><strong class="bad">Part of this page could not be loaded.</strong> {why}</p></div>
    {/each}
    <Page />
  </main>
  <Footer keys={() => keys?.show()} />
  <Shortcuts bind:this={keys} />
  <Search bind:this={search} />
{:else if login.is_logged_in === false}
  <Bar />
  <ThroughputStrip />
  <Login />
{/if}
