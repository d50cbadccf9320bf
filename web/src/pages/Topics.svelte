<!-- The Topics page. /topics/NAME shows one topic, and /topics?upload opens the file upload. -->
<script lang="ts">
  import Command from '../parts/Command.svelte';
  import { curl } from '../lib/curl.js';
  import { count, number_of, plural } from '../lib/format.js';
  import { login } from '../lib/login.svelte.js';
  import { route } from '../lib/route.svelte.js';
  import { live } from '../live/live.svelte.js';
  import { kTopicNames } from './sql/relations.js';
  import CreateTopic from './topics/CreateTopic.svelte';
  import Topic from './topics/Topic.svelte';
  import TopicList from './topics/TopicList.svelte';
  import Upload from './topics/Upload.svelte';
  import type { Uploaded } from './topics/upload.js';
  import UploadResult from './topics/UploadResult.svelte';

  $effect(() => live.subscribe([kTopicNames]));
  const topics = $derived(live.rows(kTopicNames));
  const rate = $derived((topics ?? []).reduce((sum, topic) => sum + (number_of(topic.rate) ?? 0), 0));

  let is_creating = $state(false);
  let file = $state.raw<File | null>(null);
  let uploaded = $state.raw<Uploaded | null>(null);
  const open_upload = () => route.set_query({ upload: '' });
  const close_upload = () => {
    file = null;
    route.set_query({ upload: null });
  };

  const takes = (event: DragEvent) => route.id == null && !!event.dataTransfer?.types.includes('Files');
  const drop = (event: DragEvent) => {
    if (!takes(event)) return;
    event.preventDefault();
    file = event.dataTransfer!.files[0] ?? null;
    open_upload();
  };
</script>

<svelte:window ondragover={(event) => takes(event) && event.preventDefault()} ondrop={drop} />

{#if route.id}
  {#key route.id}<Topic name={route.id} now={topics?.find(({ name }) => name === route.id)} />{/key}
{:else}
  <div class="head">
    <h1>Topics</h1>
    <div class="row">
      <div class="row">
        <button class="b" onclick={open_upload}>Upload a file</button>
        <button class="b" onclick={() => (is_creating = true)}>Create topic</button>
      </div>
    </div>
    {#if topics?.length}<p class="say">
        <b>{count(Math.round(rate))}</b> records per second across {plural(topics.length, 'topic')}.
      </p>
    {:else if topics}<p class="say">{login.creates ? 'No topics yet.' : 'You do not have access to any topics.'}</p>{/if}
  </div>
  {#if uploaded}<UploadResult {uploaded} />{/if}
  {#if topics?.length}
    <TopicList {topics} />
  {:else if topics && login.creates && !uploaded}
    <div class="blank">
      <p>Start with a CSV or JSON file: drop it on this page, or choose it.</p>
      <p><button class="b main" onclick={open_upload}>Choose a file</button></p>
      <p class="muted">Or send a record, which creates its topic:</p>
      <Command text={`${curl('/topics/readings')} -d '{"sensor":"a1","value":21.5}'`} />
      <p class="muted">Or run the demo with <code>weir demo run</code>.</p>
    </div>
  {/if}
  {#if is_creating}<CreateTopic close={() => (is_creating = false)} />{/if}
  {#if route.query.has('upload')}<Upload bind:file {topics} done={(result) => (uploaded = result)} close={close_upload} />{/if}
{/if}
