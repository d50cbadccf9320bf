<!-- The arguments of one notification. An argument that is cleared is omitted; all others are kept as they are. -->
<script lang="ts">
  import Field from '../../parts/Field.svelte';
  import type { Notification } from './definition.js';
  import { kRoutingKey, preset_of } from './presets.js';

  let { notification = $bindable(), remove }: { notification: Notification; remove: () => void } = $props();

  const kLabels: Record<string, string> = {
    to: 'To',
    subject: 'Subject',
    body: 'Body',
    reply_to: 'Reply to',
    unsubscribe_url: 'Unsubscribe URL',
    html: 'HTML body',
    resolved_subject: 'Subject when resolved',
    resolved_body: 'Body when resolved',
    resolved_html: 'HTML body when resolved',
    url: 'URL',
    escape: 'Escaping',
  };
  const kDefaults: Record<string, string> = { subject: 'The name of the alert', body: 'The columns of the row' };

  const preset = $derived(preset_of(notification));
  const is_email = $derived(notification.type === 'email');
  const main = $derived(
    is_email ? ['to', 'subject', 'body', 'reply_to', 'unsubscribe_url'] : preset === 'PagerDuty' ? [] : ['url'],
  );
  const others = $derived.by(() => {
    const offered = is_email ? ['html', 'resolved_subject', 'resolved_body', 'resolved_html'] : ['url', 'body', 'resolved_body'];
    const given = Object.keys(notification.arguments).filter((name) => name !== 'on_doubt');
    return [...offered, ...given].filter((name, i, all) => !main.includes(name) && all.indexOf(name) === i);
  });
  let header = $state('');

  const set = (name: string, value: string) => {
    if (value || name.startsWith('header_')) notification.arguments[name] = value;
    else delete notification.arguments[name];
  };
  const set_routing_key = (key: string) => {
    for (const [name, value] of Object.entries(notification.arguments))
      set(name, value.replace(kRoutingKey, key.replace(/[^\w-]/g, '')));
  };
  const add_header = () => {
    notification.arguments['header_' + header.trim().toLowerCase().replaceAll('-', '_')] ??= '';
    header = '';
  };
</script>

{#snippet argument(name: string)}
  {const value = $derived(notification.arguments[name] ?? '')}
  <Field label={kLabels[name] ?? name.replace(/^header_/, 'Header ').replaceAll('_', '-')}>
    {#if /body|html/.test(name)}
      <textarea
        rows="3"
        spellcheck="false"
        placeholder={kDefaults[name]}
        {value}
        oninput={(event) => set(name, event.currentTarget.value)}></textarea>
    {:else}
      <input
        type="text"
        spellcheck="false"
        placeholder={kDefaults[name]}
        {value}
        oninput={(event) => set(name, event.currentTarget.value)} />
    {/if}
  </Field>
  {#if name.startsWith('header_')}<p>
      <button type="button" class="l" onclick={() => delete notification.arguments[name]}>Remove header</button>
    </p>{/if}
{/snippet}

<div class="receiver" role="group" aria-label={preset}>
  <div class="row">
    <h3>{preset}</h3><button type="button" class="l push" aria-label="Remove {preset}" onclick={remove}>Remove</button>
  </div>
  {#if preset === 'PagerDuty'}
    <Field label="Integration key" hint="Of an Events API v2 integration.">
      <input
        type="text"
        spellcheck="false"
        value={kRoutingKey.exec(notification.arguments.body ?? '')?.[0]}
        oninput={(event) => set_routing_key(event.currentTarget.value)} />
    </Field>
  {/if}
  {#each main as name (name)}{@render argument(name)}{/each}
  <Field label="If delivery is in doubt" hint="After a crash or a lost response, the receiver may already have the message.">
    <select
      value={notification.arguments.on_doubt === 'skip' ? 'skip' : ''}
      onchange={(event) => set('on_doubt', event.currentTarget.value)}>
      <option value="">Send it again, with the same ID</option>
      <option value="skip">Do not send it again</option>
    </select>
  </Field>
  <details>
    <summary>{is_email ? 'HTML and resolved messages' : 'Body and headers'}</summary>
    <div class="more">
      {#each others as name (name)}{@render argument(name)}{/each}
      {#if !is_email}
        <div class="row">
          <input type="text" aria-label="Header name" placeholder="X-Api-Key" spellcheck="false" bind:value={header} />
          <button type="button" class="b" disabled={!header.trim()} onclick={add_header}>Add header</button>
        </div>
      {/if}
    </div>
  </details>
</div>

<!-- prettier-ignore -->
<style>
  .receiver, .more { display: grid; grid-template-columns: minmax(0, 1fr); gap: var(--s2); margin: 0; }
  .receiver { padding: var(--s2) var(--s3) var(--s3); border: 1px solid var(--line); border-radius: var(--r2); }
  summary { padding: 4px 0; font-size: var(--t2); color: var(--water); cursor: pointer; }
</style>
