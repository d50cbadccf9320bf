<!-- The top bar: navigation, throughput, Pause and the theme switch. -->
<script lang="ts">
  import { base_path } from '../lib/base_path.js';
  import { count } from '../lib/format.js';
  import { login } from '../lib/login.svelte.js';
  import { pages, route } from '../lib/route.svelte.js';
  import { theme } from '../lib/theme.svelte.js';
  import { inflow } from '../live/inflow.svelte.js';
  import { live } from '../live/live.svelte.js';
  import Icon from './Icon.svelte';

  let { search }: { search?: () => void } = $props();

  // On a narrow screen, the navigation scrolls to the open page.
  let nav = $state<HTMLElement>();
  $effect(() => {
    const link = nav?.querySelector<HTMLElement>(`[href$="/${route.page}"]`);
    if (nav && link) nav.scrollLeft = link.offsetLeft - (nav.clientWidth - link.clientWidth) / 2;
  });

  const flows = $derived.by(() => {
    if (!login.sees_node) return '';
    if (live.lost != null) return live.is_unreachable ? 'Disconnected' : 'Reconnecting';
    if (inflow.rate == null) return '';
    return `${count(inflow.rate)} records/s`;
  });
</script>

<header class="bar">
  <a class="mark" href="{base_path}/overview" aria-label="Weir, start page">
    <svg width="24" height="16" viewBox="0 0 24 16" aria-hidden="true">
      <path d="M0 5h24v3h-6.2L15.4 14H8.6L6.2 8H0z" fill="currentColor" opacity=".38" /><path
        d="M0 7.5h6.5L9 14h6l2.5-6.5H24"
        fill="none"
        stroke="currentColor"
        stroke-width="2" />
    </svg>weir
  </a>
  {#if login.is_logged_in}
    <nav class="nav" aria-label="Pages" bind:this={nav}>
      {#each pages as page (page.name)}
        <a href="{base_path}/{page.name}" aria-current={route.page === page.name ? 'page' : undefined}>{page.title}</a>
      {/each}
    </nav>
  {/if}
  <div class="tools">
    {#if login.is_logged_in}
      <p id="inflow" title="Incoming records on this node" class={['opt', { crowded: login.user || login.needs_token }]}
        >{flows}</p>
      <button class="b" onclick={search} aria-label="Search" aria-keyshortcuts="Control+K" title="Search (Ctrl K)">
        <Icon name="search" />
      </button>
      {#if login.user}
        <p class="reader" title="Logged in as {login.user}"><span class="sr">Logged in as</span> {login.user}</p>
      {/if}
      {#if login.user || login.needs_token}
        <button class="b" onclick={() => void login.log_out()}>Log out</button>
      {/if}
      <button class="b" onclick={() => live.pause(!live.paused)}>
        <Icon name={live.paused ? 'play' : 'pause'} />{live.paused ? 'Resume' : 'Pause'}
      </button>
    {/if}
    <button class="b" onclick={() => theme.toggle()} aria-label="Switch between the light and dark themes">
      <Icon name={theme.dark ? 'sun' : 'moon'} />
    </button>
  </div>
</header>
