<!-- The selects of "Chart this". -->
<script lang="ts">
  import Field from '../../parts/Field.svelte';
  import type { ChartForm } from './chart_form.svelte.js';
  import { kAggregates, kIntervals, span_ms, type Aggregate } from './chart_sql.js';
  import type { TopicInput } from './topic_input.js';

  let { form, input }: { form: ChartForm; input: TopicInput } = $props();

  const { times, local_zone } = $derived(input);
  const { choice, retention, retentions } = $derived(form.current);
  const needs_zone = $derived(
    choice.time != null && local_zone !== 'UTC' && (choice.time.is_local || span_ms(choice.interval) >= span_ms('1 day')),
  );
  const named = <T extends { label: string }>(list: T[], label: string): T | null =>
    list.find((one) => one.label === label) ?? null;
  const plain = (list: string[]) => list.map((text): [string, string] => [text, text]);
  const labeled = (list: { label: string }[]) => plain(list.map(({ label }) => label));
</script>

{#snippet select(label: string, value: string, options: [string, string][], change: (value: string) => void)}
  <Field {label}>
    <select bind:value={() => value, change}>
      {#each options as [key, text], i (i)}<option value={key}>{text}</option>{/each}
    </select>
  </Field>
{/snippet}

<div class="fields">
  {@render select('Value', choice.value?.label ?? '', [...labeled(form.values), ['', 'Number of records']], (label) =>
    form.change({ value: named(form.values, label) }),
  )}
  {#if choice.value}
    {@render select('Aggregate', choice.aggregate, Object.entries(kAggregates), (name) =>
      form.change({ aggregate: name as Aggregate }),
    )}
  {/if}
  {@render select('Series', choice.series?.label ?? '', [['', 'None'], ...labeled(form.labels)], (label) =>
    form.change({ series: named(form.labels, label) }),
  )}
  {@render select('Time', choice.time?.label ?? '', [...labeled(times), ['', 'None']], (label) =>
    form.change({ time: named(times, label) }),
  )}
  {#if choice.time}
    {@render select('Interval', choice.interval, plain(kIntervals), (interval) => form.change({ interval }))}
    {@render select('Keep', retention, [['', 'Indefinitely'], ...plain(retentions)], (length) =>
      form.change({ retention: length }),
    )}
  {/if}
  {#if needs_zone}{@render select('Zone of the data', choice.zone, plain([local_zone, 'UTC']), (zone) =>
      form.change({ zone }),
    )}{/if}
</div>
{#if form.partly_numeric.length}
  <p class="note">
    Not offered as Value, because more than a tenth of the values are not numbers: {form.partly_numeric
      .map(({ label }) => label)
      .join(', ')}.
  </p>
{/if}

<!-- prettier-ignore -->
<style>
  .fields { display: flex; flex-wrap: wrap; gap: var(--s3); }
  .fields > :global(*) { flex: 1 1 auto; max-width: 100%; }
</style>
