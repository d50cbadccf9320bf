<!-- The event time that an object has reached in each of its sources. -->
<script lang="ts">
  import { duration, moment, utc } from '../../lib/format.js';
  import { live } from '../../live/live.svelte.js';
  import type { SourceWatermark } from './lineage.js';

  let { watermarks }: { watermarks: SourceWatermark[] } = $props();

  const holder = ({ idle, partition, held_back_ms }: SourceWatermark): string => {
    if (idle) return 'All partitions are idle.';
    if (partition == null) return '';
    return held_back_ms < 1000
      ? `Set by partition ${partition}.`
      : `Partition ${partition} holds it back by ${duration(held_back_ms)}.`;
  };
</script>

<section class="s">
  <header><h2>Watermarks</h2></header>
  <dl class="kv">
    {#each watermarks as one (one.source)}
      <dt>{one.source}</dt>
      <dd>
        {#if one.watermark_ms == null}none yet{:else}<span title={utc(one.watermark_ms)}>
            {moment(one.watermark_ms, live.now)}
          </span>{/if}
        <p class="note">{holder(one)}</p>
      </dd>
    {/each}
  </dl>
</section>
