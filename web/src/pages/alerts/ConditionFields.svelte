<!-- The condition of an alert, chosen without SQL. `change` receives its query, or null while a choice is missing. -->
<script lang="ts">
  import { untrack } from 'svelte';
  import Field from '../../parts/Field.svelte';
  import { describe_result } from '../../dashboards/chart/described.svelte.js';
  import { is_number, type Column } from '../../lib/query.js';
  import { live } from '../../live/live.svelte.js';
  import { kObjects, object } from '../../live/objects.svelte.js';
  import { columns_of, kTopicNames, relations } from '../sql/relations.js';
  import ColumnChoice from './ColumnChoice.svelte';
  import { kComparisons, lag_query, relation_request, type Condition, type Mode, type Query } from './condition.js';
  import { follow_query } from './panel_choice.js';

  interface Props {
    mode: Mode;
    change: (query: Query | null) => void;
    wait: (is_waiting: boolean) => void; // for the query of the current choices
  }
  let { mode, change, wait }: Props = $props();

  const is_time = ({ type }: Column): boolean => type.startsWith('timestamp');

  $effect(() => live.subscribe([kObjects, kTopicNames]));
  const choices = $derived(relations().filter(({ kind }) => kind !== 'dashboard'));
  const chosen: Condition = $state({
    relation: '',
    column: '',
    comparison: '>',
    value: '',
    key: [],
    time: '',
    window: '',
    series: [],
    is_latest: false,
    minutes: 10,
    group: '',
  });
  let columns = $state.raw<Column[] | null>([]); // null while they are loaded
  let problem = $state<string>();
  const has_records = $derived(columns?.some(({ name }) => name === '_offset') ?? false);
  const times = $derived(columns?.filter(is_time) ?? []);

  // The columns of a materialized view come with its key and its intervals.
  const described = async (relation: string): Promise<Column[]> => {
    const columns = await columns_of(relation);
    if (object(relation.replace(/^"(.*)"$/s, '$1').replaceAll('""', '"'))?.kind !== 'materialized view') return columns;
    const found = await describe_result({ kind: 'table', sql: `SELECT * FROM ${relation}`, columns });
    // A view without a key is identified by all its columns.
    return typeof found === 'string' || found.every(({ is_key }) => is_key) ? columns : found;
  };

  const choose = async (relation: string) => {
    chosen.relation = relation;
    columns = null;
    const found = await described(relation);
    if (relation !== chosen.relation) return;
    const own = found.filter(({ name }) => !name.startsWith('_'));
    const view_key = found.filter(({ is_key }) => is_key).map(({ name }) => name);
    chosen.window = found.find((one) => (is_time(one) || one.type === 'date') && view_key.includes(one.name))?.name ?? '';
    chosen.series = view_key.filter((name) => name !== chosen.window && !/^window_(start|end)$/.test(name));
    chosen.column =
      (own.find((one) => is_number(one) && !view_key.includes(one.name)) ?? own.find(is_number) ?? own[0])?.name ?? '';
    chosen.key = view_key.length
      ? chosen.series
      : own
          .filter(({ type }) => type === 'text')
          .slice(0, 1)
          .map(({ name }) => name);
    // The event time of a topic is the timestamp of its records.
    chosen.time = relation.startsWith('topics.') ? '_timestamp' : (found.find(is_time)?.name ?? '');
    chosen.is_latest = false;
    columns = found;
  };

  $effect(() => {
    const request = mode === 'sql' || mode === 'lag' ? null : relation_request(mode, chosen, columns ?? []);
    problem = undefined;
    wait(request != null);
    if (request) {
      return follow_query(request, (result) => {
        problem = result.problem;
        change(problem ? null : { query: result.query!, key: result.key! });
        wait(false);
      });
    }
    const query = mode === 'lag' ? lag_query(chosen) : null;
    if (mode !== 'sql') untrack(() => change(query));
  });
</script>

{#snippet options(listed: Column[])}
  {#each listed as { name } (name)}<option value={name}>{name}</option>{/each}
{/snippet}

{#if mode === 'lag'}
  <div class="fields">
    <Field label="Consumer group" hint="Leave empty for every group.">
      <input type="text" spellcheck="false" bind:value={chosen.group} />
    </Field>
    <Field label="Minutes of lag" hint="The age of the oldest record that is not consumed.">
      <input type="number" min="0" step="any" bind:value={chosen.minutes} />
    </Field>
  </div>
{:else if mode !== 'sql'}
  <div class="fields">
    <Field label="View, source or topic">
      <select value={chosen.relation} onchange={(event) => choose(event.currentTarget.value)}>
        <option value="" disabled>{choices.length ? 'Choose' : 'None exists yet'}</option>
        {#each choices as { name, kind } (name)}<option value={name}>{name} ({kind})</option>{/each}
      </select>
    </Field>
    {#if columns?.length && (mode === 'absence' || chosen.is_latest)}
      <Field label="Time column"><select bind:value={chosen.time}>{@render options(times)}</select></Field>
    {/if}
  </div>
  {#if columns?.length}<ColumnChoice label="For each" columns={columns.map(({ name }) => name)} bind:chosen={chosen.key} />{/if}
  {#if columns?.length && mode === 'threshold'}
    <div class="fields">
      <Field label="Column"><select bind:value={chosen.column}>{@render options(columns)}</select></Field>
      <Field label="Comparison">
        <select bind:value={chosen.comparison}>
          {#each Object.entries(kComparisons) as [sign, words] (sign)}<option value={sign}>{words}</option>{/each}
        </select>
      </Field>
      <Field label="Value"><input type="text" spellcheck="false" bind:value={chosen.value} /></Field>
    </div>
    {#if has_records}
      <label class="check">
        <input type="checkbox" bind:checked={chosen.is_latest} />
        Compare only the latest record, so that the condition ends when the value is back to normal
      </label>
    {:else if chosen.window && !chosen.key.includes(chosen.window)}
      <p class="note">Only the row with the latest {chosen.window} of each series is compared.</p>
    {/if}
  {:else if columns?.length}
    <div class="fields">
      <Field label="Minutes without an event"><input type="number" min="0" step="any" bind:value={chosen.minutes} /></Field>
    </div>
    {#if !times.length}<p class="note warn">{chosen.relation} has no timestamp column.</p>{/if}
  {:else if columns && chosen.relation}
    <p class="note warn">The columns of {chosen.relation} could not be determined. A topic needs at least one record.</p>
  {/if}
  {#if problem}<p class="note warn" role="status">{problem}</p>{/if}
{/if}
