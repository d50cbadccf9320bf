<!-- The page that edits the dashboard `name`, or a new one. It reads the stored version once, so that the draft does not change
     under the user. -->
<script lang="ts">
  import { href_of } from '../../lib/route.svelte.js';
  import { free_name } from './statement.js';
  import { fetch_dashboard, fetch_objects } from './storage.js';
  import Workspace from './Workspace.svelte';

  let { name }: { name: string | null } = $props();

  let attempts = $state(0);

  const load = async (wanted: string | null) => {
    const result = await (wanted == null ? fetch_objects() : fetch_dashboard(wanted));
    if ('error' in result) return result;
    if ('name' in result.value) return { stored: result.value, name: result.value.name };
    return { stored: null, name: free_name('dashboard', new Set(result.value.objects.map((object) => object.name))) };
  };
</script>

{#snippet head(text: string)}
  <div class="head">
    <h1>
      <a href={href_of('dashboards')}>Dashboards</a> / {#if name == null}New{:else}<code>{name}</code> / Edit{/if}
    </h1>
    <p class="say">{text}</p>
  </div>
{/snippet}

{#key attempts}
  {#await load(name)}
    {@render head('')}
  {:then loaded}
    {#if 'error' in loaded}
      {@render head('The editor could not be opened.')}
      <p class="stop" role="alert">{loaded.error}</p>
      <button class="b" onclick={() => ++attempts}>Try again</button>
    {:else}
      <Workspace stored={loaded.stored} name={loaded.name} />
    {/if}
  {/await}
{/key}
