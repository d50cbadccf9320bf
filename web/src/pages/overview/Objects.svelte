<!-- The SQL objects: sources, views and alerts. -->
<script lang="ts">
  import Sql from '../../parts/Sql.svelte';
  import { href_of } from '../../lib/route.svelte.js';
  import { count, number_of } from '../../lib/format.js';
  import { login } from '../../lib/login.svelte.js';
  import type { Row } from '../../live/panels.js';
  import TableRows from './TableRows.svelte';

  let { objects, topics }: { objects: Row[]; topics: Row[] } = $props();
  const records = $derived(new Map(topics.map((topic) => [topic.name, number_of(topic.records)])));
  const tone = (object: Row) => (object.state === 'stopped' ? 'bad' : '');
</script>

<section class="s wide" aria-labelledby="h6">
  <header><h2 id="h6">SQL objects</h2></header>
  {#if objects.length}
    <table class="t objects">
      <thead>
        <tr>
          <th>Name</th><th class="opt">Kind</th><th class="n">Rows</th><th>State</th><th class="n">
            <span class="sr">SQL</span>
          </th>
        </tr>
      </thead>
      <tbody>
        {#each objects as object (object.name)}
          <tr>
            <td class="m"
              >{#each String(object.name).split(/(?<=_)/) as word, i (i)}{word}<wbr />{/each}</td
            ><td class="opt muted">{object.kind}</td>
            <td class="n">
              {#if object.kind === 'table'}<TableRows name={String(object.name)} records={records.get(object.topic) ?? null} />
              {:else}{object.kind === 'materialized view' ? count(object.rows) : '-'}{/if}
            </td>
            <td class={[tone(object), { w: object.warning || object.reason }]}>
              {object.state}{object.reason && !object.warning ? `: ${String(object.reason)}` : ''}{object.warning ? ',' : ''}
              {#if object.warning}<a href={href_of('pipelines', String(object.name))} title={String(object.warning)}
                  >has warnings</a
                >{/if}
            </td>
            <td class="n"><Sql of={String(object.name)} /></td>
          </tr>
        {/each}
      </tbody>
    </table>
  {:else}
    <p class="muted">
      No objects yet.
      {#if login.creates}Open a <a href={href_of('topics')}>topic</a> to chart it, or create a view in
        <a href={href_of('sql')}>SQL</a>.{/if}
    </p>
  {/if}
</section>
