<!-- Finds pages, topics, groups, nodes, SQL objects, subjects and users by name. -->
<script lang="ts">
  import { on_close } from '../../lib/dialog.js';
  import { count } from '../../lib/format.js';
  import { poll } from '../../lib/resource.svelte.js';
  import { pages, path_of, route, type PageName } from '../../lib/route.svelte.js';
  import { live } from '../../live/live.svelte.js';
  import { matches, type Entry } from './matches.js';

  let { close }: { close: () => void } = $props();

  const kShown = 50;
  const kListMax = 10_000; // the most rows that a live list has
  const kLists = {
    topics: `~topics;limit=${kListMax}`,
    groups: `~groups;limit=${kListMax}`,
    objects: `~objects;limit=${kListMax}`,
  };

  $effect(() => live.subscribe(Object.values(kLists)));
  const nodes = poll<{ nodes: { id: number; host?: string | null }[] }>(() => '/api/nodes', Infinity);
  const subjects = poll<string[]>(() => '/registry/subjects', Infinity);
  const users = poll<{ users: { name: string }[] }>(() => '/api/users', Infinity);

  const listed = (kind: string, page: PageName, names: unknown[] = []): Entry[] =>
    names.map((name) => ({ kind, name: String(name), path: path_of(page, String(name)) }));
  const object_entry = (kind: string, name: string): Entry => {
    const path =
      kind === 'alert'
        ? `/alerts?alert=${encodeURIComponent(name)}`
        : path_of(kind === 'dashboard' ? 'dashboards' : 'pipelines', name);
    return { kind: kind[0]!.toUpperCase() + kind.slice(1), name, path };
  };
  const entries = $derived<Entry[]>([
    ...pages.map(({ name, title }) => ({ kind: 'Page', name: title, path: path_of(name) })),
    ...(live.rows(kLists.objects) ?? []).map(({ kind, name }) => object_entry(String(kind), String(name))),
    ...listed(
      'Topic',
      'topics',
      live.rows(kLists.topics)?.map(({ name }) => name),
    ),
    ...listed(
      'Group',
      'groups',
      // The group of a view, sink or alert would only repeat that object.
      live
        .rows(kLists.groups)
        ?.map(({ name }) => name)
        .filter((name) => !String(name).startsWith('weir-sql.')),
    ),
    ...(nodes.value?.nodes ?? []).map(({ id, host }) => ({
      kind: 'Node',
      name: `${id} ${host ?? ''}`.trim(),
      path: path_of('nodes', id),
    })),
    ...listed('Subject', 'schemas', subjects.value ?? []),
    ...(users.value?.users ?? []).map(({ name }) => ({ kind: 'User', name, path: path_of('security', 'users') })),
  ]);
  // A list that is forbidden or does not exist has nothing that this user could open.
  const missing = $derived([
    ...Object.entries(kLists)
      .filter(([, list]) => (live.rows(list)?.length ?? kListMax) >= kListMax)
      .map(([name]) => name),
    ...Object.entries({ nodes, subjects, users })
      .filter(([, { value, error, status }]) => value == null && (error == null || status === 0 || status > 501))
      .map(([name]) => name),
  ]);

  let dialog: HTMLDialogElement;
  let text = $state('');
  let selected = $state(0);
  const found = $derived(matches(entries, text));
  const shown = $derived(found.slice(0, kShown));

  $effect(() => dialog.showModal());
  $effect(() => document.getElementById(`search-result-${selected}`)?.scrollIntoView({ block: 'nearest' }));

  const open = (entry: Entry | undefined) => {
    if (!entry) return;
    dialog.close();
    route.go(entry.path);
  };
  const press = (event: KeyboardEvent) => {
    const step = { ArrowDown: 1, ArrowUp: -1, Enter: 0 }[event.key];
    if (step == null || event.isComposing) return;
    event.preventDefault();
    if (step) selected = Math.max(0, Math.min(shown.length - 1, selected + step));
    else open(shown[selected]);
  };
</script>

<dialog
  bind:this={dialog}
  class="search"
  aria-label="Search"
  {@attach on_close(() => close())}
  onclick={({ target }) => target === dialog && dialog.close()}>
  <input
    type="text"
    role="combobox"
    aria-label="Search by name"
    aria-expanded={shown.length > 0}
    aria-controls="search-results"
    aria-activedescendant={shown[selected] ? `search-result-${selected}` : undefined}
    placeholder="Topic, group, view, dashboard, alert, subject or user"
    autocomplete="off"
    spellcheck="false"
    bind:value={text}
    oninput={() => (selected = 0)}
    onkeydown={press} />
  <ul id="search-results" role="listbox" aria-label="Results" hidden={!shown.length}>
    {#each shown as entry, i (entry.kind + ' ' + entry.name)}
      <!-- svelte-ignore a11y_click_events_have_key_events -->
      <li id="search-result-{i}" role="option" aria-selected={i === selected} onclick={() => open(entry)}>
        <span class="name">{entry.name}</span> <span class="kind">{entry.kind}</span>
      </li>
    {/each}
  </ul>
  <p class="note" role="status">
    {#if !found.length}No matches.{:else if found.length > kShown}The first {kShown} of {count(found.length)} matches.{/if}
    {#if missing.length}Not fully searched: {missing.join(', ')}.{/if}
  </p>
</dialog>

<!-- prettier-ignore -->
<style>
  .search { padding: 0; }
  input { width: calc(100% - 2 * var(--s3)); margin: var(--s3); }
  ul { max-height: 50vh; overflow-y: auto; font-size: var(--t2); }
  li { display: flex; align-items: center; gap: var(--s3); min-height: max(28px, var(--tap)); padding: 0 var(--s3);
    cursor: pointer; }
  li:hover { background: var(--hover); }
  li[aria-selected='true'] { background: var(--water-2); }
  .name { overflow: hidden; text-overflow: ellipsis; white-space: nowrap; }
  .kind { margin-left: auto; white-space: nowrap; font-size: var(--t1); }
  p { padding: var(--s2) var(--s3); }
</style>
