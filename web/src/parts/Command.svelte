<!-- A shell command that can be pasted as is. -->
<script lang="ts">
  let { text }: { text: string } = $props();
</script>

<!-- svelte-ignore a11y_no_noninteractive_tabindex -->
<pre tabindex="0" role="region" aria-label="Command">{text}</pre>
