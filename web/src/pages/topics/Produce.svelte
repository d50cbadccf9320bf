<!-- The dialog that produces one record. -->
<script lang="ts">
  import ActionDialog from '../../parts/ActionDialog.svelte';
  import Field from '../../parts/Field.svelte';
  import { error_of, send_json } from '../../lib/api.js';
  import { named_command, shell_word } from '../../lib/command.js';
  import { parse_pairs } from './topic_input.js';

  let { name, done, close }: { name: string; done: () => void; close: () => void } = $props();

  let key = $state('');
  let value = $state('');
  let header_lines = $state('');
  let partition = $state<number | null>(null);
  let is_tombstone = $state(false);
  const headers = $derived(parse_pairs(header_lines));
  const record = $derived({
    key: key || null,
    value: is_tombstone ? null : value,
    ...(headers?.length ? { headers: Object.fromEntries(headers) } : {}),
  });
  const produce = $derived(named_command(['produce'], name, '--input', 'json', ...(partition == null ? [] : ['--partition', partition])));

  const run = async () => {
    if (!headers) return 'Each header must have the form NAME=VALUE.';
    if (Object.keys(record.headers ?? {}).length < headers.length) return 'Each header name can be used only once here.';
    const error = error_of(await send_json('POST', `/topics/${encodeURIComponent(name)}?envelope=true`, { ...record, partition }));
    if (error == null) done();
    return error;
  };
</script>

<ActionDialog title="Produce a record" verb="Produce" command={`printf '%s\\n' ${shell_word(JSON.stringify(record))} | ${produce}`} {run} {close}>
  <Field label="Key" hint="Leave it empty for a record without a key."><input type="text" required={is_tombstone} spellcheck="false" bind:value={key} /></Field>
  <Field label="Value" hint="JSON or any other text. It is stored as typed.">
    <textarea rows="5" disabled={is_tombstone} spellcheck="false" bind:value></textarea>
  </Field>
  <label class="row"><input type="checkbox" bind:checked={is_tombstone} /> Tombstone: deletes the key from a compacted topic</label>
  <Field label="Headers" hint="One NAME=VALUE per line."><textarea rows="2" spellcheck="false" bind:value={header_lines}></textarea></Field>
  <Field label="Partition"><input type="number" min="0" placeholder="Chosen by the key" bind:value={partition} /></Field>
</ActionDialog>
