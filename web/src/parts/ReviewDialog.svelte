<!-- Lists what a dry run has found, and lets the user cancel the change, apply it, or also accept it. -->
<script lang="ts">
  import { is_harmful, type ChangeReview } from '../lib/change_review.svelte.js';
  import { on_close } from '../lib/dialog.js';

  let { review }: { review: ChangeReview } = $props();

  const id = $props.id();
  const has_waiting = $derived(review.changes?.some(({ action }) => action === 'waiting'));
  // An alert that does not wait takes its new query only if its loss is accepted.
  const needs_accept = $derived(!has_waiting && review.changes?.some(({ kind, loss }) => kind === 'alert' && loss));
  const open = (dialog: HTMLDialogElement) => dialog.showModal();
</script>

{#if review.changes}
  <dialog aria-labelledby="{id}-title" {@attach open} {@attach on_close(() => review.decide('cancel'))}>
    <h2 id="{id}-title">Review the changes</h2>
    <ul>
      {#each review.changes as change (change)}
        <li class={{ harmful: is_harmful(change) }}>
          {#each change.description as sentence, i (i)}<p class={{ muted: i > 0 }}>{sentence}</p>{/each}
        </li>
      {/each}
    </ul>
    {#if has_waiting}
      <p>
        After <b>Apply</b>, these sinks and alerts stay on the current version until you run <code>ALTER ... ACCEPT</code>.
        <b>Apply and accept</b> moves them now.
      </p>
    {/if}
    <div class="row">
      <button type="button" class="b push" onclick={() => review.decide('cancel')}>Cancel</button>
      <button type="button" class="b main" onclick={() => review.decide(needs_accept ? 'accept' : 'apply')}>Apply</button>
      {#if has_waiting}
        <button type="button" class="b danger" onclick={() => review.decide('accept')}>Apply and accept</button>
      {/if}
    </div>
  </dialog>
{/if}

<!-- prettier-ignore -->
<style>
  dialog[open] { display: grid; gap: var(--s3); width: min(720px, calc(100vw - 32px)); margin-top: min(96px, 6vh);
    max-height: 88vh; overflow-wrap: anywhere; }
  h2 { font-size: var(--t3); }
  ul { display: grid; gap: var(--s2); margin: 0; padding: 0; list-style: none; }
  li { padding-left: var(--s3); border-left: 3px solid var(--edge); }
  li.harmful { border-color: var(--warn); }
  li p::first-letter { text-transform: uppercase; }
</style>
