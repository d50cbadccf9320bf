<!-- One record in full: its value as produced, key, headers, partition and offset. -->
<script lang="ts">
  import type { ApiResult } from '../../lib/api.js';
  import { base_path } from '../../lib/base_path.js';
  import { bytes, count } from '../../lib/format.js';
  import { pieces_of_json } from '../../lib/json.js';
  import { copy } from '../../lib/save.js';
  import { announcer } from '../../lib/announcer.svelte.js';
  import { fetch_message, type FullMessage } from '../../lib/topic.js';
  import { as_format, record_time, record_utc, type Format } from './record_format.js';

  // The record is read again when `transaction`, its state in the list, changes.
  let { topic, place, transaction }: { topic: string; place: string; transaction?: string } = $props();

  const kShown = 200_000; // characters; browsers are slow with more in one element

  let result = $state.raw<ApiResult<FullMessage>>();
  $effect(() => {
    const requested = place;
    void transaction;
    void fetch_message(topic, requested).then((got) => {
      if (requested === place) result = got;
    });
  });
  const record = $derived(result && 'value' in result ? result.value : null);
  let chosen = $state<Format>('json');
  const is_decoded = $derived(record?.value_schema_id != null && !record.value_decode_error);
  const formats: [Format, string][] = $derived([
    ['json', is_decoded ? 'Schema' : 'JSON'],
    ['text', 'Text'],
    ['hex', 'Hex'],
  ]);
  const value = $derived(record && as_format(chosen, record.value, record.value_base64, kShown));
  const json = $derived(chosen === 'json' && value != null && value.length <= kShown ? pieces_of_json(value) : null);
  const pieces = $derived(json ?? [{ text: value?.slice(0, kShown) ?? 'null (a tombstone)', kind: '' }]);
  const short = (text: string | null, base64?: string) => as_format(chosen, text, base64, kShown)?.slice(0, kShown) ?? 'null';
  const [partition, offset] = $derived(place.split(':'));

  const take = async (text: string, what: string) => {
    announcer.text = (await copy(text)) ? `${what} copied` : 'The browser denied access to the clipboard';
  };
</script>

<section class="rec" aria-labelledby="rec-title">
  <header class="row">
    <h2 class="m" id="rec-title">{partition} : {count(offset)}</h2>
    <span class="push"></span>
    {#if record}
      <button class="b" onclick={() => take(as_format(chosen, record.value, record.value_base64) ?? '', 'The value was')}>
        Copy
      </button>
      <button
        class="b"
        onclick={() =>
          take(`${location.origin}${base_path}/topics/${encodeURIComponent(topic)}#record=${place}`, 'The link was')}>
        Link
      </button>
    {/if}
  </header>
  {#if record}
    {#if record.transaction === 'aborted'}<p class="note warn">
        Its transaction was aborted. SQL and read_committed consumers skip this record.
      </p>
    {:else if record.transaction === 'pending'}
      <p class="note warn">
        Its transaction, or an earlier one, is still open. SQL and read_committed consumers do not see this record yet.
      </p>
    {/if}
    <div class="row formats" role="group" aria-label="Format">
      {#each formats as [format, title] (format)}
        <button class="b" aria-pressed={chosen === format} onclick={() => (chosen = format)}>{title}</button>
      {/each}
    </div>
    <!-- svelte-ignore a11y_no_noninteractive_tabindex -->
    <pre class="code" tabindex="0" role="region" aria-label="Value"
      >{#each pieces as piece, i (i)}<span class={piece.kind}>{piece.text}</span>{/each}</pre>
    {#if value && value.length > kShown}<p class="note">The value is truncated here. Copy includes all of it.</p>{/if}
    {#if chosen === 'json' && is_decoded}<p class="note">Decoded with schema ID {record.value_schema_id}.</p>
    {:else if chosen !== 'hex' && record.value_base64}<p class="note">
        Bytes that are not valid UTF-8 are replaced here. Hex shows them exactly.
      </p>
    {:else if chosen === 'json' && value != null && value.length <= kShown && !json}<p class="note">
        The value is not JSON, and is shown as text.
      </p>{/if}
    {#if record.value_decode_error}<p class="note warn">The value is shown as stored: {record.value_decode_error}</p>{/if}
    <h3>Key</h3><p class={['m', { muted: record.key == null }]}>{short(record.key, record.key_base64)}</p>
    {#if record.key_decode_error}<p class="note warn">The key is shown as stored: {record.key_decode_error}</p>{/if}
    <h3>Headers</h3>
    {#if record.headers.length}
      <dl class="kv m">
        {#each record.headers as [name, text, base64], i (i)}<dt>{name}</dt><dd class={{ muted: text == null }}>
            {short(text, base64)}
          </dd>{/each}
      </dl>
    {:else}<p class="muted">None</p>{/if}
    <p class="note">
      <time title={record_utc(record.time)}>{record_time(record.time, true, 3)}</time>,
      {bytes(record.bytes)}
    </p>
  {:else if result && 'error' in result}<p class="muted">{result.error}</p>{/if}
</section>

<!-- prettier-ignore -->
<style>
  .formats { margin-top: var(--s2); gap: var(--s1); }
</style>
