<!-- The warnings of a page, each shown once. -->
<script lang="ts">
  import { error_of, run_sql } from '../lib/api.js';
  import type { WarningObject } from '../lib/warnings.js';
  import ActionDialog from './ActionDialog.svelte';
  import Icon from './Icon.svelte';

  let { warnings }: { warnings: WarningObject[] } = $props();

  const distinct = $derived(warnings.filter((one, i) => warnings.findIndex(({ id }) => id === one.id) === i));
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
        <p>{others(warning) && `This also affects ${others(warning)}.`} {warning.remedy}</p>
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
</style>
