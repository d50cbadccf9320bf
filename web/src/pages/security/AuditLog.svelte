<!-- The audit log, newest first. The filters and the page are stored in the URL. -->
<script lang="ts">
  import Command from '../../parts/Command.svelte';
  import Field from '../../parts/Field.svelte';
  import ResourceError from '../../parts/ResourceError.svelte';
  import { weir_command } from '../../lib/command.js';
  import { time } from '../../lib/format.js';
  import { login } from '../../lib/login.svelte.js';
  import { poll } from '../../lib/resource.svelte.js';
  import { route } from '../../lib/route.svelte.js';

  interface Entry {
    offset: string;
    time?: string;
    principal?: string;
    address?: string;
    action?: string;
    resource?: string;
    details?: string;
    outcome?: string;
    count?: number;
  }

  const kPeriods = [
    ['', 'All retained entries'],
    ['1', 'The last hour'],
    ['24', 'The last day'],
    ['168', 'The last week'],
  ]; // hours
  const parameter = (name: string) => route.query.get(name) ?? '';
  const resource = poll<{ enabled: boolean; entries: Entry[]; before: string | null }>(() => {
    const hours = Number(parameter('hours'));
    const pairs = ['user', 'search', 'failed', 'before'].map((name) => [name, parameter(name)]);
    pairs.push(['since', hours ? String(Math.round(Date.now() - hours * 3_600_000)) : '']);
    return '/api/audit?' + new URLSearchParams(pairs.filter(([, value]) => value)).toString();
  }, Infinity);

  const form = $derived.by(() => {
    const fields = $state({
      user: parameter('user'),
      search: parameter('search'),
      hours: parameter('hours'),
      failed: !!parameter('failed'),
    });
    return fields;
  });
  const search = (event: SubmitEvent) => {
    event.preventDefault();
    const before = location.search;
    route.set_query({
      user: form.user || null,
      search: form.search || null,
      hours: form.hours || null,
      failed: form.failed ? 'true' : null,
      before: null,
    });
    if (location.search === before) void resource.refresh();
  };
  const when = (text?: string) => (text ? `${new Date(text).toLocaleDateString('en-GB')} ${time(Date.parse(text))}` : '-');
  const kOutcomes: Record<string, string> = { refused: 'denied', asked: 'requested' };
</script>

<ResourceError {resource} what="The audit log" />
{#if resource.status === 403 && resource.error}
  <div class="blank">
    <p>An administrator can grant it with:</p>
    <Command text={weir_command('acl', 'allow', login.user ?? 'ANONYMOUS', 'read', 'topic', '__weir_audit')} />
  </div>
{:else if resource.value?.enabled === false}
  <div class="blank">
    <p>This cluster has no audit log. Only Weir nodes that require authentication write one; Apache Kafka does not.</p>
    <p class="muted">Without authentication, the changes made in this console are written to the log of the Weir process.</p>
  </div>
{:else}
  <form class="row" onsubmit={search}>
    <Field label="User"><input type="text" spellcheck="false" bind:value={form.user} /></Field>
    <Field label="Text">
      <input type="search" data-filter placeholder="Action, resource, address" bind:value={form.search} />
    </Field>
    <Field label="Period">
      <select bind:value={form.hours}>
        {#each kPeriods as [value, title] (value)}<option {value}>{title}</option>{/each}
      </select>
    </Field>
    <label class="failed"><input type="checkbox" bind:checked={form.failed} /> Only denied and failed</label>
    <button class="b main">Search</button>
  </form>
  {#if resource.value}
    {const { entries, before } = $derived(resource.value)}
    {#if entries.length}
      <table class="t">
        <thead><tr><th>Time</th><th>User</th><th>Action</th><th>Outcome</th></tr></thead>
        <tbody>
          {#each entries as entry (entry.offset)}
            <tr>
              <td class="w when"><time title={entry.time}>{when(entry.time)}</time></td>
              <td class="w">{entry.principal?.replace(/^User:/, '') ?? '-'} <span class="muted">{entry.address}</span></td>
              <td class="w what">
                {entry.action} <span class="m">{entry.resource}</span>
                <span class="muted">{entry.details} {entry.count ? `${entry.count} times` : ''}</span>
              </td>
              <td
                class={[
                  'w',
                  { what: (entry.outcome?.length ?? 0) > 12, bad: entry.outcome !== 'done' && entry.outcome !== 'asked' },
                ]}>
                {kOutcomes[entry.outcome ?? ''] ?? entry.outcome}
              </td>
            </tr>
          {/each}
        </tbody>
      </table>
    {:else}<p>{before ? 'No matches so far. Choose Older to continue the search.' : 'No entries match.'}</p>{/if}
    <div class="row pages">
      <button class="b" disabled={!parameter('before')} onclick={() => route.set_query({ before: null }, false)}>Newest</button>
      <button class="b" disabled={!before} onclick={() => route.set_query({ before }, false)}>Older</button>
      <span class="note">Logins and denied reads are aggregated, and appear after a minute.</span>
    </div>
  {/if}
{/if}

<!-- prettier-ignore -->
<style>
  form { align-items: end; margin-bottom: var(--s4); }
  .failed { display: flex; align-items: center; gap: var(--s1); min-height: var(--tap); font-size: var(--t2); }
  td { vertical-align: top; }
  .what { overflow-wrap: anywhere; }
  .pages { margin-top: var(--s3); }
  @media (min-width: 761px) { .t td.when { white-space: nowrap; } }
  @media (max-width: 760px) {
    thead { display: none; }
    tr { display: flex; flex-wrap: wrap; padding: var(--s1) 0; border-top: 1px solid var(--line); }
    .t td.w { height: auto; padding: 0 var(--s2) 0 0; border: 0; overflow-wrap: anywhere; }
  }
</style>
