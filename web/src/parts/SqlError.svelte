<!-- An SQL error exactly as the node reported it, including the caret. -->
<script lang="ts">
  let { error, skip = 0 }: { error: string; skip?: number } = $props();

  // `skip` is the number of generated lines before the user's input. If it is set, line numbers are hidden.
  const lines = $derived(
    error.split('\n').map((line, i, all) => {
      const [label] = /^line \d+: /.exec(line) ?? [''];
      const above = /^line \d+: /.exec(all[i - 1] ?? '')?.[0] ?? '';
      const cut = skip ? (label || (/^\s*\^/.test(line) ? above : '')).length : 0;
      return { text: line.slice(cut) + '\n', bad: /^\s*\^/.test(line) };
    }),
  );
</script>

<div class="err" role="alert">
  <p><strong class="bad">{lines[0]?.text}</strong></p>
  {#if lines.length > 1}
    <!-- svelte-ignore a11y_no_noninteractive_tabindex -->
    <pre class="code" tabindex="0" role="region" aria-label="Error position"
      >{#each lines.slice(1) as { text, bad }, i (i)}<span class={{ bad }}>{text}</span>{/each}</pre>
  {/if}
</div>
