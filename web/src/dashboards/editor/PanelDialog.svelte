<!-- Edits one panel: its kind, title, query and options, with a preview that follows the typing. -->
<script lang="ts">
  import { untrack } from 'svelte';
  import { quoted } from '../../lib/names.js';
  import Field from '../../parts/Field.svelte';
  import SqlError from '../../parts/SqlError.svelte';
  import { relations } from '../../pages/sql/relations.js';
  import { kKinds, kKindSpecs, needs_query, options_of, type Kind, type OptionName, type Panel } from '../model.js';
  import FormDialog from './FormDialog.svelte';
  import OptionFields from './OptionFields.svelte';
  import { PanelPreview, preview_statement } from './panel_preview.svelte.js';
  import ResultBody from './ResultBody.svelte';
  import SqlInput from './SqlInput.svelte';
  import type { Definition } from './statement.js';
  import { check_definition } from './storage.js';
  import { embedding_error, trim_query } from '../../lib/tokens.js';

  interface Props {
    dashboard: Definition;
    original: Panel | null; // null for a new panel
    apply: (panel: Panel) => void;
    close: () => void;
  }
  let { dashboard, original, apply, close }: Props = $props();

  const kTypingPause = 300; // ms without a change before the query runs
  const kSuggestionsMax = 6;

  const start: Panel = untrack(() => original) ?? { kind: 'line', title: '', options: {}, sql: null };
  let kind = $state<Kind>(start.kind);
  let title = $state(start.title);
  let options = $state.raw(start.options); // including those of the kinds that were tried
  let sql = $state(start.sql ?? '');
  let dialog = $state<FormDialog>();

  const spec = $derived(kKindSpecs[kind]);
  const has_query = $derived(spec.query !== 'none' && (needs_query(kind) || sql.trim() !== ''));
  const panel: Panel = $derived({
    kind,
    title,
    options: Object.fromEntries(Object.entries(options).filter(([name]) => options_of(kind).includes(name as OptionName))),
    sql: has_query ? trim_query(sql) : null,
  });
  const unusable = $derived(has_query ? embedding_error(sql) : null);
  const statement = $derived(has_query && unusable == null ? preview_statement(dashboard, panel) : null);

  // The previous result stays visible until the next one arrives.
  let running = $state.raw<PanelPreview | null>(null);
  let shown = $state.raw<PanelPreview | null>(null);
  $effect(() => {
    const text = statement;
    if (text == null) return void (running = shown = null);
    const stop = new AbortController();
    const timer = setTimeout(() => (running = new PanelPreview(text, stop.signal)), kTypingPause);
    return () => {
      clearTimeout(timer);
      stop.abort();
    };
  });
  $effect(() => {
    if (running?.is_done) shown = running;
  });
  const is_current = $derived(shown?.statement === statement);

  const views = $derived(
    relations()
      .filter((relation) => relation.kind === 'view')
      .slice(0, kSuggestionsMax),
  );
  const parameters = $derived(
    [...dashboard.variables.map(({ name }) => quoted(name)), 'time_from', 'time_to'].map((name) => ':' + name),
  );

  const check = async () => {
    const comma = /[\d.]*\d,\d+/.exec(panel.options.thresholds ?? '')?.[0];
    if (comma)
      return `Thresholds: ${comma} is ambiguous. Write ${comma.replace(',', '.')} for one number, or ${comma.replace(',', ', ')} for two.`;
    const error = unusable ?? (await check_definition({ ...dashboard, panels: [panel] }));
    if (error == null) apply(panel);
    return error;
  };
  const is_changed = $derived(
    kind !== start.kind || title !== start.title || options !== start.options || sql !== (start.sql ?? ''),
  );
</script>

<FormDialog bind:this={dialog} title={original ? 'Edit panel' : 'Add panel'} {is_changed} apply={check} {close}>
  <div class="halves">
    <div class="stack">
      <div class="naming">
        <Field label="Title"><input type="text" bind:value={title} /></Field>
        <Field label="Kind">
          <select bind:value={kind}>
            {#each kKinds as one (one)}<option value={one}>{kKindSpecs[one].label}</option>{/each}
          </select>
        </Field>
      </div>
      {#if spec.query !== 'none'}
        <SqlInput bind:value={sql} error_range={is_current ? shown!.error_range(sql) : null} submit={() => dialog?.submit()} />
        <p class="note">{spec.columns} Parameters: <code>{parameters.join(', ')}</code></p>
        {#if !sql.trim() && views.length}
          <p class="row note">
            Start with a view:
            {#each views as { name } (name)}<button type="button" class="l m" onclick={() => (sql = `SELECT * FROM ${name}`)}>
                {name}
              </button>{/each}
          </p>
        {/if}
      {/if}
      <OptionFields {kind} columns={shown?.result?.columns ?? []} bind:options />
    </div>
    <section class="preview" aria-label="Preview" aria-busy={statement != null && !is_current}>
      {#if unusable != null}<p class="muted">{unusable}</p>
      {:else if !has_query}<ResultBody {panel} />
      {:else if shown?.error != null}<SqlError error={shown.error} skip={1} />
      {:else if shown?.result}
        <ResultBody
          {panel}
          time_zone={shown.time_zone}
          columns={shown.result.columns}
          rows={shown.result.rows}
          warning={shown.result.warnings.join('\n')} />
      {:else}<p class="muted">Running the query…</p>{/if}
    </section>
  </div>
</FormDialog>

<!-- prettier-ignore -->
<style>
  .halves { display: grid; grid-template-columns: repeat(2, minmax(0, 1fr)); gap: var(--s5); align-items: start; }
  .stack { display: grid; grid-template-columns: minmax(0, 1fr); gap: var(--s3); }
  .naming { display: grid; grid-template-columns: minmax(0, 1fr) 140px; gap: var(--s3); }
  .preview { position: sticky; top: 0; height: 380px; padding: var(--s3); border: 1px solid var(--line);
    border-radius: var(--r2); background: var(--bg); }
  @media (max-width: 860px) {
    .halves { grid-template-columns: minmax(0, 1fr); }
    .preview { position: static; height: 280px; }
  }
</style>
