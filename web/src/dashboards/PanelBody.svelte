<!-- Draws a query result as one kind of panel. It fills its parent, which must have a height. -->
<script lang="ts">
  import type { Component } from 'svelte';
  import { kKindSpecs, needs_query, type PanelBodyProps } from './model.js';
  import { has_time_axis } from './values.js';

  let props: PanelBodyProps = $props();

  const kComponents = import.meta.glob<Component<PanelBodyProps>>('./kinds/*Panel.svelte', { eager: true, import: 'default' });
  const { component, time_component } = $derived(kKindSpecs[props.kind]);
  const Renderer = $derived(
    kComponents[`./kinds/${time_component && has_time_axis(props.columns) ? time_component : component}.svelte`]!,
  );
</script>

<div class="body">
  {#if props.rows.length || !needs_query(props.kind)}
    <Renderer {...props} />
  {:else}
    <p class="muted">The query returns no rows.</p>
  {/if}
</div>

<!-- prettier-ignore -->
<style>
  .body { position: relative; display: flex; flex-direction: column; height: 100%; container-type: inline-size; }
  :global([data-selectable]) { cursor: pointer; outline-offset: -2px; }
  :global([data-selectable]:hover) { text-decoration: underline; }
</style>
