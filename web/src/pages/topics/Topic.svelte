<!-- The record browser for one topic: search, inspect and follow. The search parameters are stored in the URL. -->
<script lang="ts">
  import { untrack } from 'svelte';
  import Command from '../../parts/Command.svelte';
  import Mistake from '../../parts/Mistake.svelte';
  import Scroll from '../../parts/Scroll.svelte';
  import { curl } from '../../lib/curl.js';
  import { count, duration, number_of, plural, short, time } from '../../lib/format.js';
  import { mistake_of } from '../../lib/mistake.js';
  import { route } from '../../lib/route.svelte.js';
  import { place_of } from '../../lib/topic.js';
  import type { Row } from '../../live/panels.js';
  import Form from './Form.svelte';
  import Record from './Record.svelte';
  import Strip from './Strip.svelte';
  import { address_of, kLinesBefore, question_in, sql_for_reading, type Question } from './question.js';
  import { Search } from './search.svelte.js';

  let { name, now }: { name: string; now: Row | undefined } = $props();

  // svelte-ignore state_referenced_locally
  const search = new Search(name); // the component is recreated for each topic

  // The search is read from the URL, so a link leads to the same records.
  const asked = $derived(JSON.stringify(question_in(route.rest)));
  $effect(() => {
    const question = JSON.parse(asked) as Question;
    untrack(() => void search.begin(question));
    return () => untrack(() => search.stop());
  });
  const ask = (question: Question) => {
    if (JSON.stringify(question) === asked) void search.begin(question);
    else route.go(address_of(name, question));
  };

  // The record in the URL, or the first one.
  const in_address = $derived(new URLSearchParams(route.rest).get('record'));
  const chosen = $derived(in_address ?? (search.found[0] && !search.following ? place_of(search.found[0]) : null));
  const index = $derived.by(() => {
    const at = search.found.findIndex((message) => place_of(message) === chosen);
    return at < 0 ? null : at;
  });
  const choose = (at: number) => route.go(address_of(name, search.question, place_of(search.found[at]!)), true);

  const day = 86_400_000; // ms
  const many_days = $derived(search.over_time != null && search.over_time.until - search.over_time.since > day);
  const when = (at: number | null) => {
    if (at == null) return '-';
    return many_days ? new Date(at).toLocaleDateString('en-GB', { day: 'numeric', month: 'short' }) + ' ' + time(at) : time(at, 1);
  };
  let width = $state(0); // of the window
  const is_narrow = $derived(width <= 760);
  const widths = $derived([many_days ? 140 : 100, ...(is_narrow ? [] : [128]), 112, null]);

  // New records appear automatically until one is selected, which pauses the list.
  $effect(() => {
    if (search.following && !in_address && search.waiting.length) search.show_waiting();
  });
  const follow = () => {
    if (search.following) return search.stop();
    if (in_address) route.go(address_of(name, search.question), true);
    void search.follow();
  };

  const fix = $derived(search.error == null ? null : mistake_of(search.error));
  const mend = () => {
    const { where } = search.question;
    const begin = where.slice(fix!.column);
    ask({ ...search.question, where: where.slice(0, fix!.column) + begin.replace(/^[\w.]+/, fix!.nearest!) });
  };
  // Without a condition, scrolling to the end loads more records.
  const older = () => {
    if (!finds && search.more && !search.running) void search.go_on();
  };
  const is_empty = $derived(!search.running && search.over_time == null && search.error == null && !search.found.length);
  const looked_at = $derived.by(() => {
    const is_all = !search.running && !search.more && search.done >= search.total;
    return `${is_all ? 'all' : `${short(search.done)} of`} ${short(search.total)}`;
  });
  const finds = $derived(search.question.where.trim() !== '');
</script>

<svelte:window bind:innerWidth={width} />

<div class="head">
  <h1><a href="/topics">Topics</a> / <code>{name}</code></h1>
  <div class="row"><a class="b" href="/sql#{encodeURIComponent(sql_for_reading(name, search.question))}">Open in SQL</a></div>
  {#if now && number_of(now.records)}<p class="say"><b>{count(now.rate)}</b> records per second, {short(now.records)} retained.</p>
  {:else if is_empty}<p class="say">This topic has no records yet.</p>
  {:else}<p class="say">Records of <code>{name}</code></p>{/if}
</div>

<Form question={search.question} partitions={number_of(now?.partitions) ?? 0} {ask} {follow} following={search.following} />

{#if search.error != null}
  <Mistake error={search.error} skip={kLinesBefore} />
  {#if fix?.nearest}<p class="fix"><button class="b" onclick={mend}>Use {fix.nearest}</button></p>{/if}
{:else if is_empty}
  <div class="blank">
    <p>Choose Follow, then send a record. It appears here immediately.</p>
    <Command text={`${curl(`/topics/${name}`)} -d '{"event":"view","user_id":7}'`} />
  </div>
{:else}
  <p class="prog" role="status">
    {#if search.following}
      Following. New records appear at the top. Select one to pause the list.
    {:else if finds}
      <b>{count(search.found.length)}</b> found in {looked_at}
      records{#if search.full}. The result was truncated; narrow the condition{:else if !search.running && search.took}, in {duration(search.took)}{/if}.
    {:else}
      <b>{count(search.found.length)}</b> of {plural(search.total, 'record')}, {search.question.start === 'newest' ? 'newest' : 'oldest'} first.
    {/if}
    {#if search.running && finds}<button class="l" onclick={() => search.stop()}>Stop</button>
    {:else if search.more && finds}<button class="l" onclick={() => search.go_on()}>Continue</button>{/if}
  </p>
  <Strip {search} choose={(at) => ask({ ...search.question, start: 'time', at: String(at) })} />

  <div class="duo" class:opened={in_address}>
    <section aria-label="Records found">
      {#if search.following && search.waiting.length}
        <button class="b newer" onclick={() => search.show_waiting()}>Show {plural(search.waiting.length, 'newer record')}</button>
      {/if}
      <Scroll label="Records" count={search.found.length} {widths} chosen={index} {choose} end={older}>
        {#snippet head()}
          <th class="pad" scope="col">Time</th>{#if !is_narrow}<th scope="col">Partition, offset</th>{/if}
          <th scope="col">Key</th><th scope="col">Value</th>
        {/snippet}
        {#snippet row(at)}
          {@const message = search.found[at]!}
          <td class="pad m">{when(message.time)}</td>
          {#if !is_narrow}<td class="m muted">{message.partition} : {count(message.offset)}</td>{/if}
          <td class="m" class:muted={message.key == null}>{message.key ?? 'null'}</td>
          <td class="m" class:muted={message.value == null}>{message.value?.slice(0, 300) ?? 'null'}</td>
        {/snippet}
      </Scroll>
    </section>
    {#if chosen}<Record topic={name} place={chosen} />{/if}
  </div>
{/if}
