<!-- The Alerts page: alerts, their firings, and the cause of each. /alerts?alert=NAME selects an alert, /alerts/ID opens one
     firing, and /alerts/new and /alerts/edit open the form. -->
<script lang="ts">
  import { route } from '../lib/route.svelte.js';
  import AlertEditor from './alerts/AlertEditor.svelte';
  import AlertList from './alerts/AlertList.svelte';
</script>

{#if route.id === 'new' || route.id === 'edit'}<AlertEditor />{:else}<AlertList />{/if}
