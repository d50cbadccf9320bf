<!-- The sources and sinks that have a connector: state, lag, last error and dead letters. -->
<script lang="ts">
  import Warning from '../../parts/Warning.svelte';
  import { count, moment } from '../../lib/format.js';
  import type { Row } from '../../live/panels.js';
  import { connector_of, has_error, lag_text } from './connectors.js';

  let { objects }: { objects: Row[] } = $props();
  const connectors = $derived(
    objects.flatMap((object) => {
      const status = connector_of(object);
      return status ? [{ object, status }] : [];
    }),
  );
</script>

{#if connectors.length}
  <section class="s wide" aria-labelledby="connectors">
    <header><h2 id="connectors">Connectors</h2></header>
    <table class="t connectors">
      <thead>
        <tr>
          <th>Name</th><th class="opt">Kind</th><th class="n opt">Records</th><th class="n">Lag</th><th class="n">Dead letters</th
          ><th>State</th>
        </tr>
      </thead>
      <tbody>
        {#each connectors as { object, status } (object.name)}
          <tr>
            <td class="m">{object.name}</td><td class="opt muted">{status.name} {object.kind}</td>
            <td class="n opt">{count(status.records)}</td><td class="n">{lag_text(status)}</td>
            <td class={['n', { warn: object.dead_letters }]}>{count(object.dead_letters)}</td>
            <td class="w">
              <span class={{ bad: status.state === 'failed', warn: status.state === 'retrying' }}>{status.state}</span>
              {#if status.last_error}
                <p class={['note', { warn: has_error(status) }]}>
                  Last error{status.last_error_ms ? ` (${moment(status.last_error_ms, Date.now())})` : ''}: {status.last_error}
                </p>
              {/if}
              <Warning text={status.warnings.join('\n')} />
            </td>
          </tr>
        {/each}
      </tbody>
    </table>
  </section>
{/if}
