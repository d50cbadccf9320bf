<!-- The body of a message. An HTML e-mail can be shown formatted, as its plain text part, or as its source. -->
<script lang="ts">
  import type { Message } from '../../lib/firing.js';
  import { mail_content } from './mail_html.js';

  let { message, label }: { message: Message; label: string } = $props();

  let view = $state('Formatted');
  let host = $state<HTMLElement>();
  const html = $derived(message.html);
  // The shadow root keeps the styles of the console away from the message.
  $effect(() => {
    if (host && html) (host.shadowRoot ?? host.attachShadow({ mode: 'open' })).replaceChildren(mail_content(html));
  });
</script>

{#if html}
  <div class="row views">
    {#each ['Formatted', 'Plain text', 'Source'] as name (name)}
      <button class="b" aria-pressed={view === name} onclick={() => (view = name)}>{name}</button>
    {/each}
    {#if view === 'Formatted'}<span class="note">Images, scripts and style sheets are omitted.</span>{/if}
  </div>
{/if}
{#if html && view === 'Formatted'}
  <!-- svelte-ignore a11y_no_noninteractive_tabindex -->
  <div class="formatted" tabindex="0" role="region" aria-label={label} bind:this={host}></div>
{:else}
  <!-- svelte-ignore a11y_no_noninteractive_tabindex -->
  <pre class="body" tabindex="0" role="region" aria-label={label}>{html && view === 'Source' ? html : message.body}</pre>
{/if}

<!-- prettier-ignore -->
<style>
  .views { margin-top: var(--s3); }
  /* E-mails are written for a light background. */
  .formatted {
    max-width: 640px; margin-top: var(--s4); padding: var(--s4); overflow: auto; contain: content;
    color-scheme: light; background: Canvas; color: CanvasText; border: 1px solid; border-color: GrayText;
    border-radius: var(--r2);
  }
</style>
