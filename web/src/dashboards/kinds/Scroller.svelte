<!-- A region that scrolls, also by keyboard. Its content renders the first `count` items, and more as the end comes into
     view. -->
<script lang="ts">
  import type { Snippet } from 'svelte';

  let { label, children }: { label: string; children: Snippet<[count: number]> } = $props();

  const kPage = 100; // items
  const kMargin = 400; // px

  let count = $state(kPage);
  const scrolled = ({ currentTarget: { scrollTop, clientHeight, scrollHeight } }: { currentTarget: HTMLElement }) => {
    if (scrollTop + clientHeight + kMargin > scrollHeight) count += kPage;
  };
</script>

<!-- svelte-ignore a11y_no_noninteractive_tabindex -->
<div class="scroller" tabindex="0" role="group" aria-label={label} onscroll={scrolled}>{@render children(count)}</div>

<!-- prettier-ignore -->
<style>
  .scroller { position: relative; flex: 1; min-height: 0; overflow: auto; }
</style>
