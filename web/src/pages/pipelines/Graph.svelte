<!-- A lineage as a layered graph. The width of an edge grows with the rate of the data. -->
<script lang="ts">
  import { rate_text, state_of, type RateOf } from './figures.js';
  import { columns_of, label_height, lines_of } from './labels.js';
  import { layers_of, layout_of, type Edge } from './layout.js';
  import { href_of_vertex, reachable, type Vertex } from './lineage.js';

  let { vertices, selected, rate_of }: { vertices: Vertex[]; selected: Vertex | undefined; rate_of: RateOf } = $props();

  let available = $state(0);
  const layers = $derived(layers_of(vertices));
  const columns = $derived(columns_of(layers, available));
  const name_lines = (vertex: Vertex) => lines_of(vertex.name, columns[layers.get(vertex)!]!.letters);
  const layout = $derived(layout_of(layers, (vertex) => label_height(name_lines(vertex))));
  const right_of = (layer: number) => columns[layer]!.left + columns[layer]!.width;
  const width = $derived(right_of(columns.length - 1));

  // The upstream and the downstream of the vertex under the pointer or with the focus.
  let pointed = $state<string | null>(null);
  const traced = $derived.by(() => {
    const vertex = vertices.find(({ id }) => id === pointed);
    return vertex && [reachable(vertex, 'inputs'), reachable(vertex, 'outputs')];
  });
  const is_on = ({ from, to }: Edge) =>
    traced?.some((side) => side.has(from) && side.has(to)) ?? (from === selected || to === selected);
  const edges = $derived([...layout.edges].sort((a, b) => Number(is_on(a)) - Number(is_on(b))));

  const path_of = ({ slots }: Edge): string =>
    slots
      .map(({ layer, y, vertex }, i) => {
        if (i === 0) return `M${right_of(layer)},${y}`;
        const x = columns[layer]!.left;
        const middle = (right_of(layer - 1) + x) / 2;
        return `C${middle},${slots[i - 1]!.y} ${middle},${y} ${x},${y}` + (vertex ? '' : `H${right_of(layer)}`);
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
    {#each edges as edge, i (i)}
      <path d={path_of(edge)} stroke-width={stroke_of(edge)} class={{ on: is_on(edge), back: edge.is_reversed }} />
    {/each}
    {#each layout.slots as { vertex: placed, layer, y, height } (placed?.id)}
      {const vertex = $derived(placed!)}
      {const href = $derived(href_of_vertex(vertex))}
      {const state = $derived(vertex.object && state_of(vertex.object))}
      {const rate = $derived(rate_of(vertex))}
      {const column = $derived(columns[layer]!)}
      <foreignObject x={column.left} y={y - height / 2} width={column.width} {height}>
        <div
          class={[
            'vertex',
            state?.tone,
            { outside: !vertex.object, on: vertex === selected, traced: traced?.some((side) => side.has(vertex)) },
          ]}
          title={vertex.name}
          role="presentation"
          onpointerenter={() => (pointed = vertex.id)}
          onpointerleave={() => (pointed = null)}
          onfocusin={() => (pointed = vertex.id)}
          onfocusout={() => (pointed = null)}>
          {#snippet label()}
            {const kind = $derived(vertex.kind.replace('materialized', 'mat.'))}
            <span class="name"
              >{#each name_lines(vertex) as line, i (i)}<span>{line}</span>{/each}</span>
            <span class="note">
              {#if state?.tone}{column.is_narrow ? '' : kind + ', '}<span class={state.tone}
                  >{state.text.replace('has ', '')}</span>
              {:else}{kind}{rate == null || column.is_narrow ? '' : ', ' + rate_text(rate)}{/if}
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
  path { fill: none; stroke: color-mix(in srgb, var(--edge) 75%, var(--bg)); }
  path.on { stroke: var(--water); }
  path.back { stroke-dasharray: 4 4; }
  .vertex { height: 100%; padding: 2px 2px 0 6px; border-left: 3px solid var(--plate); background: var(--hover); }
  .vertex.outside { border-color: var(--edge); background: none; box-shadow: inset 0 0 0 1px var(--line); }
  .vertex.warn { border-color: var(--warn); }
  .vertex.bad { border-color: var(--bad); }
  .vertex.traced { box-shadow: inset 0 0 0 1px var(--water); }
  .vertex.on { border-color: var(--water); background: var(--water-3); }
  .m { display: block; color: var(--ink); }
  a:focus-visible { outline-offset: -2px; }
  a:hover { text-decoration: none; }
  a:hover .name, .on .name { color: var(--water); font-weight: 600; }
  .name, .note { display: block; font-size: var(--t1); line-height: 16px; }
  .name span, .note { overflow: hidden; text-overflow: ellipsis; white-space: nowrap; }
  .name span { display: inline-block; width: 100%; vertical-align: top; }
  .note { font-family: var(--sans); }
  @media (max-width: 760px) { .graph { display: none; } }
</style>
