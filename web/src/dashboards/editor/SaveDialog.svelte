<!-- Stores the draft. A new dashboard gets its name here. A version that another user stored meanwhile is replaced only on
     request. -->
<script lang="ts">
  import { untrack } from 'svelte';
  import { error_of, run_sql } from '../../lib/api.js';
  import { Replacement } from '../../lib/replacement.svelte.js';
  import ActionDialog from '../../parts/ActionDialog.svelte';
  import EditConflict from '../../parts/EditConflict.svelte';
  import Field from '../../parts/Field.svelte';
  import type { Dashboard } from '../model.js';
  import { print_dashboard, type Definition } from './statement.js';
  import { file_notice } from './storage.js';

  interface Props {
    definition: Definition;
    stored: Dashboard | null; // the version that the editor opened
    saved: (name: string) => void;
    close: () => void;
  }
  let { definition, stored, saved, close }: Props = $props();

  let name = $state(untrack(() => definition.name));
  const replacement = new Replacement('dashboard');

  const replaces = $derived(name === stored?.name);
  const statement = $derived(print_dashboard({ ...definition, name }, replaces && !replacement.recreates));

  const run = async () => {
    const error = replaces ? await replacement.save(statement, name, stored!.version) : error_of(await run_sql(statement));
    if (error == null) saved(name);
    return error;
  };
</script>

<ActionDialog
  title="Save dashboard"
  verb={stored && !replaces ? 'Save a copy' : 'Save'}
  command={statement}
  disabled={!name}
  {run}
  {close}
  wide>
  <Field label="Name" hint={stored ? 'With another name, a copy is saved.' : 'The name appears in the URL and in SQL.'}>
    <input type="text" required spellcheck="false" bind:value={name} />
  </Field>
  {#if replaces && file_notice(stored!)}<p class="warn">{file_notice(stored!)}</p>{/if}
  {#if replaces}<EditConflict {replacement} />{/if}
</ActionDialog>
