<!-- A template filled in from the first row. Without a template, the values of that row. -->
<script lang="ts">
  import { live } from '../../live/live.svelte.js';
  import Warning from '../../parts/Warning.svelte';
  import type { PanelBodyProps } from '../model.js';
  import { selectable } from '../selectable.js';
  import { fill, placeholders } from '../template.js';
  import { column_format, format_cell } from '../values.js';
  import Scroller from './Scroller.svelte';

  let { title, options, columns, rows, time_zone, select, headline = false }: PanelBodyProps & { headline?: boolean } = $props();

  const value_of = (name: string): string => {
    const i = columns.findIndex((column) => column.name === name);
    return i < 0 ? '-' : format_cell(rows[0]?.[i], columns[i]!, column_format(options, name), live.now, time_zone);
  };
  const lines = $derived(
    options.template == null
      ? fill(columns.map(({ name }) => value_of(name)).join(' '), value_of)
      : fill(options.template, value_of),
  );
  const first = $derived(lines.flat().find(({ column }) => column != null));
  const origin_of = (name: string) => {
    const column = columns.findIndex((one) => one.name === name);
    return rows[0] && column >= 0 ? { row: rows[0], column } : null;
  };
  const whole = $derived(options.template == null && rows[0] ? { row: rows[0], column: null } : null);
  const unknown = $derived(
    columns.length ? placeholders(options.template ?? '').filter((name) => !columns.some((column) => column.name === name)) : [],
  );
</script>

{#snippet paragraphs()}
  {#each lines as parts, i (i)}
    <p class={headline ? 'say' : 'text'} {...selectable(select, whole, !i)}>
      {#each parts as part, n (n)}
        {#if part.column != null}<b {...selectable(select, origin_of(part.column), part === first)}>{part.text}</b
          >{:else}{part.text}{/if}
      {/each}
    </p>
  {/each}
{/snippet}

{#if headline}{@render paragraphs()}{:else}<Scroller label={title}>{@render paragraphs()}</Scroller>{/if}
<Warning text={unknown.map((name) => `The template names the column ${name}, which the result does not have.`).join('\n')} />
{#if rows.length > 1}<Warning text="Only the first of {rows.length} rows is shown." />{/if}

<!-- prettier-ignore -->
<style>
  p { overflow-wrap: anywhere; }
  .text + .text { margin-top: var(--s1); }
  .text b { color: var(--water); font-weight: 600; }
</style>
