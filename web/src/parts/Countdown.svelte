<!-- A countdown of an alert's delay. It runs in the event time of alerts. -->
<script lang="ts">
  import type { Firing } from '../lib/firing.js';
  import { live } from '../live/live.svelte.js';

  let { firing }: { firing: Firing } = $props();

  const left = $derived.by(() => {
    const epoch = live.epoch;
    const at = epoch?.alert_time
      ? epoch.alert_time + (live.lost == null && epoch.published ? Math.max(0, live.now - epoch.published) : 0)
      : live.now;
    return Math.max(0, firing.due - at);
  });
  const share = $derived(Math.min(1, left / Math.max(1, firing.due - firing.triggered_at)));
</script>

<svg class="drain" width="16" height="14" aria-hidden="true">
  <rect x="1" width="14" y={13 - share * 13} height={share * 13} /><path d="M.7 0V13.3H15.3V0" />
</svg>
{left > 500 ? `Fires in ${Math.ceil(left / 1000)} s` : 'Due now'}
