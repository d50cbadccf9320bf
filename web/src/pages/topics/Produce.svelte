<!-- The dialog that produces one record. -->
<script lang="ts">
  import ActionDialog from '../../parts/ActionDialog.svelte';
  import Field from '../../parts/Field.svelte';
  import { error_of, send_json, type ApiResult } from '../../lib/api.js';
  import { named_command, shell_word } from '../../lib/command.js';
  import EncodingField from './EncodingField.svelte';
  import { envelope_field, find_encodings, type Encodings, type Part } from './encodings.js';
  import { parse_pairs } from './topic_input.js';

  let { name, done, close }: { name: string; done: () => void; close: () => void } = $props();

  const kTypingPause = 200; // ms

  let key = $state('');
  let value = $state('');
  let header_lines = $state('');
  let partition = $state<number | null>(null);
  let is_tombstone = $state(false);
  const headers = $derived(parse_pairs(header_lines));
  const header_field = $derived(headers?.length ? { headers: Object.fromEntries(headers) } : {});
  const texts = $derived({ key: key || null, value: is_tombstone ? null : value });

  let encodings = $state.raw<Record<Part, Encodings>>();
  $effect(() => void find_encodings(name).then((found) => (encodings = found)));
  const chosen = $state({ key: 0, value: 0 });
  const key_encoding = $derived(encodings?.key.choices[chosen.key]);
  const value_encoding = $derived(encodings?.value.choices[chosen.value]);
  const has_schema = $derived(key_encoding != null || value_encoding != null);

  const encode = async (): Promise<ApiResult<object>> => {
    const [first, second] = await Promise.all([
      envelope_field('key', texts.key, key_encoding),
      envelope_field('value', texts.value, value_encoding),
    ]);
    if ('error' in first) return first;
    return 'error' in second ? second : { value: { ...first.value, ...second.value } };
  };
  // The equivalent command has the encoded bytes.
  let encoded = $state.raw<object | null>(null);
  $effect(() => {
    void [texts, key_encoding, value_encoding];
    encoded = null;
    if (!has_schema) return;
    let is_current = true;
    const timer = setTimeout(async () => {
      const result = await encode();
      if (is_current && 'value' in result) encoded = result.value;
    }, kTypingPause);
    return () => {
      is_current = false;
      clearTimeout(timer);
    };
  });
  const produce = $derived(
    named_command(['produce'], name, '--input', 'json', ...(partition == null ? [] : ['--partition', partition])),
  );
  const command = $derived.by(() => {
    const data = has_schema ? encoded : texts;
    if (!data) return '# The command appears when the record matches its schema.';
    return `printf '%s\\n' ${shell_word(JSON.stringify({ ...data, ...header_field }))} | ${produce}`;
  });

  const run = async () => {
    if (!headers) return 'Each header must have the form NAME=VALUE.';
    if (Object.keys(header_field.headers ?? {}).length < headers.length) return 'Each header name can be used only once here.';
    const data = await encode();
    if ('error' in data) return data.error;
    const error = error_of(
      await send_json('POST', `/topics/${encodeURIComponent(name)}?envelope=true`, { ...data.value, ...header_field, partition }),
    );
    if (error == null) done();
    return error;
  };
</script>

<ActionDialog title="Produce a record" verb="Produce" {command} disabled={!encodings} {run} {close}>
  <Field
    label="Key"
    hint="{key_encoding ? 'JSON; a string needs double quotes. ' : ''}Leave it empty for a record without a key.">
    <input type="text" required={is_tombstone} spellcheck="false" bind:value={key} />
  </Field>
  {#if encodings}<EncodingField part="key" encodings={encodings.key} bind:index={chosen.key} bind:text={key} />{/if}
  <Field
    label="Value"
    hint={value_encoding ? 'JSON, which is encoded with the schema.' : 'JSON or any other text. It is stored as typed.'}>
    <textarea rows="5" disabled={is_tombstone} spellcheck="false" bind:value></textarea>
  </Field>
  {#if encodings && !is_tombstone}<EncodingField
      part="value"
      encodings={encodings.value}
      bind:index={chosen.value}
      bind:text={value} />{/if}
  <label class="row">
    <input type="checkbox" bind:checked={is_tombstone} /> Tombstone: deletes the key from a compacted topic
  </label>
  <Field label="Headers" hint="One NAME=VALUE per line.">
    <textarea rows="2" spellcheck="false" bind:value={header_lines}></textarea>
  </Field>
  <Field label="Partition"><input type="number" min="0" placeholder="Chosen by the key" bind:value={partition} /></Field>
</ActionDialog>
