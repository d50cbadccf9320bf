<!-- A dialog that changes the draft. It is open while it is mounted, and asks before it discards changes. -->
<script lang="ts">
  import type { Snippet } from 'svelte';
  import { on_close } from '../../lib/dialog.js';
  import SqlError from '../../parts/SqlError.svelte';

  interface Props {
    title: string;
    is_changed: boolean;
    apply: () => Promise<string | null>; // resolves to an error, or to null, which closes the dialog
    close: () => void;
    children: Snippet;
  }
  let { title, is_changed, apply, close, children }: Props = $props();

  const id = $props.id();
  let dialog: HTMLDialogElement;
  let form: HTMLFormElement;
  let error = $state<string | null>(null);
  let is_running = $state(false);

  $effect(() => dialog.showModal());

  export const submit = () => form.requestSubmit();

  const run = async (event: SubmitEvent) => {
    event.preventDefault();
    if (is_running) return;
    is_running = true;
    error = await apply();
    is_running = false;
    if (error == null) dialog?.close();
  };
  const cancel = (event: Event) => {
    if (is_running || (is_changed && !confirm('Discard the changes in this dialog?'))) event.preventDefault();
  };
</script>

<dialog bind:this={dialog} aria-labelledby="{id}-title" {@attach on_close(() => close())} oncancel={cancel}>
  <form bind:this={form} onsubmit={run} oninput={() => (error = null)}>
    <h2 id="{id}-title">{title}</h2>
    {@render children()}
    {#if error != null}<SqlError {error} skip={1} />{/if}
    <div class="row">
      <button type="button" class="b push" disabled={is_running} onclick={() => dialog.close()}>Cancel</button>
      <button type="submit" class="b main" disabled={is_running}>Apply</button>
    </div>
  </form>
</dialog>

<!-- prettier-ignore -->
<style>
  dialog { width: min(1120px, calc(100vw - 32px)); max-height: 92vh; margin-top: 4vh; }
  form { display: grid; grid-template-columns: minmax(0, 1fr); gap: var(--s3); }
  h2 { font-size: var(--t3); }
</style>
