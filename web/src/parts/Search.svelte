<!-- Opens the search dialog on Ctrl K. -->
<script lang="ts">
  import SearchDialog from './search/SearchDialog.svelte';

  let is_open = $state(false);

  export const show = () => (is_open = true);

  const press = (event: KeyboardEvent) => {
    if (event.key?.toLowerCase() !== 'k' || !(event.ctrlKey || event.metaKey) || event.shiftKey || event.altKey) return;
    event.preventDefault();
    is_open = true;
  };
</script>

<svelte:window onkeydown={press} />

{#if is_open}<SearchDialog close={() => (is_open = false)} />{/if}
