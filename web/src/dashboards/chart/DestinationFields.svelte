<!-- The form fields that choose a dashboard for a new panel, whose last time is `newest`. -->
<script lang="ts">
  import Field from '../../parts/Field.svelte';
  import { loses_comments } from '../editor/statement.js';
  import { file_notice } from '../editor/storage.js';
  import type { Destination } from './destination.svelte.js';

  let { destination, title = $bindable(), newest }: { destination: Destination; title: string; newest: number | null } = $props();

  const dashboards = $derived((destination.objects ?? []).filter(({ kind }) => kind === 'dashboard'));
  const existing = $derived(destination.existing);
  const set_name = (name: string) => (destination.typed_name = name);
  const set_widens = (widens: boolean) => (destination.widens_range = widens);
</script>

<div class="fields">
  <Field label="Panel title"><input type="text" bind:value={title} /></Field>
  <Field label="Dashboard">
    <select value={destination.chosen} onchange={(event) => destination.choose(event.currentTarget.value)}>
      <option value="">New dashboard</option>
      {#each dashboards as { name } (name)}<option value={name}>{name}</option>{/each}
    </select>
  </Field>
  {#if !destination.chosen}
    <Field label="Name of the dashboard">
      <input type="text" spellcheck="false" bind:value={() => destination.name, set_name} />
    </Field>
  {/if}
</div>
{#if destination.error != null}<p class="bad" role="alert">{destination.error}</p>{/if}
{#if destination.is_taken}<p class="bad" role="alert">
    An object named <code>{destination.name}</code> already exists. Enter another name.
  </p>{/if}
{#if existing && file_notice(existing)}<p class="note warn">{file_notice(existing)}</p>{/if}
{#if existing && loses_comments(existing)}<p class="note warn">
    The comments of the dashboard's statement that are outside its queries will be removed.
  </p>{/if}
{#if destination.hides(newest)}
  <label class="warn">
    <input type="checkbox" bind:checked={() => destination.widens_range, set_widens} />
    Make the dashboard show all time. Its default range of {existing?.options.time_range} has none of this data.
  </label>
{/if}

<!-- prettier-ignore -->
<style>
  .fields { display: grid; grid-template-columns: repeat(auto-fit, minmax(200px, 1fr)); gap: var(--s3); }
</style>
