<!-- A virtualized table: only the visible rows are in the DOM. A row is selected by click or with the arrow keys. -->
<script lang="ts">
  import { untrack, type Snippet } from 'svelte';

  interface Props {
    label: string;
    count: number;
    widths: (number | null)[]; // px; null takes the remaining width
    chosen: number | null;
    choose: (index: number) => void;
    head: Snippet;
    row: Snippet<[number]>; // renders the cells of a row
    end?: () => void; // called when the last rows become visible, to load more
  }
  let { label, count, widths, chosen, choose, head, row, end }: Props = $props();

  const kOverscan = 10; // extra rows rendered above and below the viewport

  let top = $state(0);
  let height = $state(0);
  let line = $state(29); // the row height in px
  let sheet: HTMLElement;

  const from = $derived(Math.max(0, Math.min(Math.floor(top / line), count) - kOverscan));
  const to = $derived(Math.min(count, Math.ceil((top + height) / line) + kOverscan));
  const seen = $derived(Array.from({ length: to - from }, (_, i) => from + i));

  $effect(() => {
    if (count) line = sheet.querySelector('.pick')?.getBoundingClientRect().height || line;
  });
  $effect(() => {
    if (count && to === count) untrack(() => end?.());
  });

  const width = $derived(widths.reduce<number>((sum, one) => sum + (one ?? 200), 0));
  // The content security policy blocks style attributes in markup, but allows styles set by scripts.
  const sized = (side: 'height' | 'width' | 'minWidth', px: number) => (node: HTMLElement) => {
    node.style[side] = `${px}px`;
    return () => (node.style[side] = '');
  };

  export const reveal = (index: number) => {
    const head = sheet.querySelector('thead')!.offsetHeight;
    const at = index * line;
    if (at < sheet.scrollTop) sheet.scrollTop = at;
    else if (at + line + head > sheet.scrollTop + sheet.clientHeight) sheet.scrollTop = at + line + head - sheet.clientHeight;
  };
  const press = (event: KeyboardEvent) => {
    const page = Math.max(1, Math.floor(height / line) - 2);
    const way = { ArrowDown: 1, ArrowUp: -1, PageDown: page, PageUp: -page, Home: -count, End: count }[event.key];
    if (!way || !count || event.ctrlKey || event.metaKey || event.altKey) return;
    event.preventDefault();
    const next = Math.max(0, Math.min(count - 1, (chosen ?? (way > 0 ? -1 : count)) + way));
    choose(next);
    reveal(next);
  };
</script>

<!-- svelte-ignore a11y_no_noninteractive_tabindex, a11y_no_noninteractive_element_interactions -->
<div
  class="rows"
  tabindex="0"
  role="region"
  aria-label={label}
  bind:this={sheet}
  bind:clientHeight={height}
  onscroll={() => (top = sheet.scrollTop)}
  onkeydown={press}>
  <table class="t" aria-rowcount={count + 1} {@attach sized(widths.includes(null) ? 'minWidth' : 'width', width)}>
    <colgroup>
      {#each widths as width, i (i)}<col width={width ?? undefined} />{/each}
    </colgroup>
    <thead><tr aria-rowindex="1">{@render head()}</tr></thead>
    <tbody>
      {#if from}<tr aria-hidden="true"><td class="gap" colspan={widths.length} {@attach sized('height', from * line)}></td></tr
        >{/if}
      {#each seen as index (index)}
        <tr
          class={['pick', { on: index === chosen }]}
          aria-current={index === chosen || undefined}
          aria-rowindex={index + 2}
          onclick={() => choose(index)}>
          {@render row(index)}
        </tr>
      {/each}
      {#if to < count}<tr aria-hidden="true">
          <td class="gap" colspan={widths.length} {@attach sized('height', (count - to) * line)}></td>
        </tr>{/if}
    </tbody>
  </table>
</div>
