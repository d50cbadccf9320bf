<!-- The dialog that stores the rows of a CSV or JSON file in a topic, which it creates if necessary. -->
<script lang="ts">
  import ActionDialog from '../../parts/ActionDialog.svelte';
  import Field from '../../parts/Field.svelte';
  import Progress from '../../parts/Progress.svelte';
  import { send_json } from '../../lib/api.js';
  import { named_command, shell_word } from '../../lib/command.js';
  import { curl } from '../../lib/curl.js';
  import { bytes } from '../../lib/format.js';
  import type { Row } from '../../live/panels.js';
  import { missing_fields } from './missing_fields.js';
  import { kTopicHint, kTopicPattern, parse_pairs } from './topic_input.js';
  import { discard_topic, kFileTypes, topic_of_file, type_of_file, upload, type FileType, type Uploaded } from './upload.js';

  interface Props {
    file: File | null;
    topics: Row[] | null;
    done: (result: Uploaded) => void;
    close: () => void;
  }
  let { file = $bindable(), topics, done, close }: Props = $props();

  let typed_name = $state<string | null>(null);
  const name = $derived(typed_name ?? (file ? topic_of_file(file.name) : ''));
  let type = $state<FileType>('text/csv');
  let key = $state('');
  let records = $state('');
  let option_lines = $state('');
  $effect(() => {
    if (file) type = type_of_file(file.name);
  });

  let known = $state<string | null>(null); // a topic that exists, but may not be listed yet
  let discarded = $state<string | null>(null); // a topic that was deleted, but may still be listed
  let sending = $state.raw<{ bytes: number; stop: AbortController } | null>(null);
  const exists = $derived(name === known || (name !== discarded && !!topics?.some((topic) => topic.name === name)));
  const is_csv = $derived(type.startsWith('text/'));
  const options = $derived(
    is_csv ? parse_pairs(option_lines) : type === 'application/json' ? [['records', records || 'auto']] : [],
  );
  const query = $derived(
    [...(key ? [['key', key]] : []), ...(options ?? [])].map((pair) => pair.map(encodeURIComponent).join('=')).join('&'),
  );
  const path = $derived(`/topics/${encodeURIComponent(name || 'NAME')}${query && '?' + query}`);
  // One partition keeps the rows in the order of the file.
  const command = $derived(
    (exists ? '' : named_command(['topic', 'create'], name || 'NAME', '--partitions', 1) + ' &&\n') +
      `${curl(path)} -H 'Content-Type: ${type}' --data-binary ${shell_word('@' + (file?.name ?? 'FILE'))}`,
  );

  const comparison = $derived(file && exists ? missing_fields(name, file, is_csv ? (options ?? []) : null) : Promise.resolve([]));
  let missing = $state.raw<string[] | null>([]);
  $effect(() => {
    let is_current = true;
    missing = [];
    void comparison.then((names) => is_current && (missing = names));
    return () => (is_current = false);
  });

  const run = async () => {
    const [topic, target, source, format] = [name, path, file!, type];
    if (!source.size) return 'The file is empty.';
    if (!options) return 'Each CSV option must have the form NAME=VALUE.';
    const is_new = !exists;
    if (!missing?.length && (await comparison)?.length) return 'Nothing was sent, because the file lacks fields of the topic.';
    if (is_new) {
      const created = await send_json('POST', '/api/topics', { name: topic, partitions: 1 });
      if (!('error' in created) || created.status === 409) known = topic;
      if ('error' in created) return created.error;
    }
    const stop = new AbortController();
    sending = { bytes: 0, stop };
    const result = await upload(topic, target, source, format, (bytes) => (sending = { bytes, stop }), stop.signal);
    sending = null;
    if (result.error && is_new && result.stored != null && (await discard_topic(topic, result.stored))) {
      [known, discarded] = [null, topic];
      return result.stored ? `${result.error}. The new topic was deleted with its records.` : result.error;
    }
    // After a partial upload the dialog closes, because repeating the upload would duplicate records.
    if (result.error && result.stored === 0) return result.error;
    done(result);
    return null;
  };
</script>

<ActionDialog title="Upload a file" verb={missing?.length ? 'Upload anyway' : 'Upload'} disabled={!file} {command} {run} {close}>
  <div class="drop">
    <Field
      label="File"
      hint={file
        ? `${file.name}, ${bytes(file.size)}`
        : 'Choose or drop a CSV, TSV, JSON, GeoJSON or NDJSON file. Each row is a record.'}>
      <input
        type="file"
        accept=".csv,.tsv,.tab,.txt,.json,.geojson,.ndjson,.jsonl"
        onchange={(event) => (file = event.currentTarget.files?.[0] ?? file)} />
    </Field>
  </div>
  <Field label="Topic" hint={exists && !sending ? 'This topic exists. The records are appended to it.' : kTopicHint}>
    <input
      type="text"
      required
      pattern={kTopicPattern}
      spellcheck="false"
      bind:value={() => name, (text) => (typed_name = text)} />
  </Field>
  {#if missing?.length}
    <p class="note warn" role="alert">
      The file lacks fields that the topic's recent records have: <b>{missing.join(', ')}</b>. Charts and alerts get no values for
      them. If a column was renamed, restore its name.
    </p>
  {:else if !missing && !sending}
    <p class="note">The file's fields could not be compared with the topic's records.</p>
  {/if}
  <Field label="Format" hint={is_csv ? 'The delimiter and the column types are detected.' : ''}>
    <select bind:value={type}>
      {#each Object.entries(kFileTypes) as [value, title] (value)}<option {value}>{title}</option>{/each}
    </select>
  </Field>
  <Field label="Key field" hint="Optional: the column whose value becomes the record's key.">
    <input type="text" spellcheck="false" bind:value={key} />
  </Field>
  {#if is_csv}
    <Field
      label="CSV options"
      hint="Optional, one NAME=VALUE per line: delimiter, decimal, date-order, encoding, skip-lines, columns, text-columns.">
      <textarea rows="1" spellcheck="false" bind:value={option_lines}></textarea>
    </Field>
  {:else if type === 'application/json'}
    <Field
      label="Records field"
      hint="Optional: the array that has the records, such as data.items. A document's only array of objects is detected.">
      <input type="text" spellcheck="false" bind:value={records} />
    </Field>
  {/if}
  {#if sending && file}
    <div>
      <Progress done={sending.bytes} total={file.size} label="Upload" />
      <p class="row note">
        {bytes(sending.bytes)} of {bytes(file.size)} sent
        <button type="button" class="l push" onclick={() => sending?.stop.abort()}>Stop</button>
      </p>
    </div>
  {/if}
</ActionDialog>

<!-- prettier-ignore -->
<style>
  .drop { padding: var(--s4); border: 1px dashed var(--edge); border-radius: var(--r2); }
</style>
