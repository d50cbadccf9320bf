<!-- Keyboard shortcuts and the dialog that lists them. -->
<script module lang="ts">
  const kSingle = 'weir-single-keys';
  const kPrefix = 900; // ms allowed between "g" and a page's letter
</script>

<script lang="ts">
  import { pages, route } from '../lib/route.svelte.js';
  import { announcer } from '../lib/announcer.svelte.js';
  import { store, stored } from '../lib/theme.svelte.js';
  import { live } from '../live/live.svelte.js';

  let dialog: HTMLDialogElement;
  let single = $state(stored(kSingle) !== 'off');
  let prefix = -Infinity; // when "g" was pressed; a busy page handles a key much later than that

  export const show = () => dialog.showModal();

  const open_sql = () => document.querySelectorAll<HTMLDetailsElement>('.sql[open]');
  const close_others = ({ target }: MouseEvent) => {
    for (const open of open_sql()) if (!open.contains(target as Node)) open.open = false;
  };
  const press = (event: KeyboardEvent) => {
    if (event.key === 'Escape') for (const open of open_sql()) open.open = false;
    if (
      !single ||
      event.ctrlKey ||
      event.metaKey ||
      event.altKey ||
      (event.target as Element).closest('input,textarea,select,dialog,.ed')
    )
      return;
    if (event.timeStamp - prefix < kPrefix) {
      prefix = -Infinity;
      const page = pages.find(({ key }) => key === event.key);
      if (page) return route.go('/' + page.name);
    }
    if (event.key === 'g') prefix = event.timeStamp;
    else if (event.key === 'p') {
      live.pause(!live.paused);
      announcer.text = live.paused ? 'Live updates paused' : 'Live updates resumed';
    } else if (event.key === '?') show();
    else if (event.key === '/') {
      const filter = document.querySelector<HTMLElement>('[data-filter]');
      if (filter) event.preventDefault();
      filter?.focus();
    }
  };
</script>

<svelte:window onkeydown={press} onclick={close_others} />

<dialog bind:this={dialog} aria-labelledby="keys-title">
  <h2 id="keys-title">Keyboard shortcuts</h2>
  <div class="keys">
    <kbd>Ctrl K</kbd><span>Search</span>
    <kbd>p</kbd><span>Pause or resume live updates</span>
    <kbd>/</kbd><span>Focus the filter</span>
    <kbd>← →</kbd><span>Read a chart point by point</span>
    <kbd>↑ ↓</kbd><span>Move through a list</span>
    {#each pages as { name, title, key } (name)}<kbd>g {key}</kbd><span>{title}</span>{/each}
  </div>
  <label class="row">
    <input type="checkbox" bind:checked={single} onchange={() => store(kSingle, single ? 'on' : 'off')} />
    Enable single-key shortcuts
  </label>
  <form method="dialog"><button class="b">Close</button></form>
</dialog>
