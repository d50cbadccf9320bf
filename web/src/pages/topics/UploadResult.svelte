<!-- What an upload stored, its warnings and errors, and the link that charts the topic. -->
<script lang="ts">
  import Warning from '../../parts/Warning.svelte';
  import { plural } from '../../lib/format.js';
  import { href_of } from '../../lib/route.svelte.js';
  import type { Uploaded } from './upload.js';

  let { uploaded }: { uploaded: Uploaded } = $props();

  const href = $derived(href_of('topics', uploaded.topic));
</script>

<section class={['uploaded', { failed: uploaded.error }]} aria-label="Result of the upload">
  {#if uploaded.error}<p role="alert"><strong class="bad">The upload is incomplete.</strong> {uploaded.error}</p>{/if}
  {#if uploaded.stored != null}<p role="status" class="fig">
      Stored {plural(uploaded.stored, 'record')} in <code>{uploaded.topic}</code>.
    </p>{/if}
  <Warning text={uploaded.warnings?.join('\n')} />
  <div class="row"><a class="b main" href="{href}?chart">Chart this</a><a class="b" {href}>Show the records</a></div>
</section>

<!-- prettier-ignore -->
<style>
  .uploaded { display: grid; gap: var(--s2); margin-bottom: var(--s5); padding-left: var(--s3);
    border-left: 3px solid var(--water); overflow-wrap: anywhere; }
  .failed { border-color: var(--bad); }
</style>
