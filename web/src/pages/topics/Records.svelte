<!-- The record browser for one topic: search, inspect and follow. The search parameters are stored in the URL. -->
<script lang="ts">
  import { untrack } from 'svelte';
  import Command from '../../parts/Command.svelte';
  import SqlError from '../../parts/SqlError.svelte';
  import VirtualTable from '../../parts/VirtualTable.svelte';
  import { curl } from '../../lib/curl.js';
  import { count, duration, number_of, plural, short } from '../../lib/format.js';
  import { parse_error_position } from '../../lib/error_position.js';
  import { route } from '../../lib/route.svelte.js';
  import { place_of } from '../../lib/topic.js';
  import { live } from '../../live/live.svelte.js';
  import type { Row } from '../../live/panels.js';
  import Columns from './Columns.svelte';
  import Form from './Form.svelte';
  import Record from './Record.svelte';
  import RecordHistogram from './RecordHistogram.svelte';
  import { record_time } from './record_format.js';
  import { url_of, has_filter, parse_search_params, type SearchParams } from './search_params.js';
  import { kRecordsMax, Search } from './search.svelte.js';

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
  const transaction = $derived(index == null ? undefined : search.found[index]?.transaction);
  const choose = (at: number) => route.go(url_of(name, search.params, place_of(search.found[at]!)), true);

  const kDay = 86_400_000; // ms
  const midnight = $derived(Date.parse(new Date(live.now).toDateString()));
  const has_dates = $derived(search.found.some(({ time }) => time != null && (time < midnight || time >= midnight + kDay)));
  const columns = $derived(search.params.columns);
  const has_marks = $derived(search.found.some((message) => message.transaction && message.transaction !== 'committed'));
  let width = $state(0); // of the window
  const is_narrow = $derived(width <= 760);
  const widths = $derived([
    has_dates ? 172 : 108,
    ...(is_narrow ? [] : [128]),
    ...(has_marks ? [84] : []),
    112,
    ...columns.map(() => 120),
    null,
  ]);

  // New records appear automatically until one is selected, which pauses the list.
  $effect(() => {
    if (search.following && !in_url && search.waiting.length) search.show_waiting();
  });
  const follow = () => {
    if (search.following) return search.stop();
    if (in_url) route.go(url_of(name, search.params), true);
    void search.follow();
  };

  const has_division = $derived(search.params.where.replace(/'[^']*'|"[^"]*"/g, '').includes('/'));
  const problem = $derived(search.error ?? search.missing_fields?.[0]?.[1] ?? null);
  const fix = $derived(problem == null ? null : parse_error_position(problem));
  const apply_fix = () => {
    const { where } = search.params;
    const begin = where.slice(fix!.column);
    submit({ ...search.params, where: where.slice(0, fix!.column) + begin.replace(/^[\w.]+/, fix!.nearest!) });
  };
  // Without a condition, scrolling to the end loads more records.
  const older = () => {
    if (!finds && search.more && !search.running && search.found.length < kRecordsMax) void search.load_more();
  };
  const is_empty = $derived(!search.running && !search.total && search.error == null && !search.found.length && !in_url);
  const looked_at = $derived.by(() => {
    if (search.more) return `${short(search.done)} of ${short(Math.max(search.total, search.done))} records`;
    const { start } = search.params;
    return start === 'offset' || start === 'time'
      ? `${plural(search.done, 'record')} from that ${start}`
      : `all ${plural(search.done, 'record')}`;
  });
  const finds = $derived(has_filter(search.params));
</script>

<svelte:window bind:innerWidth={width} />

<Form params={search.params} partitions={number_of(now?.partitions) ?? 0} {submit} {follow} following={search.following} />
<Columns
  {columns}
  records={search.found}
  change={(names) => route.go(url_of(name, { ...search.params, columns: names }, in_url ?? ''))} />

{#if problem != null}
  <SqlError error={problem} skip={1} />
  {#if fix?.nearest}<p class="fix"><button class="b" onclick={apply_fix}>Use {fix.nearest}</button></p>{/if}
{/if}
{#if is_empty}
  <div class="blank">
    <p>This topic has no records yet. Choose Follow, then send a record. It appears here immediately.</p>
    <Command text={`${curl(`/topics/${name}`)} -d '{"sensor":"a1","value":21.5}'`} />
  </div>
{:else if !search.is_rejected}
  <p class="prog" role="status">
    {#if search.following}
      Following. New records appear at the top. Select one to pause the list.
      {#if finds && search.more}Some older records have not been searched.{/if}
    {:else if search.is_query}
      <b>{count(search.found.length)}</b> found in {duration(search.took)}.
      {#if search.found.length >= kRecordsMax}That is the limit of the list, and more records may match.{/if}
    {:else if finds}
      <b>{count(search.found.length + search.dropped)}</b> found in {looked_at}{#if !search.running}, in {duration(
          search.took,
        )}{/if}.
      {#if search.more && !search.running}The search is paused, and more records may match.{/if}
    {:else}
      <b>{count(search.found.length)}</b> of {plural(search.total, 'record')}, {search.params.start === 'newest'
        ? 'newest'
        : 'oldest'} first.
    {/if}
    {#if search.is_query}This condition needs a SQL query, which sees only committed records that fit the topic's columns.{/if}
    {#if search.dropped}The list is limited to {count(kRecordsMax)} records; {count(search.dropped)} were removed from it.{/if}
    {#if search.running && finds}<button class="l" onclick={() => search.stop()}>Stop</button>
    {:else if search.more && !search.running && (finds || search.error != null || search.found.length >= kRecordsMax)}
      <button class="l" onclick={() => search.load_more()}>Continue</button>
    {/if}
  </p>
  {#if search.first_skipped}
    {const first = $derived(search.first_skipped)}
    <p class="skipped warn" role="status">
      {plural(search.skipped, 'record')} could not be checked. The first is
      <button class="l" onclick={() => route.go(url_of(name, search.params, place_of(first)), true)}>
        {first.partition} : {count(first.offset)}
      </button>
      ({first.reason}).
    </p>
  {/if}
  {#if has_division}
    <p class="note">Division of integers truncates: 90 / 60 is 1, and 90 / 60.0 is 1.5.</p>
  {/if}
  <RecordHistogram {search} choose={(at) => submit({ ...search.params, start: 'time', at: String(at) })} />

  <div class={['duo', { opened: in_url }]}>
    <section aria-label="Records found">
      {#if search.following && search.waiting.length}
        <button class="b newer" onclick={() => search.show_waiting()}>
          Show {plural(search.waiting.length, 'newer record')}
        </button>
      {/if}
      <VirtualTable label="Records" count={search.found.length} {widths} chosen={index} {choose} end={older}>
        {#snippet head()}
          <th class="pad" scope="col">Time</th>{#if !is_narrow}<th scope="col">Partition, offset</th>{/if}
          {#if has_marks}<th scope="col">Transaction</th>{/if}
          <th scope="col">Key</th>{#each columns as column (column)}<th scope="col">{column}</th>{/each}<th scope="col">Value</th>
        {/snippet}
        {#snippet row(at)}
          {const message = $derived(search.found[at]!)}
          <td class="pad m">{record_time(message.time, has_dates, has_dates ? 0 : 1)}</td>
          {#if !is_narrow}<td class="m muted">{message.partition} : {count(message.offset)}</td>{/if}
          {#if has_marks}<td class={{ warn: message.transaction !== 'committed' }}>{message.transaction}</td>{/if}
          <td class={['m', { muted: message.key == null }]}>{message.key ?? 'null'}</td>
          {#each columns as column, i (column)}
            {const field = $derived(message.fields?.[i])}
            <td class={['m', { muted: field == null }]} title={field}>{field ?? 'null'}</td>
          {/each}
          <td class={['m', { muted: message.value == null }]}>
            {message.value?.slice(0, 300) ?? message.error ?? 'null (a tombstone)'}
          </td>
        {/snippet}
      </VirtualTable>
    </section>
    {#if chosen}<Record topic={name} place={chosen} {transaction} />{/if}
  </div>
{/if}

<!-- prettier-ignore -->
<style>
  .skipped { font-size: var(--t2); overflow-wrap: anywhere; }
</style>
