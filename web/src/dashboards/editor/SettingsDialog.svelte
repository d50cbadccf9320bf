<!-- Edits the title, the default time range, the time zone, the links and the variables of a dashboard. -->
<script lang="ts">
  import { untrack } from 'svelte';
  import Field from '../../parts/Field.svelte';
  import type { Variable } from '../model.js';
  import { array_literal, has_several, parse_list } from '../variables.js';
  import FormDialog from './FormDialog.svelte';
  import { with_option, type Definition } from './statement.js';
  import { check_definition } from './storage.js';
  import { embedding_error, tokens_of, trim_query } from '../../lib/tokens.js';

  type Settings = Pick<Definition, 'options' | 'variables'>;
  let { dashboard, apply, close }: { dashboard: Definition; apply: (settings: Settings) => void; close: () => void } = $props();

  const start = untrack(() => dashboard);
  let title = $state(start.options.title ?? '');
  let time_range = $state(start.options.time_range ?? '');
  let time_zone = $state(start.options.time_zone ?? '');
  let links = $state(start.options.links ?? '');
  let variables = $state(start.variables.map((variable) => ({ ...variable })));

  const settings: Settings = $derived({
    options: Object.entries({ title, time_range: time_range.trim(), time_zone: time_zone.trim(), links: links.trim() }).reduce(
      (options, [name, value]) => with_option(options, name, value),
      start.options,
    ),
    variables: variables.map(({ name, type, default: value, sql }) => ({
      name,
      type: type?.trim() || null,
      default: value && has_several({ type }) && !value.startsWith('{') ? array_literal(parse_list(value)) : value,
      sql: trim_query(sql ?? '') || null,
    })),
  });
  const initial = untrack(() => JSON.stringify(settings));
  const is_changed = $derived(JSON.stringify(settings) !== initial);

  const allow_several = (variable: Variable, allows: boolean) => {
    const type = variable.type?.trim() || 'text';
    variable.type = allows ? type + '[]' : type.slice(0, -2);
    variable.default &&= allows ? array_literal([variable.default]) : (parse_list(variable.default)[0] ?? null);
  };
  const check = async () => {
    for (const { name, type, sql } of settings.variables) {
      const is_type = type == null || (embedding_error(type) == null && !tokens_of(type).some(({ kind }) => kind === 'comment'));
      const error = is_type ? sql && embedding_error(sql) : `${type} is not a valid type.`;
      if (error) return `Variable ${name}: ${error}`;
    }
    const error = await check_definition({ ...dashboard, ...settings });
    if (error == null) apply(settings);
    return error;
  };
</script>

<FormDialog title="Settings and variables" {is_changed} apply={check} {close}>
  <div class="fields">
    <Field label="Title" hint="Shown instead of the name."><input type="text" bind:value={title} /></Field>
    <Field label="Default time range" hint="For example: 30 minutes, 7 days. Empty means all time.">
      <input type="text" bind:value={time_range} />
    </Field>
    <Field
      label="Time zone"
      hint="Of the queries and the times shown. If empty, queries run in UTC and times are shown in the browser's zone.">
      <input type="text" list="dashboard-zones" spellcheck="false" bind:value={time_zone} />
    </Field>
    <Field label="Links" hint="The names of other dashboards, separated by commas.">
      <input type="text" spellcheck="false" bind:value={links} />
    </Field>
    <datalist id="dashboard-zones">
      {#each ['UTC', ...Intl.supportedValuesOf('timeZone')] as zone, i (i)}<option value={zone}></option>{/each}
    </datalist>
  </div>
  <p class="note">
    A variable is a filter that viewers can set. A panel reads the variable <code>room</code> as in
    <code>WHERE :room IS NULL OR room = :room</code>.
  </p>
  {#each variables as variable, i (variable)}
    <fieldset>
      <legend>Variable {i + 1}</legend>
      <div class="fields">
        <Field label="Name"><input type="text" required spellcheck="false" bind:value={variable.name} /></Field>
        <Field label="Type" hint="Optional, such as integer.">
          <input type="text" spellcheck="false" bind:value={variable.type} />
        </Field>
        <Field label="Default value" hint="Empty means NULL.">
          <input type="text" bind:value={() => variable.default ?? '', (text) => (variable.default = text || null)} />
        </Field>
      </div>
      <label>
        <input type="checkbox" bind:checked={() => has_several(variable), (allows) => allow_several(variable, allows)} />
        Several values
      </label>
      {#if has_several(variable)}<p class="note">
          Read it as in <code>WHERE :{variable.name} IS NULL OR {variable.name} = ANY(:{variable.name})</code>.
        </p>{/if}
      <Field label="Query for the choices" hint="Optional, such as SELECT DISTINCT room FROM latest.">
        <textarea rows="2" spellcheck="false" bind:value={variable.sql}></textarea>
      </Field>
      <p>
        <button type="button" class="b" aria-label="Remove variable {i + 1}" onclick={() => variables.splice(i, 1)}>
          Remove
        </button>
      </p>
    </fieldset>
  {/each}
  <p>
    <button type="button" class="b" onclick={() => variables.push({ name: '', type: null, default: null, sql: null })}>
      Add variable
    </button>
  </p>
</FormDialog>

<!-- prettier-ignore -->
<style>
  .fields { display: grid; grid-template-columns: repeat(auto-fit, minmax(180px, 1fr)); gap: var(--s3); }
  fieldset { display: grid; gap: var(--s2); min-width: 0; margin: 0; padding: var(--s3); border: 1px solid var(--line);
    border-radius: var(--r2); }
  legend { font-size: var(--t2); font-weight: 600; }
</style>
