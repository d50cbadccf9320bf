<!-- The SQL page: editor and results. The URL fragment is loaded into the editor, so a link can carry a query. -->
<script lang="ts">
  import { onMount, untrack } from 'svelte';
  import LoadFailed from '../parts/LoadFailed.svelte';
  import ReviewDialog from '../parts/ReviewDialog.svelte';
  import SqlError from '../parts/SqlError.svelte';
  import { route } from '../lib/route.svelte.js';
  import { live } from '../live/live.svelte.js';
  import { kObjects } from '../live/objects.svelte.js';
  import { session } from './sql/session.svelte.js';
  import type { Editor } from './sql/editor.js';
  import Output from './sql/Output.svelte';
  import { columns_of, kTopicNames, relations, suggested_relations } from './sql/relations.js';

  $effect(() => live.subscribe([kObjects, kTopicNames]));

  let host: HTMLElement;
  let editor = $state.raw<Editor>();
  let has_failed = $state(false);

  const run = () => {
    const { text, from } = editor!.chosen();
    void session.run(text, from, 'user');
  };
  const put = (text: string) => {
    editor!.text = text;
    editor!.focus();
  };

  onMount(() => {
    let gone = false;
    void import('./sql/editor.js')
      .then(({ edit }) => {
        if (gone) return;
        editor = edit(
          host,
          session.text,
          { relations: suggested_relations, columns: columns_of },
          { changed: (text) => session.write(text), run },
        );
      })
      .catch(() => (has_failed = true));
    return () => {
      gone = true;
      editor?.destroy();
    };
  });
  $effect(() => {
    if (!editor || !route.rest) return;
    const sql = decodeURIComponent(route.rest);
    untrack(() => {
      route.go('/sql', true);
      put(sql);
      void session.run(sql, 0, 'link');
    });
  });
  $effect(() => editor?.mark(session.error_range));

  const fix = () => {
    const [from, to] = session.error_range!;
    put(session.text.slice(0, from) + session.nearest! + session.text.slice(to));
    session.error = null;
  };

  const is_query = $derived(/^\s*(--[^\n]*\n\s*)*(select|with)\b/i.test(session.text));
  const whole = () => session.text.replace(/[\s;]+$/, '');
  const starters = $derived.by(() => {
    const first = relations().find(({ kind }) => kind === 'topic') ?? relations()[0];
    if (!first) return [{ title: 'Run a first query', sql: 'SELECT 1 + 1 AS two, version()' }];
    return [
      { title: 'Preview rows', sql: `SELECT * FROM ${first.name} LIMIT 20` },
      { title: 'Count rows', sql: `SELECT count(*) FROM ${first.name}` },
    ];
  });
</script>

<ReviewDialog review={session.review} />

<div class="work">
  <div class="desk">
    <h1 class="sr">SQL</h1>
    <div class="ed" bind:this={host} data-filter></div>
    {#if has_failed}<LoadFailed />{/if}
    <div class="row acts">
      {#if session.running}<button class="b main" onclick={() => session.stop()}>Stop</button>
      {:else}<button class="b main" disabled={!editor} onclick={run}>Run</button>{/if}
      <kbd>Ctrl Enter</kbd>
      <span class="push"></span>
      {#if is_query && editor}
        <button class="b" onclick={() => put(`CREATE MATERIALIZED VIEW my_view AS\n${whole()};`)}>Create view</button>
        <button class="b" onclick={() => put(`CREATE ALERT my_alert AS\n${whole()};`)}>Create alert</button>
      {/if}
    </div>

    {#if session.awaits_run}
      <p class="warn" id="held" role="status">
        The SQL in this link makes changes, so it was not run. Review it, then choose Run.
      </p>
    {/if}
    {#if session.error != null}
      <SqlError error={session.error} />
      <p class="row fix">
        {#if session.error_range && session.nearest}<button class="b" onclick={fix}>Use {session.nearest}</button>{/if}
        <span class="muted">Nothing was changed.</span>
      </p>
    {/if}
    {#if session.took != null || session.running}
      <Output sql={() => editor?.chosen().text ?? session.text} />
    {:else if !session.text.trim() && editor}
      <div class="blank">
        <p>Every topic can be queried as a table. Start with an example:</p>
        <ol>
          {#each starters as { title, sql } (title)}
            <li><div><p><button class="l" onclick={() => put(sql)}>{title}</button></p><code>{sql}</code></div></li>
          {/each}
        </ol>
      </div>
    {/if}
  </div>

  <aside aria-label="Query history, tables and views">
    <section class="s" aria-labelledby="q1">
      <header>
        <h2 id="q1">History</h2>{#if session.history.length}<button class="l note" onclick={() => session.clear_history()}>
            Clear
          </button>{/if}
      </header>
      <ul class="past">
        {#each session.history as text (text)}
          <li><button class="l m" title={text} onclick={() => put(text)}>{text.replace(/\s+/g, ' ').slice(0, 80)}</button></li>
        {:else}<li class="muted">No queries yet.</li>{/each}
      </ul>
    </section>
    <section class="s" aria-labelledby="q2">
      <header><h2 id="q2">Tables and views</h2></header>
      <ul class="names">
        {#each relations() as { name, kind } (name)}
          <li>
            <button class="l m" title="Insert {name}" onclick={() => editor?.insert(name)}>{name}</button><span class="note">
              {kind}
            </span>
          </li>
        {:else}<li class="muted">None yet.</li>{/each}
      </ul>
    </section>
  </aside>
</div>
