<!-- The list of dashboards at /dashboards, and one of them at /dashboards/NAME. -->
<script lang="ts">
  import List from '../dashboards/List.svelte';
  import Viewer from '../dashboards/Viewer.svelte';
  import { route } from '../lib/route.svelte.js';
</script>

{#if route.id == null}
  <List />
{:else}
  {#key route.id}<Viewer name={route.id} />{/key}
{/if}
