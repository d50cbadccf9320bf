<!-- The banner for stopped views: when they stopped, why, and the consequences. -->
<script lang="ts">
  import { base_path } from '../lib/base_path.js';
  import { time } from '../lib/format.js';
  import { live } from '../live/live.svelte.js';

  const epoch = $derived(live.epoch);
</script>

{#if epoch?.stopped}
  <div class="stop" role="alert">
    <p>
      <strong class="bad">
        Updates stopped{#if epoch.published}&nbsp;at <time>{time(epoch.published)}</time>{/if}.
      </strong>
      {epoch.stopped}
    </p>
    <p>
      Stored events are safe. The page catches up automatically once the cause is fixed. <a href="{base_path}/overview">
        See what else is affected
      </a>
    </p>
  </div>
{/if}
