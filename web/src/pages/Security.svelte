<!-- The Security page: /security/users, /security/roles, /security/acls, /security/quotas and /security/audit. -->
<script lang="ts">
  import Tabs from '../parts/Tabs.svelte';
  import { login } from '../lib/login.svelte.js';
  import { href_of, route } from '../lib/route.svelte.js';
  import Acls from './security/Acls.svelte';
  import AuditLog from './security/AuditLog.svelte';
  import Quotas from './security/Quotas.svelte';
  import Roles from './security/Roles.svelte';
  import Users from './security/Users.svelte';

  const kTitles = { users: 'Users', roles: 'Roles', acls: 'ACLs', quotas: 'Quotas', audit: 'Audit log' };
  const tabs = Object.entries(kTitles).map(([id, title]) => ({ id, title, href: href_of('security', id) }));
  const tab = $derived(tabs.find(({ id }) => id === route.id)?.id ?? 'users');
</script>

<div class="head">
  <h1>Security</h1>
  {#if login.user}<p class="say">You are logged in as <code>{login.user}</code>.</p>
  {:else if login.needs_token}<p class="say">You are logged in with the access token, which has all permissions.</p>
  {:else}<p class="say">This console does not require authentication.</p>{/if}
</div>
<Tabs label="Parts of the page" {tabs} current={tab} />
{#if tab === 'roles'}<Roles />
{:else if tab === 'acls'}<Acls />
{:else if tab === 'quotas'}<Quotas />
{:else if tab === 'audit'}<AuditLog />
{:else}<Users />{/if}
