<!-- The topics, with a filter and a choice of order. -->
<script lang="ts">
  import VirtualTable from '../../parts/VirtualTable.svelte';
  import { bytes, count, duration, number_of, plural } from '../../lib/format.js';
  import { href_of } from '../../lib/route.svelte.js';
  import type { Row } from '../../live/panels.js';
  import { kTopicsMax } from '../sql/relations.js';

  let { topics }: { topics: Row[] } = $props();

  const kOrders = { name: 'Name', partitions: 'Partitions', records: 'Records', bytes: 'Size' };
  let filter = $state('');
  let order = $state('name');
  let chosen = $state<number | null>(null);
  let width = $state(0); // of the window
  const is_wide = $derived(width > 760);
  const has_tiered = $derived(topics.some(({ storage }) => storage === 'tiered'));
  const failing = $derived(topics.filter(({ tier_error }) => tier_error));
  const widths = $derived(is_wide ? [null, 100, 130, 100, 100, ...(has_tiered ? [100] : []), 120] : [null, 100]);
  const shown = $derived.by(() => {
    const found = topics.filter(({ name }) => String(name).toLowerCase().includes(filter.trim().toLowerCase()));
    return order === 'name' ? found : found.sort((a, b) => (number_of(b[order]) ?? -1) - (number_of(a[order]) ?? -1));
  });
  const retention = ({ retention_ms }: Row) => {
    const ms = number_of(retention_ms);
    return ms == null ? '-' : ms < 0 ? 'unlimited' : duration(ms);
  };
</script>

<svelte:window bind:innerWidth={width} />

<div class="row filters">
  <input type="search" data-filter aria-label="Filter topics" placeholder="Filter by name" bind:value={filter} />
  <select aria-label="Sort by" bind:value={order}>
    {#each Object.entries(kOrders) as [value, title] (value)}<option {value}>Sort by {title.toLowerCase()}</option>{/each}
  </select>
  {#if filter}<span class="note" role="status">{count(shown.length)} of {count(topics.length)}</span>{/if}
</div>
{#if topics.length >= kTopicsMax}
  <p class="note warn">Only the first {count(kTopicsMax)} topics are listed. <code>weir topic list</code> shows all of them.</p>
{/if}
{#if failing[0]}
  <p class="note warn">
    Tiered storage fails for {plural(failing.length, 'topic')}. <code>{failing[0].name}</code>: {failing[0].tier_error}
  </p>
{/if}
<VirtualTable label="Topics" count={shown.length} {widths} {chosen} choose={(at) => (chosen = at)}>
  {#snippet head()}
    <th scope="col">Name</th>{#if is_wide}<th class="n" scope="col">Partitions</th>{/if}<th class="n" scope="col">Records</th>
    {#if is_wide}
      <th class="n" scope="col">Records/s</th>
      {#each has_tiered ? ['Local', 'Tiered'] : ['Size'] as title (title)}<th class="n" scope="col">{title}</th>{/each}
      <th scope="col">Retention</th>
    {/if}
  {/snippet}
  {#snippet row(at)}
    {const topic = $derived(shown[at]!)}
    <td class="m"><a href={href_of('topics', String(topic.name))}>{topic.name}</a></td>
    {#if is_wide}<td class="n">{count(topic.partitions)}</td>{/if}
    <td class="n">{count(topic.records)}</td>
    {#if is_wide}
      <td class="n">{count(topic.rate)}</td><td class="n">{bytes(topic.bytes)}</td>
      {#if has_tiered}<td class={['n', { bad: topic.tier_error }]}
          >{topic.storage === 'tiered' ? bytes(topic.tiered_bytes) : ''}</td
        >{/if}
      <td class="muted">{retention(topic)}</td>
    {/if}
  {/snippet}
</VirtualTable>

<!-- prettier-ignore -->
<style>
  .filters { margin-bottom: var(--s3); }
</style>
