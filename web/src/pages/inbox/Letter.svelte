<!-- One notification as it was sent. Its content is always rendered as plain text. -->
<script lang="ts">
  import { ask, type Answer } from '../../lib/ask.js';
  import { fate, firing_of, type Firing, type Message } from '../../lib/firing.js';
  import { moment, utc } from '../../lib/format.js';
  import type { Row } from '../../live/panels.js';
  import { live } from '../../live/live.svelte.js';

  let { id, now }: { id: string; now: Firing | undefined } = $props();

  let answer = $state.raw<Answer<Row & { messages: Message[] }>>();
  const moved = $derived(now?.state); // a change triggers a new fetch
  $effect(() => {
    void moved;
    const asked = id;
    void ask<Row & { messages: Message[] }>('/api/firings/' + encodeURIComponent(asked)).then((got) => {
      if (asked === id) answer = got;
    });
  });
  const firing = $derived(answer && 'value' in answer ? firing_of(answer.value) : null);
  const messages = $derived(answer && 'value' in answer ? (answer.value.messages ?? []) : []);
</script>

<section class="s letter" aria-labelledby="i2">
  {#if firing}
    <header><h2 id="i2">{messages[0]?.subject || firing.alert}</h2><a class="note" href="/alerts/{encodeURIComponent(firing.id)}">Show me why</a></header>
    {#each messages as message (message.id)}
      <dl class="kv">
        <dt>To</dt><dd>{message.to}</dd>
        {#if message.subject}<dt>Subject</dt><dd>{message.subject}</dd>{/if}
        <dt>{firing.state === 'sent' ? 'Sent' : 'State'}</dt>
        <dd>
          {#if firing.state === 'sent' && firing.settled}
            <time title={utc(firing.settled)}>{moment(firing.settled, live.now)}</time>
          {:else}{fate(firing).text}{/if}
          {#if firing.error}<span class="bad">{firing.error}</span>{/if}
        </dd>
        <dt>Alert</dt><dd class="m">{firing.alert}</dd>
      </dl>
      <!-- svelte-ignore a11y_no_noninteractive_tabindex -->
      <pre class="body" tabindex="0" role="region" aria-label="Message body">{message.body}</pre>
    {:else}
      <p class="muted">This firing did not send a notification.</p>
    {/each}
  {:else}
    <header><h2 id="i2">Message {id}</h2></header>
    {#if answer && 'error' in answer}<p class="muted">{answer.error}</p>{/if}
  {/if}
</section>
