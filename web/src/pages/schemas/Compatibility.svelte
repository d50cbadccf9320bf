<!-- The compatibility level of a subject, or the global one, and the dialog that changes it. -->
<script lang="ts">
  import ActionDialog from '../../parts/ActionDialog.svelte';
  import Field from '../../parts/Field.svelte';
  import ResourceError from '../../parts/ResourceError.svelte';
  import { poll } from '../../lib/resource.svelte.js';
  import { registry_command } from './registry.js';

  let { subject }: { subject: string | null } = $props();

  const kLevels: Record<string, string> = {
    BACKWARD: 'A new schema must be able to read data written with the latest version.',
    BACKWARD_TRANSITIVE: 'A new schema must be able to read data written with every version.',
    FORWARD: 'The latest version must be able to read data written with a new schema.',
    FORWARD_TRANSITIVE: 'Every version must be able to read data written with a new schema.',
    FULL: "A new schema and the latest version must be able to read each other's data.",
    FULL_TRANSITIVE: "A new schema and every version must be able to read each other's data.",
    NONE: 'New schemas are not checked.',
  };

  const path = $derived('/registry/config' + (subject == null ? '' : '/' + encodeURIComponent(subject)));
  const resource = poll<{ compatibilityLevel: string }>(() => path + '?defaultToGlobal=true');
  const level = $derived(resource.value?.compatibilityLevel);

  let is_open = $state(false);
  let chosen = $state(''); // empty for the global level
  const request: ['PUT' | 'DELETE', string, unknown?] = $derived(
    chosen ? ['PUT', path, { compatibility: chosen }] : ['DELETE', path],
  );
</script>

{#if level}
  <p class="level">
    {subject == null ? 'Global compatibility' : 'Compatibility'} level: <strong>{level}</strong>.
    <span class="muted">{kLevels[level]}</span>
    <button class="l" onclick={() => ([is_open, chosen] = [true, level])}>Change the level</button>
  </p>
{:else}<ResourceError {resource} what="The compatibility level" />{/if}

{#if is_open}
  <ActionDialog
    title="Change the compatibility level"
    verb="Change"
    command={registry_command(...request)}
    run={() => resource.change(...request)}
    close={() => (is_open = false)}>
    <Field label="Level" hint={kLevels[chosen]}>
      <select bind:value={chosen}>
        {#each Object.keys(kLevels) as name (name)}<option>{name}</option>{/each}
        {#if subject != null}<option value="">Use the global level</option>{/if}
      </select>
    </Field>
    <p>
      The level applies to new versions{subject == null ? ' of subjects without their own level' : ''}. Existing versions are not
      checked again.
    </p>
  </ActionDialog>
{/if}

<!-- prettier-ignore -->
<style>
  .level { margin-bottom: var(--s4); font-size: var(--t2); }
</style>
