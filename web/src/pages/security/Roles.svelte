<!-- The roles with their members and privileges, and the actions that change them. Each action is one SQL statement. -->
<script lang="ts">
  import ActionDialog from '../../parts/ActionDialog.svelte';
  import Field from '../../parts/Field.svelte';
  import FilteredTable from '../../parts/FilteredTable.svelte';
  import { error_of, run_sql, type ApiResult } from '../../lib/api.js';
  import { quoted } from '../../lib/names.js';
  import { user_schemas } from '../../lib/sql_schemas.js';
  import { read_roles, type Member, type Role } from './roles.js';

  let roles = $state.raw<ApiResult<Role[]> | null>(null);
  let schemas = $state.raw<string[]>([]);
  let remark = $state('');
  const refresh = async () => (roles = await read_roles());
  $effect(() => {
    const stop = new AbortController();
    void refresh();
    void user_schemas(stop.signal).then((names) => (schemas = names));
    return () => stop.abort();
  });

  let dialog = $state<'create' | 'drop' | 'add' | 'remove' | 'schema' | null>(null);
  let name = $state('');
  let member = $state<Member>({ type: 'user', name: '' });
  let schema = $state('');
  let access = $state<'read' | 'all' | 'none'>('read');
  const open = (kind: typeof dialog, role = '', chosen: Member = { type: 'user', name: '' }) =>
    ([dialog, name, member, schema, access] = [kind, role, { ...chosen }, schemas[0] ?? '', 'read']);
  const close = () => open(null);

  const command = $derived.by(() => {
    const role = quoted(name || 'new_role');
    const who = `${member.type.toUpperCase()} ${quoted(member.name || 'NAME')}`;
    if (dialog === 'create') return `CREATE ROLE ${role}`;
    if (dialog === 'drop') return `DROP ROLE ${role}`;
    if (dialog === 'add') return `GRANT ${role} TO ${who}`;
    if (dialog === 'remove') return `REVOKE ${role} FROM ${who}`;
    if (access === 'none') return `REVOKE ALL ON SCHEMA ${quoted(schema)} FROM ${role}`;
    return `GRANT ${access === 'all' ? 'ALL ON' : 'SELECT ON ALL TABLES IN'} SCHEMA ${quoted(schema)} TO ${role}`;
  });
  const run = async () => {
    const result = await run_sql(command);
    if ('value' in result) {
      const { warning, notice } = result.value.results[0] ?? {};
      remark = [warning, notice].filter(Boolean).join(' ');
      await refresh();
    }
    return error_of(result);
  };
  const text_of = (role: Role) => [role.name, ...role.members.map((one) => one.name), ...role.privileges.keys()].join(' ');
</script>

{#if remark}<p class="warn about" role="status">{remark}</p>{/if}
{#if roles && 'error' in roles}
  <div class="blank">
    <p class="bad">The roles could not be loaded.</p>
    <p class="muted">{roles.error}</p>
    <p><button class="b" onclick={refresh}>Try again</button></p>
  </div>
{:else if roles}
  <FilteredTable label="roles" items={roles.value} {text_of} empty="No roles exist.">
    {#snippet actions()}<button class="b" onclick={() => open('create')}>Create role</button>{/snippet}
    {#snippet head()}<th>Role</th><th>Members</th><th class="opt">Privileges</th><th class="n">Actions</th>{/snippet}
    {#snippet row(role)}
      <td class="m">{role.name}</td>
      <td>
        {#each role.members as one, i (i)}
          <p>
            <span class="muted">{one.type}</span> <span class="m">{one.name}</span>
            <button
              class="l"
              aria-label="Remove {one.type} {one.name} from {role.name}"
              onclick={() => open('remove', role.name, one)}>Remove</button>
          </p>
        {:else}<span class="muted">None</span>{/each}
      </td>
      <td class="opt">
        {#each role.privileges as [target, operations] (target)}
          <p><span class="m">{target}</span> <span class="muted">{operations.join(', ')}</span></p>
        {:else}<span class="muted">None</span>{/each}
      </td>
      <td class="n">
        <button class="l" aria-label="Add member to {role.name}" onclick={() => open('add', role.name)}>Add member</button>
        <button class="l" aria-label="Schema access of {role.name}" onclick={() => open('schema', role.name)}>
          Schema access
        </button>
        <button class="l" aria-label="Drop {role.name}" onclick={() => open('drop', role.name)}>Drop</button>
      </td>
    {/snippet}
  </FilteredTable>
{/if}

{#if dialog === 'create'}
  <ActionDialog title="Create role" verb="Create" {command} {run} {close}>
    <Field label="Name" hint="A new role has no members and no privileges.">
      <input type="text" required autocomplete="off" spellcheck="false" bind:value={name} />
    </Field>
  </ActionDialog>
{:else if dialog === 'drop'}
  <ActionDialog title="Drop role" verb="Drop" confirm={name} {command} {run} {close}>
    <p>The role's members lose its privileges at once, also on open connections.</p>
  </ActionDialog>
{:else if dialog === 'add'}
  <ActionDialog title="Add a member to {name}" verb="Add" {command} {run} {close}>
    <Field label="Type" hint="A group is one that the identity provider names in a user's token.">
      <select bind:value={member.type}><option>user</option><option>group</option></select>
    </Field>
    <Field label="Name"><input type="text" required autocomplete="off" spellcheck="false" bind:value={member.name} /></Field>
  </ActionDialog>
{:else if dialog === 'remove'}
  <ActionDialog title="Remove a member from {name}" verb="Remove" confirm={member.name} {command} {run} {close}>
    <p>The {member.type} loses the role's privileges at once. Objects whose owner needs them are paused.</p>
  </ActionDialog>
{:else if dialog === 'schema'}
  <ActionDialog
    title="Schema access of {name}"
    verb={access === 'none' ? 'Revoke' : 'Grant'}
    confirm={access === 'none' ? name : null}
    disabled={!schema}
    {command}
    {run}
    {close}>
    <Field label="Schema" hint={schemas.length ? 'All privileges include topics with its prefix.' : 'Run CREATE SCHEMA first.'}>
      <select bind:value={schema}>
        {#each schemas as one (one)}<option>{one}</option>{/each}
      </select>
    </Field>
    <Field label="Change">
      <select bind:value={access}>
        <option value="read">Grant reading</option>
        <option value="all">Grant all privileges</option>
        <option value="none">Revoke all privileges</option>
      </select>
    </Field>
  </ActionDialog>
{/if}

<!-- prettier-ignore -->
<style>
  .about { margin-bottom: var(--s4); }
  td { vertical-align: baseline; }
</style>
