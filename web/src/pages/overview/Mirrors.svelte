<!-- The mirrors of the cluster: state, lag, errors, and what they do not copy. -->
<script lang="ts">
  import type { Mirror } from '../../lib/cluster.js';
  import { count, plural } from '../../lib/format.js';
  import { href_of } from '../../lib/route.svelte.js';

  let { mirrors }: { mirrors: Mirror[] } = $props();
  const lag_text = ({ state, lag }: Pick<Mirror, 'state' | 'lag'>) =>
    state === 'promoted' ? '-' : lag == null ? 'unknown' : count(lag);
  const lag_suffix = (mirror: Mirror) => (mirror.state === 'promoted' ? '' : `, lag ${lag_text(mirror)}`);
</script>

<section class="s wide" aria-labelledby="mirrors">
  <header><h2 id="mirrors">Mirrors</h2></header>
  {#each mirrors as mirror (mirror.name)}
    <div class="mirror">
      <p>
        <strong>{mirror.name}</strong> from <code>{mirror.source}</code>:
        <span class={{ bad: mirror.error, warn: mirror.state === 'paused' }}>{mirror.state}</span>{lag_suffix(mirror)}
      </p>
      {#if mirror.error}<p class="note bad">{mirror.error}</p>{/if}
      <details>
        <summary>{plural(mirror.topics.length, 'topic')}</summary>
        <table class="t">
          <thead><tr><th>Topic</th><th>State</th><th class="n">Lag</th></tr></thead>
          <tbody>
            {#each mirror.topics as one (one.topic)}
              <tr>
                <td class="m"><a href={href_of('topics', one.topic)}>{one.topic}</a></td><td>{one.state}</td><td class="n">
                  {lag_text(one)}
                </td>
              </tr>
            {/each}
          </tbody>
        </table>
      </details>
      {#if mirror.warnings.length}
        <details>
          <summary>{plural(mirror.warnings.length, 'warning')}</summary>
          <ul>
            {#each mirror.warnings as warning, i (i)}<li>{warning}</li>{/each}
          </ul>
        </details>
      {/if}
      {#if mirror.skipped.length}
        <details>
          <summary>Not copied ({count(mirror.skipped.length)})</summary>
          <ul>
            {#each mirror.skipped as { kind, name, reason, needs_attention }, i (i)}
              <li class={{ warn: needs_attention }}>{kind === 'other' ? '' : kind} {name}: {reason}</li>
            {/each}
          </ul>
        </details>
      {/if}
    </div>
  {/each}
</section>

<!-- prettier-ignore -->
<style>
  .mirror { overflow-wrap: anywhere; padding: var(--s2) 0; }
  summary, li { font-size: var(--t2); padding: var(--s1) 0; }
  summary { color: var(--muted); cursor: pointer; }
</style>
