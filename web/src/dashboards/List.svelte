<!-- The dashboards that the user may see, or the ways to create the first one. -->
<script lang="ts">
  import { count, plural } from '../lib/format.js';
  import { login } from '../lib/login.svelte.js';
  import { poll } from '../lib/resource.svelte.js';
  import { href_of } from '../lib/route.svelte.js';
  import Code from '../parts/Code.svelte';
  import ResourceError from '../parts/ResourceError.svelte';

  interface Entry {
    name: string;
    unit: string | null;
    title: string | null;
    panels: number;
  }

  const kFilterFrom = 10; // dashboards
  const kExample = `CREATE DASHBOARD first (
  text 'Clock' WITH (template = 'It is {{time}}.') AS SELECT now() AS time,
  bar 'Squares' AS SELECT n, n * n AS square FROM generate_series(1, 8) AS n
);`;

  const list = poll<{ dashboards: Entry[] }>(() => '/api/dashboards');
  const dashboards = $derived(list.value?.dashboards);
  let filter = $state('');
  const shown = $derived(
    dashboards?.filter(({ name, title }) => `${name} ${title ?? ''}`.toLowerCase().includes(filter.trim().toLowerCase())) ?? [],
  );
</script>

<div class="head">
  <h1>Dashboards</h1>
  <div class="row"><a class="b main" href="{href_of('dashboards')}?edit">New dashboard</a></div>
  {#if dashboards?.length}
    <p class="say"><b>{plural(dashboards.length, 'dashboard')}</b></p>
  {:else if dashboards}
    <p class="say">{login.creates ? 'There are no dashboards yet.' : 'You do not have access to any dashboards.'}</p>
  {:else if list.error}
    <p class="say">The dashboards are unavailable.</p>
  {/if}
</div>

<ResourceError resource={list} what="The dashboards" />
{#if dashboards?.length}
  {#if dashboards.length >= kFilterFrom || filter}<input
      type="search"
      aria-label="Filter dashboards"
      placeholder="Filter"
      bind:value={filter} />{/if}
  <table class="t dashboards">
    <thead><tr><th>Dashboard</th><th>Name</th><th class="opt">Unit</th><th class="n">Panels</th></tr></thead>
    <tbody>
      {#each shown as { name, unit, title, panels } (name)}
        <tr>
          <td><a href={href_of('dashboards', name)}>{title || name}</a></td>
          <td class="m">{name}</td><td class="opt muted">{unit || '-'}</td><td class="n">{count(panels)}</td>
        </tr>
      {/each}
    </tbody>
  </table>
  {#if !shown.length}<p class="muted">No dashboard matches the filter.</p>{/if}
{:else if dashboards && login.creates}
  <div class="blank">
    <ol>
      <li>
        <p>
          <a href="{href_of('topics')}?upload">Upload a CSV file</a>. Its rows become the records of a topic, which you can then
          chart.
        </p>
      </li>
      <li>
        <p>
          Or <a href={href_of('topics')}>open a topic</a> and select <strong>Chart this</strong>. You choose a field, and Weir
          writes the SQL.
        </p>
      </li>
      <li>
        <div>
          <p>
            Or <a href="{href_of('sql')}#{encodeURIComponent(kExample)}">write a dashboard in SQL</a>. This one needs no data:
          </p>
          <Code text={kExample} label="An example dashboard" />
        </div>
      </li>
    </ol>
  </div>
{/if}

<!-- prettier-ignore -->
<style>
  input { margin-bottom: var(--s3); }
  table { max-width: 880px; table-layout: fixed; }
  th.n { width: 64px; }
</style>
