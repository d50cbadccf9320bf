<!-- The nodes of the cluster, with their roles, partitions and disks. -->
<script lang="ts">
  import Gauge from '../../parts/Gauge.svelte';
  import type { ClusterNode } from '../../lib/cluster.js';
  import { bytes, count } from '../../lib/format.js';
  import { href_of } from '../../lib/route.svelte.js';

  let { nodes, chosen = null }: { nodes: ClusterNode[]; chosen?: string | null } = $props();

  const kLowDisk = 0.1; // the free fraction at which `weir doctor` warns
  const roles = (node: ClusterNode) =>
    [node.broker && 'broker', node.active_controller ? 'active controller' : node.voter && 'controller']
      .filter(Boolean)
      .join(', ');
</script>

<!-- svelte-ignore a11y_no_noninteractive_tabindex -->
<div class="scroll" tabindex="0" role="group" aria-label="Nodes of the cluster">
  <table class="t">
    <thead>
      <tr>
        <th>Node</th><th>State</th><th>Roles</th><th>Address</th><th>Rack</th>
        <th class="n">Leaders</th><th class="n">Replicas</th><th>Disks</th>
      </tr>
    </thead>
    <tbody>
      {#each nodes as node (node.id)}
        <tr class={{ on: String(node.id) === chosen }}>
          <td><a href={href_of('nodes', node.id)}>Node {node.id}</a></td>
          <td class={{ bad: node.state !== 'up' }}>{node.state}</td>
          <td>{roles(node)}</td><td class="m">{node.address || '-'}</td><td>{node.rack || '-'}</td>
          <td class="n">{count(node.leaders)}</td><td class="n">{count(node.replicas)}</td>
          <td>
            {#each node.disks ?? [] as { path, offline, total_bytes: total, usable_bytes: free } (path)}
              <div>
                {#if offline}<span class="bad">offline</span>
                {:else if total != null && free != null}
                  <Gauge part={total - free} of={total} tone={free < kLowDisk * total ? 'warn' : ''} />
                  {bytes(free)} of {bytes(total)} free
                {/if}
                <span class="m muted">{path}</span>
              </div>
            {:else}-{/each}
          </td>
        </tr>
      {/each}
    </tbody>
  </table>
</div>
