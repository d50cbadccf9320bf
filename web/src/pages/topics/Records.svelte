<!-- The record browser for one topic: search, inspect and follow. The search parameters are stored in the URL. -->
<script lang="ts">
  import { untrack } from 'svelte';
  import Command from '../../parts/Command.svelte';
  import SqlError from '../../parts/SqlError.svelte';
  import VirtualTable from '../../parts/VirtualTable.svelte';
  import { curl } from '../../lib/curl.js';
  import { count, duration, number_of, plural, short, time } from '../../lib/format.js';
  import { parse_error_position } from '../../lib/error_position.js';
  import { route } from '../../lib/route.svelte.js';
  import { place_of } from '../../lib/topic.js';
  import type { Row } from '../../live/panels.js';
  import Form from './Form.svelte';
  import Record from './Record.svelte';
  import RecordHistogram from './RecordHistogram.svelte';
  import { url_of, kLinesBefore, parse_search_params, type SearchParams } from './search_params.js';
  import { Search } from './search.svelte.js';

  // `revision` changes when this page has produced or deleted records.
  let { name, now, revision }: { name: string; now: Row | undefined; revision: number } = $props();

  // svelte-ignore state_referenced_locally
  const search = new Search(name); // the component is recreated for each topic

  // The search is read from the URL, so a link leads to the same records.
  const current = $derived(JSON.stringify(parse_search_params(route.rest)));
  $effect(() => {
    const params = JSON.parse(current) as SearchParams;
    void revision;
    untrack(() => void search.begin(params));
    return () => untrack(() => search.stop());
  });
  const submit = (params: SearchParams) => {
    if (JSON.stringify(params) === current) void search.begin(params);
    else route.go(url_of(name, params));
  };

  // The record in the URL, or the first one.
  const in_url = $derived(new URLSearchParams(route.rest).get('record'));
  const chosen = $derived(in_url ?? (search.found[0] && !search.following ? place_of(search.found[0]) : null));
  const index = $derived.by(() => {
    const at = search.found.findIndex((message) => place_of(message) === chosen);
    return at < 0 ? null : at;
  });
  const choose = (at: number) => route.go(url_of(name, search.params, place_of(search.found[at]!)), true);

  const day = 86_400_000; // ms
  const many_days = $derived(search.histogram != null && search.histogram.until - search.histogram.since > day);
  const when = (at: number | null) => {
    if (at == null) return '-';
    return many_days ? new Date(at).toLocaleDateString('en-GB', { day: 'numeric', month: 'short' }) + ' ' + time(at) : time(at, 1);
  };
  let width = $state(0); // of the window
  const is_narrow = $derived(width <= 760);
  const widths = $derived([many_days ? 140 : 100, ...(is_narrow ? [] : [128]), 112, null]);

  // New records appear automatically until one is selected, which pauses the list.
  $effect(() => {
    if (search.following && !in_url && search.waiting.length) search.show_waiting();
  });
  const follow = () => {
    if (search.following) return search.stop();
    if (in_url) route.go(url_of(name, search.params), true);
    void search.follow();
  };

  const fix = $derived(search.error == null ? null : parse_error_position(search.error));
  const apply_fix = () => {
    const { where } = search.params;
    const begin = where.slice(fix!.column);
    submit({ ...search.params, where: where.slice(0, fix!.column) + begin.replace(/^[\w.]+/, fix!.nearest!) });
  };
  // Without a condition, scrolling to the end loads more records.
  const older = () => {
    if (!finds && search.more && !search.running) void search.load_more();
  };
  const is_empty = $derived(!search.running && search.histogram == null && !search.total && search.error == null && !search.found.length);
  const looked_at = $derived.by(() => {
    const is_all = !search.running && !search.more && search.done >= search.total;
    return `${is_all ? 'all' : `${short(search.done)} of`} ${short(search.total)}`;
  });
  const finds = $derived(search.params.where.trim() !== '');
</script>

<svelte:window bind:innerWidth={width} />

<Form params={search.params} partitions={number_of(now?.partitions) ?? 0} {submit} {follow} following={search.following} />

{#if search.error != null}
  <SqlError error={search.error} skip={kLinesBefore} />
  {#if fix?.nearest}<p class="fix"><button class="b" onclick={apply_fix}>Use {fix.nearest}</button></p>{/if}
{:else if is_empty}
  <div class="blank">
    <p>This topic has no records yet. Choose Follow, then send a record. It appears here immediately.</p>
    <Command text={`${curl(`/topics/${name}`)} -d '{"sensor":"a1","value":21.5}'`} />
  </div>
{:else}
  <p class="prog" role="status">
    {#if search.following}
      Following. New records appear at the top. Select one to pause the list.
    {:else if finds}
      <b>{count(search.found.length)}</b> found in {looked_at}
      records{#if search.full}. The result was truncated; narrow the condition{:else if !search.running && search.took}, in {duration(search.took)}{/if}.
    {:else}
      <b>{count(search.found.length)}</b> of {plural(search.total, 'record')}, {search.params.start === 'newest' ? 'newest' : 'oldest'} first.
    {/if}
    {#if search.running && finds}<button class="l" onclick={() => search.stop()}>Stop</button>
    {:else if search.more && finds}<button class="l" onclick={() => search.load_more()}>Continue</button>{/if}
  </p>
  <RecordHistogram {search} choose={(at) => submit({ ...search.params, start: 'time', at: String(at) })} />

  <div class="duo" class:opened={in_url}>
    <section aria-label="Records found">
      {#if search.following && search.waiting.length}
        <button class="b newer" onclick={() => search.show_waiting()}>Show {plural(search.waiting.length, 'newer record')}</button>
      {/if}
      <VirtualTable label="Records" count={search.found.length} {widths} chosen={index} {choose} end={older}>
        {#snippet head()}
          <th class="pad" scope="col">Time</th>{#if !is_narrow}<th scope="col">Partition, offset</th>{/if}
          <th scope="col">Key</th><th scope="col">Value</th>
        {/snippet}
        {#snippet row(at)}
          {@const message = search.found[at]!}
          <td class="pad m">{when(message.time)}</td>
          {#if !is_narrow}<td class="m muted">{message.partition} : {count(message.offset)}</td>{/if}
          <td class="m" class:muted={message.key == null}>{message.key ?? 'null'}</td>
          <td class="m" class:muted={message.value == null}>{message.value?.slice(0, 300) ?? message.error ?? 'null'}</td>
        {/snippet}
      </VirtualTable>
    </section>
    {#if chosen}<Record topic={name} place={chosen} />{/if}
  </div>
{/if}
