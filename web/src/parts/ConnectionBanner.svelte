<!-- The banner that every page shows when the browser cannot reach Weir. -->
<script lang="ts">
  import { time } from '../lib/format.js';
  import { live } from '../live/live.svelte.js';
</script>

{#if live.lost != null && live.is_unreachable}
  <div class="stop" role="alert">
    <p>
      <strong class="bad">No connection to Weir since <time>{time(live.lost)}</time>.</strong> The data shown is from that time.
    </p>
    <p>
      The node at {location.host}
      has stopped or is unreachable. This page retries every few seconds, and then resumes without a gap.
      <button class="l" onclick={() => live.reconnect()}>Retry now</button>
    </p>
  </div>
{/if}
