<!-- A lineage as a layered graph. The width of an edge grows with the rate of the data. -->
<script lang="ts">
  import { rate_text, state_of, type RateOf } from './figures.js';
  import { kVertexHeight, layout_of, type Edge } from './layout.js';
  import { href_of_vertex, type Vertex } from './lineage.js';

  let { vertices, selected, rate_of }: { vertices: Vertex[]; selected: Vertex | undefined; rate_of: RateOf } = $props();

  const kLabel = 156; // px
  const [kNameMax, kNameEnd] = [17, 8]; // characters that fit, and that are kept at the end of a longer name
  const [kGapMin, kGapMax] = [40, 160]; // px between layers
  let available = $state(0);
  const layout = $derived(layout_of(vertices));
  const gap = $derived(
    Math.min(kGapMax, Math.max(kGapMin, (available - layout.layers * kLabel) / Math.max(1, layout.layers - 1))),
  );
  const left_of = (layer: number) => Math.floor(layer * (kLabel + gap));
  const width = $derived(left_of(layout.layers - 1) + kLabel);

  const path_of = ({ slots }: Edge): string =>
    slots
      .map(({ layer, y, vertex }, i) => {
        const x = left_of(layer);
        if (i === 0) return `M${x + kLabel},${y}`;
        return `C${x - gap / 2},${slots[i - 1]!.y} ${x - gap / 2},${y} ${x},${y}` + (vertex ? '' : `h${kLabel}`);
      })
      .join('');

  const stroke_of = ({ from, to }: Edge): number => {
    const rate =
      to.kind === 'topic' || to.inputs.length === 1 ? rate_of(to) : from.kind === 'materialized view' ? 0 : rate_of(from);
    return Math.min(10, 1.5 + 2 * Math.log10(1 + (rate ?? 0)));
  };
</script>

<!-- svelte-ignore a11y_no_noninteractive_tabindex -->
<div
  class="scroll graph"
  bind:clientWidth={available}
  role="region"
  tabindex="0"
  aria-label="Lineage graph; the table below has the same content">
  <svg {width} height={layout.height}>
    {#each layout.edges as edge, i (i)}
      <path
        d={path_of(edge)}
        stroke-width={stroke_of(edge)}
        class:on={edge.from === selected || edge.to === selected}
        class:back={edge.is_reversed} />
    {/each}
    {#each layout.slots as { vertex: placed, layer, y } (placed?.id)}
      {@const vertex = placed!}
      {@const href = href_of_vertex(vertex)}
      {@const state = vertex.object && state_of(vertex.object)}
      {@const rate = rate_of(vertex)}
      <foreignObject x={left_of(layer)} y={y - kVertexHeight / 2} width={kLabel} height={kVertexHeight}>
        <div class="vertex {state?.tone}" class:outside={!vertex.object} class:on={vertex === selected} title={vertex.name}>
          {#snippet label()}
            {@const letters = [...vertex.name]}
            {#if letters.length > kNameMax}
              <span class="name long">
                <span>{letters.slice(0, -kNameEnd).join('')}</span>{letters.slice(-kNameEnd).join('')}
              </span>
            {:else}<span class="name">{vertex.name}</span>{/if}
            <span class="note">
              {vertex.kind.replace('materialized', 'mat.')}{#if state?.tone},
                <span class={state.tone}>{state.text.replace('has ', '')}</span>{:else if rate != null}, {rate_text(rate)}{/if}
            </span>
          {/snippet}
          {#if href}<a class="m" {href} aria-current={vertex === selected ? 'true' : undefined}>{@render label()}</a>
          {:else}<span class="m">{@render label()}</span>{/if}
        </div>
      </foreignObject>
    {/each}
  </svg>
</div>

<!-- prettier-ignore -->
<style>
  .graph { margin-bottom: var(--s5); }
  path { fill: none; stroke: var(--edge); opacity: 0.45; }
  path.on { stroke: var(--water); opacity: 0.7; }
  path.back { stroke-dasharray: 4 4; }
  .vertex { height: 100%; padding: 0 var(--s1) 0 var(--s2); border-left: 3px solid var(--plate); background: var(--hover); }
  .vertex.outside { border-color: var(--edge); background: none; box-shadow: inset 0 0 0 1px var(--line); }
  .vertex.warn { border-color: var(--warn); }
  .vertex.bad { border-color: var(--bad); }
  .vertex.on { border-color: var(--water); background: var(--water-3); }
  .m { display: block; color: var(--ink); }
  a:focus-visible { outline-offset: -2px; }
  a:hover { text-decoration: none; }
  a:hover .name, .on .name { color: var(--water); font-weight: 600; }
  .name, .note, .long > span { display: block; overflow: hidden; text-overflow: ellipsis; white-space: nowrap; }
  .name { font-size: var(--t2); line-height: 19px; }
  .name.long { display: flex; }
  .note { font-family: var(--sans); }
  @media (max-width: 760px) { .graph { display: none; } }
</style>
