<!-- The Inbox page: the notifications of all alerts as plain text, with or without a mail server. /inbox/ID opens the
     notifications of firing ID. -->
<script lang="ts">
  import Freshness from '../parts/Freshness.svelte';
  import Icon from '../parts/Icon.svelte';
  import { base_path } from '../lib/base_path.js';
  import { firing_of, is_mail, type Firing } from '../lib/firing.js';
  import { count, moment, number_of } from '../lib/format.js';
  import { login } from '../lib/login.svelte.js';
  import { route } from '../lib/route.svelte.js';
  import { reveal, step } from '../lib/list_navigation.js';
  import { live } from '../live/live.svelte.js';
  import NotificationView from './inbox/NotificationView.svelte';
  import Command from '../parts/Command.svelte';

  const kMore = 20;
  let shown = $state(kMore);
  const panel = $derived(`~firings;order=-triggered_at;order=-id;limit=${2 * shown}`); // allows for firings that sent nothing
  $effect(() => live.subscribe([panel, '~alerts']));
  const letters = $derived(
    live
      .rows(panel)
      ?.map(firing_of)
      .filter(({ state, to }) => to && state !== 'waiting' && state !== 'cancelled')
      .slice(0, shown),
  );
  const today = $derived((live.rows('~alerts') ?? []).reduce((sum, alert) => sum + (number_of(alert.sent_today) ?? 0), 0));
  const server = $derived(login.sees_node ? live.rows('~about')?.[0]?.smtp_server : undefined); // null if no mail server is configured

  let first = $state<string | null>(null);
  $effect(() => {
    if (letters && !first) first = letters[0]?.id ?? null;
  });
  const selected = $derived(route.id ?? first);

  const open = (id: string) => route.go('/inbox/' + encodeURIComponent(id), true);
  const choose = (id: string) => {
    open(id);
    void reveal();
  };
  const ids = $derived((letters ?? []).map(({ id }) => id));
  const mark = ({ state, error }: Firing) => {
    if (state === 'pending') return error ? 'retrying' : 'sending';
    return state === 'sent' ? '' : 'not sent';
  };
</script>

<div class="head">
  <h1>Inbox</h1>
  {#if letters}
    {#if letters.length}
      <p class="say"><b>{count(today)}</b> {today === 1 ? 'message' : 'messages'} today{server === null ? ', stored here only.' : '.'}</p>
    {:else}
      <p class="say">No notifications have been sent yet.</p>
    {/if}
    <Freshness />
  {/if}
</div>

{#if letters?.length}
  {#if server === null}
    <p class="hint">
      No mail server is configured, so these emails were not delivered. Set <code>weir.smtp.url</code> and <code>weir.smtp.from</code> to send them.
    </p>
  {/if}
  <div class="duo list" class:opened={route.id}>
    <section class="s" aria-labelledby="i1">
      <header><h2 id="i1">Messages</h2></header>
      <table class="t mails">
        <thead><tr><th class="pad">Time</th><th>Recipient and subject</th></tr></thead>
        <tbody>
          {#each letters as letter (letter.id)}
            <tr class="pick" class:on={letter.id === selected} onclick={() => choose(letter.id)}>
              <td class="pad">
                <button class="l" aria-current={letter.id === selected || undefined} onkeydown={(event) => step(event, ids, selected, open)}>
                  {moment(letter.updated_at ?? letter.due, live.now)}
                </button>
              </td>
              <td class="w">
                <p class="out"><Icon name={is_mail(letter) ? 'mail' : 'hook'} />{letter.to}{#if mark(letter)}<span class="push">{mark(letter)}</span>{/if}</p>
                <p>{letter.subject ?? letter.alert}</p>
              </td>
            </tr>
          {/each}
        </tbody>
      </table>
      {#if letters.length === shown}<p class="more"><button class="b" onclick={() => (shown += kMore)}>Show older messages</button></p>{/if}
    </section>
    {#if selected}<NotificationView id={selected} now={letters.find(({ id }) => id === selected)} />{/if}
  </div>
{:else if letters}
  <div class="blank">
    <p>Notifications from alerts appear here exactly as sent, even without a mail server. To see an example, run:</p>
    <Command text="weir demo run" />
    <p class="muted">Or <a href="{base_path}/alerts">create an alert</a> of your own.</p>
  </div>
{/if}
