<!-- "Chart this": from a topic to a live panel without SQL. It is open while it is mounted. -->
<script lang="ts">
  import { onDestroy, untrack } from 'svelte';
  import { on_close } from '../../lib/dialog.js';
  import SqlError from '../../parts/SqlError.svelte';
  import Added from './Added.svelte';
  import ChartDialog from './ChartDialog.svelte';
  import { Destination, type Outcome } from './destination.svelte.js';
  import { read_topic_input, type TopicInput } from './topic_input.js';

  let { topic, close }: { topic: string; close: () => void } = $props();

  const destination = new Destination(untrack(() => topic));
  const stop = new AbortController();
  onDestroy(() => stop.abort());

  let input = $state.raw<TopicInput | string | null>(null); // a string is an error
  let outcome = $state.raw<Outcome | null>(null);
  let dialog = $state<HTMLDialogElement>();

  const load = async () => {
    input = null;
    await destination.load();
    input = destination.error ?? (await read_topic_input(topic, destination.objects!, stop.signal));
  };
  void load();
  $effect(() => dialog?.showModal());
</script>

{#if outcome}
  <Added {outcome} {close} />
{:else if input && typeof input !== 'string' && !input.is_empty}
  <ChartDialog {input} {destination} added={(added) => (outcome = added)} close={() => outcome || close()} />
{:else}
  <dialog bind:this={dialog} aria-labelledby="chart-title" {@attach on_close(() => close())}>
    <h2 id="chart-title">Chart {topic}</h2>
    {#if typeof input === 'string'}<SqlError error={input} />
    {:else}<p role="status">
        {input ? 'This topic has no records with fields yet. Produce a record or upload a file first.' : 'Reading the fields…'}
      </p>{/if}
    <div class="row">
      <button class="b push" onclick={() => dialog?.close()}>Close</button>
      {#if input}<button class="b main" onclick={load}>Try again</button>{/if}
    </div>
  </dialog>
{/if}

<!-- prettier-ignore -->
<style>
  h2 { font-size: var(--t3); overflow-wrap: anywhere; }
  p, .row { margin-top: var(--s3); }
</style>
