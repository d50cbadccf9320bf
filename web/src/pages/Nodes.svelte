<!-- The Nodes page: roles, leaders, disks, SQL jobs, the controller quorum, unhealthy partitions and reassignments. -->
<script lang="ts">
  import ListTable from '../parts/ListTable.svelte';
  import ResourceError from '../parts/ResourceError.svelte';
  import type { Nodes } from '../lib/cluster.js';
  import { count, plural } from '../lib/format.js';
  import type { Job, Jobs } from '../lib/jobs.js';
  import { poll } from '../lib/resource.svelte.js';
  import { href_of, route } from '../lib/route.svelte.js';
  import NodeTable from './nodes/NodeTable.svelte';
  import JobTable from './pipelines/JobTable.svelte';

  const resource = poll<Nodes>(() => '/api/nodes');
  const jobs = poll<Jobs>(() => '/api/jobs');
  const is_on_chosen_node = ({ owner, standbys }: Job) => route.id == null || owner === route.id || standbys.includes(route.id);
  const cluster = $derived(resource.value);
  const up = $derived(cluster?.nodes.filter(({ state }) => state === 'up').length ?? 0);
  // Offline partitions come first, and internal topics last.
  const rank = (row: Nodes['unhealthy_partitions'][number]) => (row.leader == null ? 0 : 2) + Number(row.topic.startsWith('__'));
</script>

<div class="head">
  <h1>Nodes</h1>
  <p class="say">
    {#if resource.error}The state of the nodes is <span class="warn">unknown</span>.
    {:else if !cluster}Loading the nodes.
    {:else if up < cluster.nodes.length}<span class="bad">{up} of {cluster.nodes.length}</span>
      nodes {up === 1 ? 'is' : 'are'} up.
    {:else}<b>{plural(up, 'node')}</b> {up === 1 ? 'is' : 'are'} up.{/if}
  </p>
</div>
<ResourceError {resource} what="The nodes" />

{#if cluster}
  <div class="cols">
    {#if route.id != null && !cluster.nodes.some(({ id }) => String(id) === route.id)}<p class="warn">
        Node {route.id} does not exist.
      </p>{/if}
    <section class="s"><NodeTable nodes={cluster.nodes} chosen={route.id} /></section>

    <JobTable
      resource={jobs}
      title={route.id == null ? 'SQL jobs' : `SQL jobs of node ${route.id}`}
      is_shown={is_on_chosen_node} />

    <section class="s" aria-labelledby="quorum">
      <header>
        <h2 id="quorum">Controller quorum</h2>
        {#if cluster.quorum?.replicas.length}<span class="muted">epoch {cluster.quorum.epoch}</span>{/if}
      </header>
      {#if !cluster.quorum}<p class="warn">Unknown: {cluster.quorum_error}</p>
      {:else if !cluster.quorum.replicas.length}<p class="muted">The brokers do not report their quorum.</p>
      {:else}
        <table class="t">
          <thead><tr><th>Node</th><th>Role</th><th>State</th><th class="n">Lag (records)</th></tr></thead>
          <tbody>
            {#each cluster.quorum.replicas as replica, index (index)}
              <tr>
                <td>Node {replica.id}</td>
                <td>{!replica.voter ? 'observer' : replica.id === cluster.quorum.leader ? 'leader' : 'follower'}</td>
                <td class={{ warn: !replica.caught_up }}>{replica.caught_up ? 'caught up' : 'down or lagging'}</td>
                <td class="n">{count(replica.lag)}</td>
              </tr>
            {/each}
          </tbody>
        </table>
      {/if}
    </section>

    {#if cluster.unhealthy_partitions.length}
      <section class="s" aria-labelledby="unhealthy">
        <header>
          <h2 id="unhealthy">Offline and under-replicated partitions</h2><span class="muted">
            {count(cluster.unhealthy_partitions.length)}
          </span>
        </header>
        <ListTable
          label="Partitions"
          rows={[...cluster.unhealthy_partitions].sort((a, b) => rank(a) - rank(b))}
          columns={[
            ['Topic', null],
            ['Partition', 80, true],
            ['Leader', 100],
            ['Replicas', 140],
            ['In sync', 140],
          ]}>
          {#snippet cells(row)}
            <td class="m"><a href={href_of('topics', row.topic)}>{row.topic}</a></td><td class="n">{row.partition}</td>
            <td class={{ bad: row.leader == null }}>{row.leader ?? 'offline'}</td><td>{row.replicas.join(', ')}</td><td>
              {row.isr.join(', ')}
            </td>
          {/snippet}
        </ListTable>
      </section>
    {/if}

    <section class="s" aria-labelledby="moves">
      <header><h2 id="moves">Reassignments</h2></header>
      {#if !cluster.reassignments}<p class="warn">Unknown: {cluster.reassignments_error}</p>
      {:else if !cluster.reassignments.length}<p class="muted">No reassignment is in progress.</p>
      {:else}
        <ListTable
          label="Reassignments in progress"
          rows={cluster.reassignments}
          columns={[
            ['Topic', null],
            ['Partition', 80, true],
            ['Target replicas', 140],
            ['Copying to', 140],
          ]}>
          {#snippet cells(row)}
            <td class="m"><a href={href_of('topics', row.topic)}>{row.topic}</a></td><td class="n">{row.partition}</td>
            <td>{row.target.join(', ')}</td><td>{row.adding.join(', ') || '-'}</td>
          {/snippet}
        </ListTable>
      {/if}
    </section>
  </div>
{/if}
