<!-- Shows the statement of the draft, to be copied or downloaded. -->
<script lang="ts">
  import { on_close } from '../../lib/dialog.js';
  import { copy, save } from '../../lib/save.js';
  import Code from '../../parts/Code.svelte';

  let { name, statement, close }: { name: string; statement: string; close: () => void } = $props();

  let dialog: HTMLDialogElement;
  let outcome = $state('');
  $effect(() => dialog.showModal());
</script>

<dialog bind:this={dialog} aria-labelledby="export-title" {@attach on_close(() => close())}>
  <h2 id="export-title">Export</h2>
  <p class="note">Put this statement after its views in a file, and deploy the file with <code>weir sql load</code>.</p>
  <Code text={statement} label="Statement" />
  <div class="row">
    <span class="note" role="status">{outcome}</span>
    <button class="b push" onclick={() => dialog.close()}>Close</button>
    <button
      class="b"
      onclick={async () => (outcome = (await copy(statement)) ? 'Copied' : 'The browser denied access to the clipboard.')}>
      Copy
    </button>
    <button class="b main" onclick={() => save(`${name}.sql`, 'application/sql', statement + '\n')}>Download</button>
  </div>
</dialog>

<!-- prettier-ignore -->
<style>
  dialog { width: min(880px, calc(100vw - 32px)); margin-top: min(96px, 6vh); }
  h2 { font-size: var(--t3); }
  p, .row { margin-top: var(--s3); }
  dialog :global(.code) { max-height: 56vh; margin-top: var(--s3); }
</style>
