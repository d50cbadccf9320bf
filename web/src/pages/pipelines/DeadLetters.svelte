<!-- The newest records of an object's dead-letter topic, with their errors. -->
<script lang="ts">
  import { untrack } from 'svelte';
  import { moment } from '../../lib/format.js';
  import { href_of } from '../../lib/route.svelte.js';
  import { fetch_message, fetch_messages, place_of, type Message } from '../../lib/topic.js';
  import { live } from '../../live/live.svelte.js';

  // The records are read again when `total` changes.
  let { topic, total }: { topic: string; total: number } = $props();

  const kShown = 10;
  const kHeader = '__connect.errors.';
  const kRetry = 3000; // ms; a dead letter is counted before it is written
  let letters = $state.raw<(Message & { error: string; origin: string })[] | null>(null);
  let error = $state<string | null>(null);

  const read = async (from: string) => {
    const page = await fetch_messages(from, { limit: String(kShown) });
    if ('error' in page) return page.error;
    return Promise.all(
      page.value.records.map(async (record) => {
        const known = letters?.find((letter) => letter.origin && place_of(letter) === place_of(record));
        if (known) return known;
        const full = await fetch_message(from, place_of(record));
        if ('error' in full) return { ...record, error: `The error could not be read. ${full.error}`, origin: '' };
        const header = (name: string) => full.value.headers.find(([key]) => key === kHeader + name)?.[1];
        const origin = header('offset') ? `${header('topic')}, partition ${header('partition')}, offset ${header('offset')}` : '';
        return { ...record, error: header('exception.message') ?? '-', origin };
      }),
    );
  };

  const wanted = $derived(`${total} ${topic}`);
  $effect(() => {
    void wanted;
    let is_current = true;
    let timer = 0;
    const load = async (is_first: boolean) => {
      const found = await read(topic);
      if (!is_current) return;
      error = typeof found === 'string' ? found : null;
      if (typeof found !== 'string') letters = found;
      if (is_first || error != null || (total > 0 && !found.length)) timer = setTimeout(() => void load(false), kRetry);
    };
    untrack(() => void load(true));
    return () => {
      is_current = false;
      clearTimeout(timer);
    };
  });
</script>

<section class="s letters">
  <header><h2>Dead letters</h2><a href={href_of('topics', topic)}>Open topic {topic}</a></header>
  {#if error != null}<p class="bad" role="alert">The dead letters could not be read. {error}</p>{/if}
  {#if letters?.length === 0}<p class="muted">The topic has no records.</p>{/if}
  <ul>
    {#each letters ?? [] as letter (place_of(letter))}
      <li>
        <p>{letter.error}</p>
        <p class="m">{letter.value ?? 'null'}</p>
        <p class="note">
          {[letter.time == null ? '' : moment(letter.time, live.now), letter.origin].filter(Boolean).join(' · ')}
        </p>
      </li>
    {/each}
  </ul>
  {#if letters?.length === kShown}<p class="note">These are the newest {kShown}.</p>{/if}
</section>

<!-- prettier-ignore -->
<style>
  .letters { font-size: var(--t2); overflow-wrap: anywhere; }
  li { padding-bottom: var(--s2); }
  li + li { padding-top: var(--s2); border-top: 1px solid var(--line); }
</style>
