<!-- The Groups page: the list of all groups, or one group. -->
<script lang="ts">
  import { route } from '../lib/route.svelte.js';
  import GroupDetail from './groups/GroupDetail.svelte';
  import GroupList from './groups/GroupList.svelte';
</script>

{#if route.id == null}<GroupList />{:else}{#key route.id}<GroupDetail name={route.id} />{/key}{/if}
