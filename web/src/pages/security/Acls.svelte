<!-- The ACLs, with the actions that add and remove them. -->
<script lang="ts">
  import ActionDialog from '../../parts/ActionDialog.svelte';
  import Field from '../../parts/Field.svelte';
  import FilteredTable from '../../parts/FilteredTable.svelte';
  import ResourceError from '../../parts/ResourceError.svelte';
  import { poll } from '../../lib/resource.svelte.js';
  import { acl_command, kOperations, pattern_of, text_of, user_of, type Acl } from './acl.js';

  const resource = poll<{ enabled: boolean; acls: Acl[] }>(() => '/api/acls');
  const are_opposite = (a: Acl, b: Acl) => a.permission !== b.permission && acl_command('remove', a) === acl_command('remove', b);

  let is_adding = $state(false);
  let form = $state({ permission: 'allow', user: '', type: 'Topic', pattern: '', host: '' });
  let checked = $state<Record<string, boolean>>({});
  const choices = $derived(['All', ...kOperations[form.type]!]);
  const operations = $derived(choices.filter((operation) => checked[operation]));
  const added = $derived.by(() => {
    const { permission, user, type, pattern, host } = form;
    const prefix = type !== 'Cluster' && pattern.length > 1 && pattern.endsWith('*');
    const name = type === 'Cluster' ? 'kafka-cluster' : prefix ? pattern.slice(0, -1) : pattern || 'NAME';
    return {
      permission,
      principal: user.includes(':') ? user : `User:${user || 'USER'}`,
      host: host.trim() || '*',
      type,
      name,
      prefix,
    };
  });

  let removed = $state.raw<Acl | null>(null);
  const query_of = (acl: Acl) => new URLSearchParams({ ...acl, prefix: String(acl.prefix) }).toString();
</script>

<ResourceError {resource} what="The ACLs" />
{#if resource.value?.enabled === false}
  <div class="blank">
    <p>This cluster has no authorizer, so every client may do everything, and ACLs cannot be stored.</p>
    <p class="muted">
      To enable one, start Weir with <code>weir serve --host NAME</code>, or set <code>authorizer.class.name</code>
      on every broker.
    </p>
  </div>
{:else if resource.value}
  <FilteredTable label="ACLs" items={resource.value.acls} {text_of} empty="No ACLs exist.">
    {#snippet actions()}<button class="b" onclick={() => (is_adding = true)}>Add ACL</button>{/snippet}
    {#snippet head()}<th>User</th><th>Permission</th><th>Resource</th><th class="n">Actions</th>{/snippet}
    {#snippet row(acl)}
      <td>
        <span class="m">{user_of(acl)}</span>
        {#if acl.host !== '*'}<span class="muted">from {acl.host}</span>{/if}
      </td>
      <td><span class={{ bad: acl.permission === 'deny' }}>{acl.permission}</span> {acl.operation}</td>
      <td>{acl.type} <span class="m">{pattern_of(acl)}</span></td>
      <td class="n"><button class="l" aria-label="Remove {text_of(acl)}" onclick={() => (removed = acl)}>Remove</button></td>
    {/snippet}
  </FilteredTable>
{/if}

{#if is_adding}
  <ActionDialog
    title="Add ACL"
    verb="Add"
    disabled={!operations.length}
    command={acl_command(form.permission, { ...added, operation: operations.join(',') || 'OPERATION' })}
    run={() => resource.change('POST', '/api/acls', { ...added, operations })}
    close={() => (is_adding = false)}>
    <Field label="User" hint="* matches all users, and Role:NAME the members of a role.">
      <input type="text" required spellcheck="false" bind:value={form.user} />
    </Field>
    <div class="pair">
      <Field label="Permission"><select bind:value={form.permission}><option>allow</option><option>deny</option></select></Field>
      <Field label="Type of resource">
        <select bind:value={form.type}>
          {#each Object.keys(kOperations) as type (type)}<option>{type}</option>{/each}
        </select>
      </Field>
    </div>
    {#if form.type !== 'Cluster'}
      <Field
        label="Name"
        hint="orders.* matches a prefix, and * all names. Views, alerts and dashboards are authorized as topics.">
        <input type="text" required spellcheck="false" bind:value={form.pattern} />
      </Field>
    {/if}
    <div class="row" role="group" aria-label="Operations">
      {#each choices as operation (operation)}<label class="operation">
          <input type="checkbox" bind:checked={checked[operation]} />{operation}
        </label>{/each}
    </div>
    <Field label="Host"><input type="text" placeholder="Any IP address" spellcheck="false" bind:value={form.host} /></Field>
  </ActionDialog>
{:else if removed}
  {const acl = $derived(removed)}
  <ActionDialog
    title="Remove ACL"
    verb="Remove"
    confirm={user_of(acl)}
    command={acl_command('remove', acl)}
    run={() => resource.change('DELETE', '/api/acls?' + query_of(acl))}
    close={() => (removed = null)}>
    <p><code>{text_of(acl)}</code> stops applying at once, also to connected clients.</p>
    {#if resource.value?.acls.some((other) => are_opposite(other, acl))}
      <p class="warn">The opposite rule exists too. This dialog keeps it, but the command below removes both.</p>
    {/if}
  </ActionDialog>
{/if}

<!-- prettier-ignore -->
<style>
  .pair { display: grid; grid-template-columns: 1fr 1fr; gap: var(--s3); }
  .operation { display: flex; align-items: center; gap: 2px; min-height: 24px; font-size: var(--t2); }
</style>
