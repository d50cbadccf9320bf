<!-- The links of a chart's annotations, above their times. Those that would overlap share a marker that opens their list. -->
<script lang="ts">
  import Icon from '../../parts/Icon.svelte';
  import type { Annotation } from '../model.js';
  import { styled } from '../styled.js';
  import { time_text } from '../times.js';

  // `annotations` are in the order of their start.
  let { annotations, px, width, zone }: { annotations: Annotation[]; px: (at: number) => number; width: number; zone: string } =
    $props();

  const kSize = 24; // px

  let element = $state<HTMLElement>();
  let opened = $state<string | null>(null); // the link of a member of the open list

  const markers = $derived.by(() => {
    const found: { left: number; members: Annotation[] }[] = [];
    for (const one of annotations) {
      const left = Math.max(0, Math.min(width - kSize, Math.round(px(one.from)) - kSize / 2));
      if (found.length && left < found.at(-1)!.left + kSize) found.at(-1)!.members.push(one);
      else found.push({ left, members: [one] });
    }
    return found;
  });

  const text_of = ({ label, from, to }: Annotation): string => {
    const [start, end] = [from, to ?? from].map((at) => time_text(at - (at % 1000), { zone }));
    return `${label}, ${to == null ? 'since ' : ''}${start}${end === start ? '' : ` to ${end}`}`;
  };
  const close_outside = ({ target }: Event) => element?.contains(target as Node) || (opened = null);
</script>

<svelte:document
  onpointerdown={close_outside}
  onfocusin={close_outside}
  onkeydown={({ key }) => key === 'Escape' && (opened = null)} />

<div class="annotations" bind:this={element}>
  {#each markers as { left, members }, i (i)}
    {const last = $derived(members.at(-1)!)}
    {const is_open = $derived(members.some(({ href }) => href === opened))}
    {#if members.length === 1}
      <a class="marker" href={last.href} title={text_of(last)} aria-label={text_of(last)} {@attach styled({ left: `${left}px` })}>
        <Icon name="bad" />
      </a>
    {:else}
      <button
        class="marker"
        aria-label="{members.length} annotations"
        aria-expanded={is_open}
        onclick={() => (opened = is_open ? null : last.href)}
        {@attach styled({ left: `${left}px` })}>
        {members.length}
      </button>
      {#if is_open}
        <ul class={{ flipped: left > width / 2 }}>
          {#each members as one, n (n)}<li><a href={one.href}>{text_of(one)}</a></li>{/each}
        </ul>
      {/if}
    {/if}
  {/each}
</div>

<!-- prettier-ignore -->
<style>
  .annotations { position: relative; flex: none; order: -1; height: 24px; font-size: var(--t1); }
  .marker { position: absolute; display: grid; place-items: center; width: 24px; height: 24px; padding: 0; border: 0;
    background: none; }
  .marker { color: var(--bad); font-size: inherit; font-weight: 700; cursor: pointer; }
  .marker:hover, [aria-expanded='true'] { background: var(--hover); }
  ul { position: absolute; top: 24px; z-index: 4; max-width: 100%; max-height: 168px; overflow-y: auto; }
  ul { border: 1px solid var(--edge); background: var(--sheet); }
  .flipped { right: 0; }
  li a { display: block; padding: var(--s1) var(--s2); overflow-wrap: anywhere; }
</style>
