<!-- Pauses, resumes and drops an object. -->
<script lang="ts">
  import ActionDialog from '../../parts/ActionDialog.svelte';
  import { error_of, run_sql } from '../../lib/api.js';
  import { sql_command } from '../../lib/command.js';
  import { plural } from '../../lib/format.js';
  import { quoted } from '../../lib/names.js';
  import { route } from '../../lib/route.svelte.js';
  import { can_pause, state_of } from './figures.js';
  import { dependents_of, type SqlObject } from './lineage.js';

  let { object, objects, refresh }: { object: SqlObject; objects: SqlObject[]; refresh: () => Promise<void> } = $props();

  let verb = $state<'Pause' | 'Resume' | 'Drop' | null>(null);
  let cascades = $state(false);
  const status = $derived(state_of(object));
  const is_source_table = (one: SqlObject) =>
    one.kind === 'source' && objects.some(({ name, kind }) => kind === 'source' && one.inputs.includes(name));
  // Indexes and the tables of a source are parts of their object, and need no CASCADE.
  const dependents = $derived(
    dependents_of(object.name, objects).filter((name) =>
      objects.some((one) => one.name === name && one.kind !== 'index' && !is_source_table(one)),
    ),
  );
  const target = $derived(`${object.kind.toUpperCase()} ${quoted(object.name)}`);
  const sql = $derived(
    verb === 'Drop' ? `DROP ${target}${cascades ? ' CASCADE' : ''}` : `ALTER ${target} ${verb?.toUpperCase()}`,
  );

  const run = async () => {
    const [is_drop, reload] = [verb === 'Drop', refresh];
    const error = error_of(await run_sql(sql));
    if (error != null) return error;
    if (is_drop) route.go('/pipelines');
    await reload();
    return null;
  };
  const close = () => {
    verb = null;
    cascades = false;
  };
</script>

<div class="row">
  {#if can_pause(object)}
    {#if status.text !== 'paused'}<button class="b" onclick={() => (verb = 'Pause')}>Pause</button>{/if}
    {#if status.text === 'paused' || status.tone === 'bad'}<button class="b main" onclick={() => (verb = 'Resume')}>Resume</button
      >{/if}
  {/if}
  {#if !is_source_table(object)}<button class="b" onclick={() => (verb = 'Drop')}>Drop</button>{/if}
</div>

{#if verb}
  <ActionDialog
    title="{verb} {object.kind} {object.name}"
    {verb}
    command={sql_command(sql)}
    {run}
    {close}
    confirm={verb === 'Drop' ? object.name : null}
    disabled={verb === 'Drop' && dependents.length > 0 && !cascades}>
    {#if verb === 'Pause'}
      <p>
        It keeps its state and its position, also across restarts. Objects that read it receive no new rows until it is resumed.
      </p>
    {:else if verb === 'Resume'}
      <p>It continues from its last stored position.</p>
    {:else}
      <p>Its definition and its state are deleted. This cannot be undone.</p>
      {#if dependents.length}
        <label>
          <input type="checkbox" bind:checked={cascades} />
          Also drop {plural(dependents.length, 'dependent object')}: {dependents.join(', ')}
        </label>
      {/if}
    {/if}
  </ActionDialog>
{/if}
