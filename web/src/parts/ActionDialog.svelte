<!-- The dialog of an action: its form, the equivalent command and the error. It is open while it is mounted:
     {#if is_open}<ActionDialog title="Create topic" verb="Create" {command} {run}
       close={() => (is_open = false)}>...</ActionDialog>{/if} -->
<script lang="ts">
  import type { Snippet } from 'svelte';
  import { announcer } from '../lib/announcer.svelte.js';
  import { on_close } from '../lib/dialog.js';
  import { copy } from '../lib/save.js';
  import Field from './Field.svelte';
  import SqlError from './SqlError.svelte';

  interface Props {
    title: string;
    verb: string; // the label of the button
    command: string; // the equivalent shell command or SQL statement
    run: () => Promise<string | null>; // resolves to an error, or to null, which closes the dialog
    close: () => void;
    confirm?: string | null; // for a destructive action: the name that the user must type
    disabled?: boolean;
    wide?: boolean;
    children?: Snippet;
  }
  let { title, verb, command, run, close, confirm = null, disabled = false, wide = false, children }: Props = $props();

  const id = $props.id();
  let dialog: HTMLDialogElement;
  let typed = $state('');
  let error = $state<string | null>(null);
  let is_running = $state(false);
  let copied = $state<string | null>(null);
  const is_blocked = $derived(disabled || is_running || (confirm != null && typed !== confirm));

  $effect(() => dialog.showModal());

  const reveal = (element: HTMLElement) => element.scrollIntoView({ block: 'center' });

  const submit = async (event: SubmitEvent) => {
    event.preventDefault();
    if (is_blocked) return;
    const [opened, action] = [dialog, title]; // `run` may unmount this component
    is_running = true;
    error = await run();
    is_running = false;
    if (error != null) return;
    announcer.text = `${action}: done`;
    if (opened.isConnected) opened.close();
  };
</script>

<dialog
  bind:this={dialog}
  class={{ wide }}
  aria-labelledby="{id}-title"
  {@attach on_close(() => close())}
  oncancel={(event) => is_running && event.preventDefault()}>
  <form onsubmit={submit}>
    <h2 id="{id}-title">{title}</h2>
    {@render children?.()}
    {#if confirm != null}
      <Field label="Type {confirm} to confirm">
        <input type="text" name="confirm" autocomplete="off" spellcheck="false" bind:value={typed} />
      </Field>
    {/if}
    <div>
      <p class="row note">
        Equivalent command
        <button type="button" class="l push" onclick={async () => (copied = (await copy(command)) ? command : null)}>
          {copied === command ? 'Copied' : 'Copy'}
        </button>
      </p>
      <!-- svelte-ignore a11y_no_noninteractive_tabindex -->
      <pre class="code command" tabindex="0" role="region" aria-label="Equivalent command">{command}</pre>
    </div>
    {#if error != null}<div {@attach reveal}><SqlError {error} /></div>{/if}
    <div class="row buttons">
      <button type="button" class="b push" disabled={is_running} onclick={() => dialog.close()}>Cancel</button>
      <button type="submit" class={['b', { main: confirm == null, danger: confirm != null }]} disabled={is_blocked}>
        {verb}
      </button>
    </div>
  </form>
</dialog>

<!-- prettier-ignore -->
<style>
  dialog { margin-top: min(96px, 6vh); max-height: 88vh; }
  dialog.wide { width: min(880px, calc(100vw - 32px)); }
  form { display: grid; grid-template-columns: minmax(0, 1fr); gap: var(--s3); overflow-wrap: anywhere; }
  h2 { font-size: var(--t3); }
  .buttons { position: sticky; bottom: calc(-1 * var(--s4)); margin: calc(-1 * var(--s2)) 0 calc(-1 * var(--s4));
    padding: var(--s2) 0 var(--s4); }
  .buttons { background: var(--sheet); }
  .command { max-height: 200px; white-space: pre-wrap; }
</style>
