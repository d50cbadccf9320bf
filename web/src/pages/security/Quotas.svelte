<!-- The client quotas, with the actions that set and delete them. -->
<script lang="ts">
  import ActionDialog from '../../parts/ActionDialog.svelte';
  import Field from '../../parts/Field.svelte';
  import FilteredTable from '../../parts/FilteredTable.svelte';
  import ResourceError from '../../parts/ResourceError.svelte';
  import { weir_command } from '../../lib/command.js';
  import { bytes } from '../../lib/format.js';
  import { poll } from '../../lib/resource.svelte.js';

  type Entity = Record<string, string | null>; // null is the default for a type
  interface Entry {
    entity: Entity;
    quotas: Record<string, number>;
  }

  const kTypes: Record<string, { title: string; flag: string }> = {
    user: { title: 'User', flag: 'user' },
    'client-id': { title: 'Client ID', flag: 'client' },
    ip: { title: 'IP address', flag: 'ip' },
  };
  const kQuotas: Record<string, { title: string; unit: string; flag: string }> = {
    producer_byte_rate: { title: 'Produce', unit: 'bytes per second', flag: '--produce' },
    consumer_byte_rate: { title: 'Consume', unit: 'bytes per second', flag: '--consume' },
    request_percentage: { title: 'Request time', unit: '% of a thread', flag: '--requests' },
    controller_mutation_rate: { title: 'Partition changes', unit: 'per second', flag: '--mutations' },
    connection_creation_rate: { title: 'New connections', unit: 'per second', flag: '--connections' },
  };

  const resource = poll<{ quotas: Entry[] }>(() => '/api/quotas');
  const entity_text = (entity: Entity) =>
    Object.entries(entity)
      .map(([type, name]) => `${kTypes[type]?.title ?? type} ${name ?? '(default)'}`)
      .join(', ');
  const entity_flags = (entity: Entity) =>
    Object.entries(entity).flatMap(([type, name]) =>
      name == null ? [`--any-${kTypes[type]?.flag}`] : [`--${kTypes[type]?.flag}`, name],
    );
  const quota_text = ([name, limit]: [string, number]) =>
    `${kQuotas[name]?.title ?? name}: ${name.endsWith('byte_rate') ? bytes(limit) + ' per second' : `${limit} ${kQuotas[name]?.unit ?? ''}`}`;

  let dialog = $state<'set' | 'delete' | null>(null);
  let selected = $state.raw<Entry | null>(null);
  let form = $state({ kind: 'user', names: {} as Record<string, string>, limits: {} as Record<string, number | null> });
  const open = (kind: typeof dialog, entry: Entry | null = null) => {
    [dialog, selected] = [kind, entry];
    form = { kind: 'user', names: {}, limits: { ...entry?.quotas } };
  };
  const close = () => (dialog = null);
  const entity = $derived(
    selected?.entity ?? Object.fromEntries(form.kind.split(' ').map((type) => [type, form.names[type] || null])),
  );
  const names = $derived(Object.keys(kQuotas).filter((name) => 'ip' in entity === (name === 'connection_creation_rate')));
  const kept = $derived(names.filter((name) => form.limits[name] != null));
  const cleared = $derived(Object.keys(selected?.quotas ?? {}).filter((name) => dialog === 'delete' || !kept.includes(name)));
  const delete_command = $derived(weir_command('quota', 'delete', ...entity_flags(entity)));
  const set_command = $derived(
    weir_command('quota', 'set', ...entity_flags(entity), ...kept.flatMap((name) => [kQuotas[name]!.flag, form.limits[name]!])),
  );
  const run = () => {
    const quotas = Object.fromEntries(
      [...kept, ...cleared].map((name) => [name, cleared.includes(name) ? null : form.limits[name]]),
    );
    return resource.change('PATCH', '/api/quotas', { entity, quotas });
  };
</script>

<ResourceError {resource} what="The quotas" />
{#if resource.value}
  <FilteredTable
    label="quotas"
    items={resource.value.quotas}
    text_of={(entry) => entity_text(entry.entity)}
    empty="No quotas are set.">
    {#snippet actions()}<button class="b" onclick={() => open('set')}>Set quota</button>{/snippet}
    {#snippet head()}<th>Applies to</th><th>Limits per broker</th><th class="n">Actions</th>{/snippet}
    {#snippet row(entry)}
      <td>{entity_text(entry.entity)}</td><td>{Object.entries(entry.quotas).map(quota_text).join('; ')}</td>
      <td class="n">
        <button class="l" aria-label="Edit {entity_text(entry.entity)}" onclick={() => open('set', entry)}>Edit</button>
        <button class="l" aria-label="Delete {entity_text(entry.entity)}" onclick={() => open('delete', entry)}>Delete</button>
      </td>
    {/snippet}
  </FilteredTable>
{/if}

{#if dialog === 'set'}
  <ActionDialog
    title="Set quota"
    verb="Set"
    disabled={!kept.length}
    command={(cleared.length ? delete_command + ' &&\n' : '') + set_command}
    {run}
    {close}>
    {#if selected}<p>{entity_text(entity)}</p>
    {:else}
      <Field label="Applies to">
        <select bind:value={form.kind}>
          {#each Object.entries(kTypes) as [value, { title }] (value)}<option {value}>{title}</option>{/each}
          <option value="user client-id">User and client ID</option>
        </select>
      </Field>
      {#each form.kind.split(' ') as type (type)}
        <Field label={kTypes[type]!.title} hint="Leave it empty to set the default.">
          <input type="text" spellcheck="false" bind:value={form.names[type]} />
        </Field>
      {/each}
    {/if}
    {#each names as name (name)}
      <Field label="{kQuotas[name]!.title} ({kQuotas[name]!.unit})">
        <input type="number" min="0" step="any" bind:value={form.limits[name]} />
      </Field>
    {/each}
  </ActionDialog>
{:else if dialog === 'delete'}
  <ActionDialog
    title="Delete quotas"
    verb="Delete"
    confirm={Object.values(entity).find(Boolean) ?? 'default'}
    command={delete_command}
    {run}
    {close}>
    <p>All quotas of {entity_text(entity)} are deleted. A less specific quota applies instead, if one exists.</p>
  </ActionDialog>
{/if}
