<!-- The delivery status of a firing: when it was sent and how the destination responded. -->
<script lang="ts">
  import Icon from '../../parts/Icon.svelte';
  import { base_path } from '../../lib/base_path.js';
  import { is_mail, type Evidence } from '../../lib/firing.js';
  import { plural, time } from '../../lib/format.js';
  import { has_mail_server } from '../../live/mail_server.js';

  let { firing }: { firing: Evidence } = $props();

  const kUnsent: Record<string, string> = {
    silenced: 'Not sent, because a silence matched its row.',
    withdrawn: 'Withdrawn before its delivery was complete. No further attempt is made.',
    queued: 'Waiting for the message of its group.',
    grouped: 'Listed in the message of its group.',
    suppressed: 'Not sent, because the hourly limit was reached. The summary counts it.',
  };
  const taken = $derived.by(() => {
    if (!is_mail(firing)) return 'accepted by the endpoint.';
    return has_mail_server() ? 'accepted by the mail server.' : 'stored in the inbox; no mail server is configured.';
  });
  const link = $derived(is_mail(firing) ? 'View the email' : 'View the request');
</script>

<h3>Delivery</h3>
{#if firing.state === 'cancelled'}
  <p class="muted">Nothing to deliver.</p>
{:else if firing.state === 'waiting'}
  <p class="muted">Not sent before {time(firing.due)}.</p>
{:else if kUnsent[firing.state]}
  <p class="muted">
    {kUnsent[firing.state]}
    {#if firing.reported_in}<a href="{base_path}/inbox/{firing.reported_in}">View the message</a>{/if}
  </p>
{:else if firing.state === 'sent' && !firing.messages.length}
  <p class="muted">The alert has no receiver for it.</p>
{:else}
  <ol class="del">
    {#if firing.error && firing.state !== 'missed'}
      <li>
        <Icon name="warn" tone="warn" /><span></span>
        <span>{firing.error}{firing.attempts > 1 ? ` (${plural(firing.attempts, 'attempt')})` : ''}</span>
      </li>
    {/if}
    <li>
      {#if firing.state === 'sent'}<Icon name="tick" />{:else if firing.state === 'pending'}<Icon name="wait" />
      {:else if firing.state === 'unknown'}<Icon name="warn" tone="warn" />{:else}<Icon name="bad" tone="bad" />{/if}
      <span>{firing.updated_at ? time(firing.updated_at, 1) : ''}</span>
      <span>
        {#if firing.state === 'sent'}{taken}{:else if firing.state === 'pending'}{firing.error
            ? 'retrying automatically.'
            : 'sending.'}
        {:else if firing.state === 'unknown'}delivery unknown; ask the receiver.
        {:else if firing.state === 'missed'}not sent, because it was overdue or older than the alert.
        {:else}failed; ALTER ALERT with RESEND tries again.{/if}
        {#if firing.messages.length}<a class="nb" href="{base_path}/inbox/{encodeURIComponent(firing.id)}">{link}</a>{/if}
      </span>
    </li>
  </ol>
{/if}
