<!-- The warnings of a page, each shown once. -->
<script lang="ts">
  import { error_of, run_sql } from '../lib/api.js';
  import type { WarningObject } from '../lib/warnings.js';
  import ActionDialog from './ActionDialog.svelte';
  import Icon from './Icon.svelte';

  let { warnings }: { warnings: WarningObject[] } = $props();

  // An object that inherits a warning adds itself to the details, so the shortest are those of the object to repair.
  const by_length = $derived([...warnings].sort((a, b) => a.details.length - b.details.length));
  const distinct = $derived([...new Set(warnings.map(({ id }) => id))].map((id) => by_length.find((one) => one.id === id)!));
  const others = ({ id, object }: WarningObject) =>
    [...new Set(warnings.flatMap((one) => (one.id === id && one.object !== object ? (one.object ?? []) : [])))].join(', ');

  let selected = $state.raw<WarningObject | null>(null);
  const command = $derived(`ALTER WARNING '${selected?.id}' ACKNOWLEDGE`);
  const run = async () => {
    const result = await run_sql(command);
    return 'value' in result ? (result.value.results[0]?.warning ?? null) : error_of(result);
  };
</script>

<section id="warnings" aria-label="Warnings" tabindex="-1">
  {#each distinct as warning, i (i)}
    <div class="ask">
      <Icon name="warn" tone="warn" />
      <div>
        <p><strong>{warning.title}</strong>: {warning.details}</p>
        <p>{warning.remedy} {others(warning) && `This also affects ${others(warning)}.`}</p>
      </div>
      {#if warning.acknowledgeable}<button class="b" onclick={() => (selected = warning)}>Acknowledge</button>{/if}
    </div>
  {/each}
</section>
{#if selected}
  <ActionDialog title="Acknowledge warning" verb="Acknowledge" {command} {run} close={() => (selected = null)}>
    <p>The {selected.details}.</p>
    <p class="muted">This clears the warning for all users and clients until it recurs. The results do not change.</p>
  </ActionDialog>
{/if}

<!-- prettier-ignore -->
<style>
  section { width: 100%; margin-bottom: var(--s3); overflow-wrap: anywhere; }
  :global(header) + section .ask:first-child { padding-top: 0; border-top: 0; }
</style>
