<!-- The timeline of a firing: its records, the delay, and the outcome. -->
<script lang="ts">
  import { status_of, type Evidence } from '../../lib/firing.js';
  import { duration, time } from '../../lib/format.js';
  import { has_mail_server } from '../../live/mail_server.js';

  let { firing }: { firing: Evidence } = $props();

  const base = 74; // px: the baseline
  const kMarks = 50;
  let width = $state(0);

  const marks = $derived(
    firing.records
      .map(({ time: at }) => at)
      .filter((at) => at != null)
      .slice(-kMarks),
  );
  const first = $derived(Math.min(firing.triggered_at, ...marks));
  const end = $derived(
    Math.max(
      firing.triggered_at,
      firing.state === 'cancelled' && firing.updated_at ? Math.min(firing.updated_at, firing.due) : firing.due,
    ),
  );
  const margin = $derived(Math.max(1, end - first) * 0.04);
  const x = $derived((at: number) => ((at - first + margin) / (end - first + 2 * margin)) * width);
  const crowded = $derived(marks.length > 12);
  const word = $derived(firing.state === 'cancelled' ? 'resolved' : status_of(firing, has_mail_server()).text);
  const description = $derived(
    `${marks.length} records from ${time(first)}, condition met at ${time(firing.triggered_at)}, ` +
      `delay of ${duration(end - firing.triggered_at)}, status: ${word}`,
  );
  const height = (i: number) => 8 + ((i + 1) / marks.length) * 36;
</script>

<div bind:clientWidth={width}>
  {#if width}
    {const [left, right] = $derived([x(firing.triggered_at), x(end)])}
    <svg class="tl" {width} height="104" role="img" aria-label={description}>
      <rect x={x(first)} y="30" width={Math.max(0, left - x(first))} height={base - 30} fill="var(--water-2)" opacity=".5" />
      <path d="M{left} {base}V30H{right}V{base}" fill="none" stroke="var(--water)" stroke-dasharray="2 3" />
      {#each marks as at, i (i)}
        <path d="M{x(at)} {base}V{base - height(i)}" stroke="var(--water)" stroke-width={crowded ? 1.5 : 3} />
        {#if !crowded}<text x={x(at)} y={base - height(i) - 5} text-anchor="middle">{i + 1}</text>{/if}
      {/each}
      <path d="M0 {base + 0.5}H{width}" stroke="var(--plate)" />
      <path d="M{right} {base}V18" stroke="var(--plate)" stroke-width="2" />
      <text x={right} y="12" text-anchor="end" class="b">{word}</text>
      <text x={x(first)} y={base + 18}>{time(first)}</text>
      {#if left - x(first) > 130}<text x={left - 5} y={base + 18} text-anchor="end">{time(firing.triggered_at)}</text>{/if}
      {#if right - left > 36}<text x={right} y={base + 18} text-anchor="end">{duration(end - firing.triggered_at)}</text>{/if}
    </svg>
  {/if}
</div>
