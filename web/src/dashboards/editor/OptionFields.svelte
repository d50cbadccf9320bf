<!-- The form fields for the options of one kind of panel. -->
<script lang="ts">
  import type { Column } from '../../lib/query.js';
  import Field from '../../parts/Field.svelte';
  import {
    flag_option,
    kOptions,
    kRoleOptions,
    options_of,
    size_of,
    type Kind,
    type Options,
    type OptionSpec,
  } from '../model.js';
  import { columns_with } from '../values.js';
  import { with_option } from './statement.js';

  let { kind, columns, options = $bindable() }: { kind: Kind; columns: Column[]; options: Options } = $props();

  const id = $props.id();
  const default_size = $derived(size_of({ kind, options: {} }));
  const default_of = (name: string): string =>
    name === 'width' || name === 'height'
      ? String(default_size[name])
      : columns_with(columns, ...(kRoleOptions[name] ?? []))
          .map((i) => columns[i]!.name)
          .join(', ');
  const set = (name: string, value: string) => (options = with_option(options, name, value));
</script>

<div class="options">
  {#each options_of(kind) as name (name)}
    {const { type, label, help, min, max } = $derived(kOptions[name] as OptionSpec)}
    {#if type === 'boolean'}
      <label class="flag">
        <input
          type="checkbox"
          checked={flag_option(options, name)}
          onchange={(event) => set(name, event.currentTarget.checked ? 'true' : '')} />
        {label}<span class="note">{help}</span>
      </label>
    {:else}
      <Field {label} hint={help}>
        {#if name === 'template'}
          <textarea rows="3" value={options[name] ?? ''} oninput={(event) => set(name, event.currentTarget.value)}></textarea>
        {:else}
          <input
            type={type === 'integer' ? 'number' : 'text'}
            {min}
            {max}
            list={type === 'columns' ? id : undefined}
            placeholder={default_of(name) || undefined}
            value={options[name] ?? ''}
            oninput={(event) => set(name, event.currentTarget.value)} />
        {/if}
      </Field>
    {/if}
  {/each}
  <datalist {id}>
    {#each columns as { name }, i (i)}<option value={name}></option>{/each}
  </datalist>
</div>

<!-- prettier-ignore -->
<style>
  .options { display: grid; grid-template-columns: repeat(auto-fill, minmax(140px, 1fr)); gap: var(--s3); align-content: start; }
  .flag { font-size: var(--t2); }
  .flag .note { display: block; }
</style>
