<!-- The search form of a topic: a text, an SQL condition, a partition and a start position. -->
<script lang="ts">
  import type { SearchParams, Start } from './search_params.js';

  interface Props {
    params: SearchParams;
    partitions: number;
    submit: (params: SearchParams) => void;
    follow: () => void;
    following: boolean;
  }
  let { params, partitions, submit, follow, following }: Props = $props();

  const names: [Start, string][] = [
    ['newest', 'Newest first'],
    ['oldest', 'Oldest first'],
    ['offset', 'From an offset'],
    ['time', 'From a time'],
  ];

  let text = $state('');
  let where = $state('');
  let partition = $state('');
  let start = $state<Start>('newest');
  let offset = $state('');
  let moment = $state(''); // the value of the datetime-local input, in local time

  // Includes the partition from the URL even before the partition count is known.
  const all = $derived(Array.from({ length: Math.max(partitions, Number(params.partition || -1) + 1) }, (_, i) => String(i)));

  const local = (ms: number) => new Date(ms - new Date(ms).getTimezoneOffset() * 60_000).toJSON()?.slice(0, 19) ?? '';
  $effect(() => {
    [text, where, partition, start] = [params.text, params.where, params.partition, params.start];
    offset = params.start === 'offset' ? params.at : '';
    moment = params.start === 'time' && params.at ? local(Number(params.at)) : '';
  });

  const send = (event: SubmitEvent) => {
    event.preventDefault();
    const at = start === 'offset' ? offset : start === 'time' && moment ? String(new Date(moment).getTime()) : '';
    submit({ text, where: where.trim(), partition, start, at, columns: params.columns });
  };
</script>

<form class="ask-log" onsubmit={send}>
  <input
    type="search"
    class="text"
    aria-label="Text to find"
    placeholder="Text in key, value or headers"
    spellcheck="false"
    bind:value={text} />
  <label class="where">
    <span class="sr">Show records where</span><span class="m muted" aria-hidden="true">where</span>
    <input
      type="text"
      data-filter
      bind:value={where}
      placeholder="status = 'ok' AND value > 10"
      spellcheck="false"
      autocomplete="off"
      autocapitalize="off" />
  </label>
  <select aria-label="Partition" bind:value={partition}>
    <option value="">All partitions</option>
    {#each all as one (one)}<option value={one}>Partition {one}</option>{/each}
  </select>
  <select aria-label="Start at" bind:value={start}>
    {#each names as [value, name] (value)}<option {value}>{name}</option>{/each}
  </select>
  {#if start === 'offset'}<input
      type="text"
      class="m at"
      aria-label="Offset"
      inputmode="numeric"
      pattern="[0-9]+"
      required
      bind:value={offset} />{/if}
  {#if start === 'time'}<input type="datetime-local" class="at" aria-label="Time" step="1" required bind:value={moment} />{/if}
  <button class="b main">Search</button>
  <button class="b" type="button" aria-pressed={following} onclick={follow}>Follow</button>
</form>

<!-- prettier-ignore -->
<style>
  input.text { flex: 0 1 240px; height: calc(var(--tap) + 6px); font-size: var(--t2); }
  @media (max-width: 760px) { input.text { flex: 1 1 100%; } }
</style>
