<!-- The options of a topic with their values, sources and defaults, and the dialog that sets or resets one. -->
<script lang="ts">
  import ActionDialog from '../../parts/ActionDialog.svelte';
  import Field from '../../parts/Field.svelte';
  import ResourceError from '../../parts/ResourceError.svelte';
  import { named_command } from '../../lib/command.js';
  import { bytes, duration } from '../../lib/format.js';
  import { poll } from '../../lib/resource.svelte.js';
  import { topic_path } from '../../lib/topic.js';
  import { deletes_records } from './topic_input.js';

  interface Option {
    name: string;
    value: string | null;
    source: string;
    description: string | null;
    default?: { name: string; value: string }; // the broker option that applies unless the topic has its own value
  }

  let { name }: { name: string } = $props();

  const path = $derived(topic_path(name) + '/config');
  const resource = poll<{ config: Option[] }>(() => path);
  let filter = $state('');
  const is_set = (option: Option) => option.source === 'topic';
  const options = $derived(
    (resource.value?.config ?? [])
      .filter((option) => option.name.includes(filter.trim().toLowerCase()))
      .sort((a, b) => Number(is_set(b)) - Number(is_set(a)) || a.name.localeCompare(b.name)),
  );
  const readable = (option: string, text: string | null): string => {
    const number = Number(text);
    if (!(number >= 1000 && number < Number.MAX_SAFE_INTEGER)) return '';
    return option.endsWith('.ms') ? duration(number) : option.endsWith('.bytes') ? bytes(number) : '';
  };
  const default_of = (option: Option) => (option.default ? `${option.default.name}=${option.default.value}` : '-');

  let edited = $state.raw<Option | null>(null);
  let value = $state('');
  let resets = $state(false);
  const edit = (option: Option) => ([edited, value, resets] = [option, option.value ?? '', false]);
  // A broker option such as log.retention.hours has another unit, so its value cannot be compared.
  const result = $derived(
    !resets ? value : /\.(hours|minutes)$/.test(edited?.default?.name ?? '') ? null : (edited?.default?.value ?? null),
  );
  const is_destructive = $derived(edited != null && deletes_records(edited.name, edited.value, result));
</script>

<ResourceError {resource} what="The configuration" />
{#if resource.value}
  <input type="search" data-filter aria-label="Filter options" placeholder="Filter by name" bind:value={filter} />
  <table class="t">
    <thead><tr><th>Option</th><th>Value</th><th class="opt">Source</th><th class="opt">Default</th></tr></thead>
    <tbody>
      {#each options as option (option.name)}
        <tr class={{ own: is_set(option) }}>
          <td class="w"><button class="l m" onclick={() => edit(option)}>{option.name}</button></td>
          <td class="w">
            <span class="m">{option.value ?? '-'}</span> <span class="muted nb">{readable(option.name, option.value)}</span>
          </td>
          <td class={['opt', { muted: !is_set(option) }]}>{option.source}</td>
          <td class="opt w m muted">{default_of(option)}</td>
        </tr>
      {/each}
    </tbody>
  </table>
{/if}

{#if edited}
  {const option = $derived(edited)}
  <ActionDialog
    title="Change {option.name}"
    verb="Apply"
    confirm={is_destructive ? name : null}
    command={named_command(
      ['topic', 'alter'],
      name,
      ...(resets ? ['--reset', option.name] : ['--config', `${option.name}=${value}`]),
    )}
    run={() => resource.change('PATCH', path, { config: { [option.name]: resets ? null : value } })}
    close={() => (edited = null)}>
    {#if option.description}<p class="muted">{option.description}</p>{/if}
    <Field label="Value" hint={resets ? '' : readable(option.name, value)}>
      <input type="text" disabled={resets} spellcheck="false" bind:value />
    </Field>
    {#if is_set(option)}<label class="row"><input type="checkbox" bind:checked={resets} /> Reset to the default</label>{/if}
    <p class="note">Source: {option.source}. Default: {default_of(option)}</p>
    {#if is_destructive}<p class="warn">This change can delete existing records permanently.</p>{/if}
  </ActionDialog>
{/if}

<!-- prettier-ignore -->
<style>
  table { margin-top: var(--s3); }
  td.w { overflow-wrap: anywhere; padding-block: 2px; }
  button { text-align: left; }
  .own, .own button { font-weight: 600; }
</style>
