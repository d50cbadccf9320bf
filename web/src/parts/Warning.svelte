<!-- The warnings about a result or a view, one per line. -->
<script lang="ts">
  let { text }: { text: string | null | undefined } = $props();
</script>

{#each text ? text.split('\n') : [] as line, i (i)}<p class="note warn">{line}</p>{/each}
