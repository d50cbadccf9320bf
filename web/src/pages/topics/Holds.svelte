<!-- The readers for which the retention of a topic waits, summed over its partitions. -->
<script lang="ts" module>
  export interface Hold {
    reader: string;
    is_unknown: boolean;
    held_bytes: number;
    remaining_ms: number | null;
    remaining_bytes: number | null;
    lost_records: number;
  }
</script>

<script lang="ts">
  import { bytes, count, duration } from '../../lib/format.js';

  let { holds }: { holds: Hold[] } = $props();

  const least = (values: (number | null)[], format: (value: number) => string): string[] => {
    const known = values.filter((value) => value != null);
    return known.length ? [format(Math.min(...known))] : [];
  };
  const summary = (reader: string) => {
    const own = holds.filter((one) => one.reader === reader);
    const times = own.map((one) => one.remaining_ms);
    const sizes = own.map((one) => one.remaining_bytes);
    return {
      reader,
      is_unknown: own.some((one) => one.is_unknown),
      held: own.reduce((sum, one) => sum + one.held_bytes, 0),
      remaining: [...least(times, duration), ...least(sizes, bytes)].join(' or ') || '-',
      lost: own.reduce((sum, one) => sum + one.lost_records, 0),
    };
  };
  const readers = $derived([...new Set(holds.map((one) => one.reader))].map(summary).sort((a, b) => b.held - a.held));
</script>

{#if readers.length}
  <table class="t" aria-label="Retention holds">
    <thead>
      <tr><th>Retention waits for</th><th class="n">Held</th><th class="n">Remaining</th><th class="n">Lost records</th></tr>
    </thead>
    <tbody>
      {#each readers as one (one.reader)}
        <tr>
          <td>
            {one.reader}
            {#if one.is_unknown}<span class="warn">position unknown</span>{/if}
          </td>
          <td class="n">{bytes(one.held)}</td><td class="n">{one.remaining}</td>
          <td class={['n', { bad: one.lost > 0 }]}>{count(one.lost)}</td>
        </tr>
      {/each}
    </tbody>
  </table>
{/if}

<!-- prettier-ignore -->
<style>
  table { margin-bottom: var(--s3); }
</style>
