<!-- The list of dashboards at /dashboards, and one of them at /dashboards/NAME. With ?edit, the editor of that or of a new
     one. -->
<script lang="ts">
  import List from '../dashboards/List.svelte';
  import Viewer from '../dashboards/Viewer.svelte';
  import { route } from '../lib/route.svelte.js';
  import Lazy from '../parts/Lazy.svelte';
</script>

{#if route.query.has('edit')}
  {#key route.id}<Lazy load={() => import('../dashboards/editor/Editor.svelte')} props={{ name: route.id }} />{/key}
{:else if route.id == null}
  <List />
{:else}
  {#key route.id}<Viewer name={route.id} />{/key}
{/if}
