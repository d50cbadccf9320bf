<!-- The Inbox page: the messages of all alerts, with or without a mail server. /inbox/ID opens the messages of firing ID. -->
<script lang="ts">
  import Icon from '../parts/Icon.svelte';
  import ResourceError from '../parts/ResourceError.svelte';
  import { sent_today, type Firing } from '../lib/firing.js';
  import { count, moment } from '../lib/format.js';
  import { login } from '../lib/login.svelte.js';
  import { href_of, path_of, route } from '../lib/route.svelte.js';
  import { reveal, step } from '../lib/list_navigation.js';
  import { live } from '../live/live.svelte.js';
  import Pager from './alerts/Pager.svelte';
  import { FiringList } from './alerts/firing_list.svelte.js';
  import NotificationView from './inbox/NotificationView.svelte';

  const kFilters: Record<string, Record<string, string>> = {
    'All messages': {},
    'E-mails': { messages: 'email' },
    Webhooks: { messages: 'webhook' },
    'Not delivered': { state: 'pending,failed' },
    Withdrawn: { state: 'withdrawn' },
    Reminders: { kind: 'reminder' },
    Resolutions: { kind: 'resolution' },
    Summaries: { kind: 'summary' },
    Tests: { kind: 'test' },
  };
  let filter = $state('All messages');
  const list = new FiringList(() => ({ messages: 'email,webhook', ...kFilters[filter] }));
  const firings = $derived(list.firings);
  const is_empty = $derived(firings?.length === 0 && filter === 'All messages' && !list.has_newer);

  $effect(() => live.subscribe(['~alerts']));
  const today = $derived(sent_today(live.rows('~alerts')));
  // null if no mail server is configured
  const server = $derived(login.sees_node ? live.rows('~about')?.[0]?.smtp_server : undefined);

  let first = $state<string | null>(null);
  $effect(() => {
    if (firings && !first) first = firings[0]?.id ?? null;
  });
  const selected = $derived(route.id ?? first);

  const open = (id: string) => route.go(path_of('inbox', id), true);
  const choose = (id: string) => {
    open(id);
    void reveal();
  };
  const ids = $derived((firings ?? []).map(({ id }) => id));
  const mark = ({ state, error, kind }: Firing) => {
    if (state === 'pending') return error ? 'retrying' : 'sending';
    if (state !== 'sent') return state;
    return kind === 'firing' ? '' : kind;
  };
</script>

<div class="head">
  <h1>Inbox</h1>
  <p class="say">
    {#if is_empty}No notifications have been sent yet.
    {:else}<b>{count(today)}</b>
      {today === 1 ? 'firing was' : 'firings were'} sent today{server === null ? '; e-mails are stored here only.' : '.'}{/if}
  </p>
</div>

<ResourceError resource={list.resource} what="The messages" />
{#if is_empty}
  <div class="blank">
    <p>Notifications from alerts appear here exactly as sent, even without a mail server.</p>
    <p><a href={href_of('alerts', 'new')}>Create an alert</a> and send a test message to see one.</p>
  </div>
{:else}
  {#if server === null}
    <p class="hint">
      No mail server is configured, so these emails were not delivered. Set <code>weir.smtp.url</code> and
      <code>weir.smtp.from</code> to send them.
    </p>
  {/if}
  <div class={['duo list', { opened: route.id }]}>
    <section class="s" aria-labelledby="i1">
      <header>
        <h2 id="i1">Messages</h2>
        <select aria-label="Show" bind:value={filter}>
          {#each Object.keys(kFilters) as name (name)}<option>{name}</option>{/each}
        </select>
      </header>
      {#if firings?.length}
        <table class="t mails">
          <thead><tr><th class="pad">Time</th><th>Recipient and subject</th></tr></thead>
          <tbody>
            {#each firings as firing (firing.id)}
              <tr class={['pick', { on: firing.id === selected }]} onclick={() => choose(firing.id)}>
                <td class="pad">
                  <button
                    class="l"
                    aria-current={firing.id === selected || undefined}
                    onkeydown={(event) => step(event, ids, selected, open)}>
                    {moment(firing.updated_at ?? firing.due, live.now)}
                  </button>
                </td>
                <td class="w">
                  {#each firing.messages as { kind, to }, i (i)}
                    <p class="out">
                      <Icon name={kind === 'email' ? 'mail' : 'hook'} /><span class="to">{to}</span>
                      {#if !i && mark(firing)}<span class="push">{mark(firing)}</span>{/if}
                    </p>
                  {/each}
                  <p>{firing.messages.find(({ subject }) => subject)?.subject ?? firing.alert}</p>
                </td>
              </tr>
            {/each}
          </tbody>
        </table>
      {:else if firings}
        <p class="muted">No messages match.</p>
      {/if}
      <Pager {list} />
    </section>
    {#if selected}<NotificationView id={selected} now={firings?.find(({ id }) => id === selected)} />{/if}
  </div>
{/if}

<!-- prettier-ignore -->
<style>
  .to { min-width: 0; overflow: hidden; text-overflow: ellipsis; white-space: nowrap; }
  .mails th:first-child { width: 104px; }
</style>
