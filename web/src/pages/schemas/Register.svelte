<!-- The dialog that checks and registers a schema, as the first version of a subject or as a new one. -->
<script lang="ts">
  import { untrack } from 'svelte';
  import ActionDialog from '../../parts/ActionDialog.svelte';
  import Field from '../../parts/Field.svelte';
  import { error_of, send_json } from '../../lib/api.js';
  import { path_of, route } from '../../lib/route.svelte.js';
  import { formatted, kSchemaTypes, registry_command, subject_path, type Version } from './registry.js';

  // `base` is the version that the form starts from.
  let { base, done, close }: { base?: Version; done?: () => Promise<void>; close: () => void } = $props();

  const start = untrack(() => base);
  let subject = $state(start?.subject ?? '');
  let type = $state(start?.schemaType ?? 'AVRO');
  let schema = $state(start ? formatted(start) : '');
  let references = $state((start?.references ?? []).map((reference) => ({ ...reference })));
  const body = $derived({ schemaType: type, schema, ...(references.length ? { references } : {}) });
  const path = $derived(subject_path(subject || 'SUBJECT') + '/versions');
  const command = $derived(registry_command('POST', path, body));

  // A result is shown only for the form that it was computed for.
  let checked = $state.raw<{ command: string; problems: string[] } | null>(null);
  const check = async () => {
    const asked = command;
    const target = path.replace('/registry', '/registry/compatibility') + '?verbose=true';
    const result = await send_json<{ is_compatible: boolean; messages?: string[] }>('POST', target, body);
    const problems =
      'error' in result
        ? [result.error]
        : result.value.is_compatible
          ? []
          : ['The schema is not compatible.', ...(result.value.messages ?? [])];
    checked = { command: asked, problems };
  };
  const run = async () => {
    const error = error_of(await send_json('POST', path, body));
    if (error != null) return error;
    await done?.();
    route.go(path_of('schemas', subject));
    close();
    return null;
  };
</script>

<ActionDialog title={start ? 'Register a new version' : 'Register schema'} verb="Register" wide {command} {run} {close}>
  {#if !start}
    <Field label="Subject" hint="Serializers use TOPIC-value and TOPIC-key.">
      <input type="text" required spellcheck="false" bind:value={subject} />
    </Field>
  {/if}
  <Field label="Format">
    <select bind:value={type}>
      {#each Object.entries(kSchemaTypes) as [value, title] (value)}<option {value}>{title}</option>{/each}
    </select>
  </Field>
  <Field label="Schema"><textarea rows="12" required spellcheck="false" bind:value={schema}></textarea></Field>
  {#each references as reference, i (i)}
    <div class="row reference">
      <Field label="Reference name"><input type="text" required spellcheck="false" bind:value={reference.name} /></Field>
      <Field label="Referenced subject"><input type="text" required spellcheck="false" bind:value={reference.subject} /></Field>
      <Field label="Referenced version"><input type="number" required min="1" bind:value={reference.version} /></Field>
      <button type="button" class="b" onclick={() => references.splice(i, 1)}>Remove</button>
    </div>
  {/each}
  <div class="row">
    <button type="button" class="b" disabled={!subject || !schema} onclick={check}>Check compatibility</button>
    <button type="button" class="b" onclick={() => (references = [...references, { name: '', subject: '', version: 1 }])}>
      Add reference
    </button>
  </div>
  {#if checked?.command === command}
    <div role="status">
      {#each checked.problems as problem, i (i)}<p class="bad">{problem}</p>{:else}<p>The schema is compatible.</p>{/each}
    </div>
  {/if}
</ActionDialog>

<!-- prettier-ignore -->
<style>
  .reference { align-items: end; }
</style>
