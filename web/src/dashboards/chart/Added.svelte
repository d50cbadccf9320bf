<!-- Confirms that a panel was added, and offers the next steps. -->
<script lang="ts">
  import { base_path } from '../../lib/base_path.js';
  import { on_close } from '../../lib/dialog.js';
  import { href_of } from '../../lib/route.svelte.js';
  import Warning from '../../parts/Warning.svelte';
  import type { Outcome } from './destination.svelte.js';

  let { outcome, close }: { outcome: Outcome; close: () => void } = $props();

  let dialog: HTMLDialogElement;
  let open: HTMLElement;
  $effect(() => {
    dialog.showModal();
    open.focus();
  });
</script>

<dialog bind:this={dialog} aria-labelledby="added-title" {@attach on_close(() => close())}>
  <h2 id="added-title">The chart is on the dashboard {outcome.dashboard}</h2>
  <p>It updates as new records arrive.</p>
  <ul class="note">
    {#each outcome.response.changes?.filter(({ action }) => action !== 'kept') ?? [] as { kind, name, action } (name)}
      <li>{kind} <code>{name}</code>: {action}</li>
    {/each}
  </ul>
  <Warning text={outcome.response.results.flatMap(({ warning }) => warning ?? []).join('\n')} />
  <div class="row">
    <button class="b push" onclick={() => dialog.close()}>Close</button>
    <a class="b" href={base_path + outcome.alert_path}>Create alert</a>
    <a class="b main" bind:this={open} href={href_of('dashboards', outcome.dashboard)}>Open dashboard</a>
  </div>
</dialog>

<!-- prettier-ignore -->
<style>
  dialog { overflow-wrap: anywhere; }
  h2 { font-size: var(--t3); }
  p, ul, .row { margin: var(--s3) 0 0; }
</style>
