<!-- Highlighted SQL in a region that can be scrolled by keyboard. -->
<script lang="ts">
  import { pieces } from '../lib/sql.js';
  let { text, label }: { text: string; label: string } = $props();
</script>

<!-- svelte-ignore a11y_no_noninteractive_tabindex -->
<pre class="code" tabindex="0" role="region" aria-label={label}
  >{#each pieces(text) as piece, i (i)}<span class={piece.kind}>{piece.text}</span>{/each}</pre>
