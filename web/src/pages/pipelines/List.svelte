<!-- A lineage as a table, in which inputs precede their readers. -->
<script lang="ts">
  import FilteredTable from '../../parts/FilteredTable.svelte';
  import { bytes } from '../../lib/format.js';
  import { lag_text, rate_text, state_of, type RateOf } from './figures.js';
  import { layers_of } from './layout.js';
  import { href_of_vertex, type Vertex } from './lineage.js';

  let { vertices, rate_of }: { vertices: Vertex[]; rate_of: RateOf } = $props();

  const items = $derived([...layers_of(vertices).keys()]);
  const text_of = ({ name, kind, object }: Vertex) => `${name} ${kind} ${object ? state_of(object).text : ''}`;
</script>

<div class="lineage">
  <FilteredTable label="objects and topics" {items} {text_of} empty="">
    {#snippet head()}
      <th>Name</th><th>State</th><th class="n">Rate</th><th class="n opt">Lag</th><th class="n opt">Memory</th>
    {/snippet}
    {#snippet row(vertex)}
      {const href = $derived(href_of_vertex(vertex))}
      {const object = $derived(vertex.object)}
      {const state = $derived(object && state_of(object))}
      <td class="w">
        <svelte:element this={href ? 'a' : 'span'} class="m name" {href}>{vertex.name}</svelte:element>
        <span class="note">
          {vertex.kind}{#if vertex.inputs.length}, from {vertex.inputs
              .map(({ name, kind }) => (kind === 'topic' ? `topic ${name}` : name))
              .join(', ')}{/if}
        </span>
      </td>
      <td class="figure {state?.tone}">{state?.text}</td>
      <td class="n figure">{rate_text(rate_of(vertex))}</td>
      <td class="n figure opt">{object ? lag_text(object) : '-'}</td>
      <td class="n figure opt">{bytes(object?.memory_bytes)}</td>
    {/snippet}
  </FilteredTable>
</div>

<!-- prettier-ignore -->
<style>
  .name { display: inline-block; min-width: 24px; line-height: 24px; margin-right: var(--s2); }
  .lineage :global(table td.figure) { white-space: nowrap; }
</style>
