<!-- The messages of one firing, as they were sent. -->
<script lang="ts">
  import { get_json, type ApiResult } from '../../lib/api.js';
  import { base_path } from '../../lib/base_path.js';
  import { status_of, firing_of, type Firing, type Message } from '../../lib/firing.js';
  import { moment, utc } from '../../lib/format.js';
  import type { Row } from '../../live/panels.js';
  import { live } from '../../live/live.svelte.js';
  import { has_mail_server } from '../../live/mail_server.js';
  import MessageBody from './MessageBody.svelte';

  let { id, now }: { id: string; now: Firing | undefined } = $props();

  let result = $state.raw<ApiResult<Row & { messages: Message[] }>>();
  const moved = $derived(now?.state); // a change triggers a new fetch
  $effect(() => {
    void moved;
    const requested = id;
    void get_json<Row & { messages: Message[] }>('/api/firings/' + encodeURIComponent(requested)).then((got) => {
      if (requested === id) result = got;
    });
  });
  const firing = $derived(result && 'value' in result ? firing_of(result.value) : null);
  const messages = $derived(result && 'value' in result ? (result.value.messages ?? []) : []);
</script>

<section class="s letter" aria-labelledby="i2">
  {#if firing}
    <header>
      <h2 id="i2">{messages[0]?.subject || firing.alert}</h2><a
        class="note"
        href="{base_path}/alerts/{encodeURIComponent(firing.id)}">Show me why</a>
    </header>
    {#each messages as message, i (i)}
      <dl class="kv">
        <dt>To</dt><dd>{message.to}</dd>
        {#if message.subject}<dt>Subject</dt><dd>{message.subject}</dd>{/if}
        <dt>{firing.state === 'sent' ? 'Sent' : 'State'}</dt>
        <dd>
          {#if firing.state === 'sent' && firing.updated_at}
            <time title={utc(firing.updated_at)}>{moment(firing.updated_at, live.now)}</time>
          {:else}{status_of(firing, has_mail_server()).text}{/if}
          {#if firing.error}<span class="bad">{firing.error}</span>{/if}
        </dd>
        <dt>Alert</dt><dd class="m">{firing.alert}</dd>
      </dl>
      <MessageBody {message} label="Body of message {i + 1}" />
    {:else}
      <p class="muted">This firing did not send a notification.</p>
    {/each}
  {:else}
    <header><h2 id="i2">Message {id}</h2></header>
    {#if result && 'error' in result}<p class="muted">{result.error}</p>{/if}
  {/if}
</section>

<!-- prettier-ignore -->
<style>
  .kv:not(:first-of-type) { margin-top: var(--s5); }
</style>
