<!-- The freshness of the data: the age of the views' latest published state, not of the last message. -->
<script lang="ts">
  import { duration, moment, time, utc } from '../lib/format.js';
  import { live } from '../live/live.svelte.js';

  // `label` formats a time, for a page that is not in the browser's time zone.
  let { label }: { label?: (at: number) => string } = $props();

  const kIdleAfter = 5000; // ms without updates after which the views count as idle and up to date

  const kDay = 86_400_000; // ms

  const epoch = $derived(live.epoch);
  const age = $derived(epoch?.published ? Math.max(0, live.now - epoch.published) : null);
  const until = $derived(epoch?.watermark || null);
</script>

{#if live.lost != null}
  <p class="fresh dead"><b>{duration(live.now - live.lost)}</b> old · reconnecting</p>
{:else if epoch?.stopped}
  <p class="fresh dead"><b>{duration(age)}</b> old</p>
{:else if age != null}
  <p class="fresh">
    {#if epoch?.lag}<b>Catching up</b>{:else if age > kIdleAfter}<b>Up to date</b>{:else}<b>{duration(age)}</b> old{/if}
    {#if until}· complete up to <time title={utc(until)}>
        {label?.(until) ?? (live.now - until < kDay ? time(until, 1) : moment(until, live.now))}
      </time>{/if}
  </p>
{/if}
