<!-- The SCRAM users, with the actions that add and remove them and change a password. -->
<script lang="ts">
  import ActionDialog from '../../parts/ActionDialog.svelte';
  import Field from '../../parts/Field.svelte';
  import FilteredTable from '../../parts/FilteredTable.svelte';
  import ResourceError from '../../parts/ResourceError.svelte';
  import { named_command } from '../../lib/command.js';
  import { login } from '../../lib/login.svelte.js';
  import { poll } from '../../lib/resource.svelte.js';

  const resource = poll<{ users: { name: string; mechanisms: string[] }[] }>(() => '/api/users');

  let dialog = $state<'add' | 'password' | 'remove' | null>(null);
  let name = $state('');
  let password = $state('');
  let repeated = $state('');
  let expire_tokens = $state(false);
  const open = (kind: typeof dialog, user = '') =>
    ([dialog, name, password, repeated, expire_tokens] = [kind, user, '', '', false]);
  const close = () => open(null);
  const path = $derived('/api/users/' + encodeURIComponent(name));

  const store = async () => {
    if (password !== repeated) return 'The passwords do not match.';
    return dialog === 'add'
      ? resource.change('POST', '/api/users', { name, password })
      : resource.change('PATCH', path, { password, expire_tokens });
  };
</script>

<ResourceError {resource} what="The users" />
{#if !login.user}
  <p class="muted about">
    Users apply only to listeners that require authentication. <code>weir serve --host NAME</code> enables it on a Weir node.
  </p>
{/if}
{#if resource.value}
  <FilteredTable
    label="users"
    items={resource.value.users}
    text_of={(user) => user.name}
    empty="No users have SCRAM credentials.">
    {#snippet actions()}<button class="b" onclick={() => open('add')}>Add user</button>{/snippet}
    {#snippet head()}<th>Name</th><th class="opt">Mechanisms</th><th class="n">Actions</th>{/snippet}
    {#snippet row(user)}
      <td class="m">{user.name}</td><td class="opt muted">{user.mechanisms.join(', ')}</td>
      <td class="n">
        <button class="l" aria-label="Change password of {user.name}" onclick={() => open('password', user.name)}>
          Change password
        </button>
        <button class="l" aria-label="Remove {user.name}" onclick={() => open('remove', user.name)}>Remove</button>
      </td>
    {/snippet}
  </FilteredTable>
{/if}

{#if dialog === 'remove'}
  <ActionDialog
    title="Remove user"
    verb="Remove"
    confirm={name}
    command={named_command(['user', 'remove'], name)}
    run={() => resource.change('DELETE', path)}
    {close}>
    <p>
      The user can no longer log in, loses all permissions and roles, and the user's views, alerts and sinks are paused. Deny ACLs
      and quotas remain.
    </p>
    {#if name === login.user}<p class="warn">This is your own user. You will be logged out.</p>{/if}
  </ActionDialog>
{:else if dialog}
  <ActionDialog
    title={dialog === 'add' ? 'Add user' : `Change the password of ${name}`}
    verb={dialog === 'add' ? 'Add' : 'Change'}
    command={named_command(
      ['user', 'add'],
      name || 'NAME',
      '--password-file',
      '-',
      ...(expire_tokens ? ['--expire-tokens'] : []),
    )}
    run={store}
    {close}>
    {#if dialog === 'add'}
      <Field label="Name" hint="ACLs that already exist for this name apply to the new user.">
        <input type="text" required autocomplete="off" spellcheck="false" bind:value={name} />
      </Field>
    {/if}
    <Field label="Password" hint="The equivalent command reads it from standard input.">
      <input type="password" required autocomplete="new-password" bind:value={password} />
    </Field>
    <Field label="Repeat the password">
      <input type="password" required autocomplete="new-password" bind:value={repeated} />
    </Field>
    {#if dialog === 'password'}
      <label class="row">
        <input type="checkbox" bind:checked={expire_tokens} /> Expire the user's delegation tokens (Weir only)
      </label>
      <p>On a Weir cluster, the user's connections and sessions end within a second.</p>
    {/if}
  </ActionDialog>
{/if}

<!-- prettier-ignore -->
<style>
  .about { margin-bottom: var(--s4); }
</style>
