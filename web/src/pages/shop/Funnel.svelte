<!-- The conversion funnel, drawn to scale as a series of pools. The flow over each wall is the share that reached the next
     step. -->
<script lang="ts">
  import Sql from '../../parts/Sql.svelte';
  import { count, minute, percent, short } from '../../lib/format.js';
  import type { Hour } from './hours.js';

  let { hour }: { hour: Hour } = $props();

  const deep = 76; // px
  const bed = deep + 4; // px: the baseline
  const bend = 14; // px: the maximum width of the curve between two steps

  let width = $state(0);
  const steps = $derived([
    { title: 'Viewed', count: hour.views, of: '' },
    { title: 'Clicked', count: hour.clicks, of: 'views' },
    { title: 'Added to cart', count: hour.carts, of: 'clicks' },
    { title: 'Bought', count: hour.purchases, of: 'carts' },
  ]);

  const description = $derived(
    `Of ${count(hour.views)} views, ${count(hour.clicks)} led to a click, ${count(hour.carts)} to a cart and ${count(hour.purchases)} to a purchase`,
  );

  const drawing = $derived.by(() => {
    const most = Math.max(1, ...steps.map((step) => step.count));
    const pool = width / steps.length;
    const depth = steps.map((step) => (step.count / most) * deep);
    let [water, surface, walls] = ['', '', ''];
    depth.forEach((own, i) => {
      const [left, right] = [i * pool + (i ? 2 : 0), (i + 1) * pool];
      const top = bed - Math.max(own, 1);
      water += `M${left} ${bed}V${top}H${right}V${bed}Z`;
      surface += `M${left} ${top}H${right}`;
      const next = depth[i + 1];
      if (next == null) return;
      const land = bed - Math.max(next, 1);
      walls += `M${right} ${bed}V${Math.min(bed, top + Math.max(next, 1.5))}`;
      if (land <= top) return; // the next step is not smaller, so no curve is drawn
      const out = right + Math.min(bend, (land - top) * 0.6);
      const inner = Math.max(right + 2, out - next);
      surface += `C${out} ${top} ${out} ${land} ${out} ${land}`;
      water += `M${right} ${top}C${out} ${top} ${out} ${land} ${out} ${land}H${inner}C${inner} ${land} ${inner} ${top + next} ${right} ${top + next}Z`;
    });
    return { water, surface, walls };
  });
</script>

<section class="s falls" aria-labelledby="h-fun">
  <header><h2 id="h-fun">Conversion funnel</h2><span class="muted">since {minute(hour.since)}</span><Sql of="conversion" /></header>
  <div id="funnel" bind:clientWidth={width}>
    <svg {width} height={bed + 2} role="img" aria-label={description}>
      <path d={drawing.water} fill="var(--water-2)" />
      <path d={drawing.surface} fill="none" stroke="var(--water)" stroke-width="1.6" />
      <path d={drawing.walls} fill="none" stroke="var(--plate)" stroke-width="2.5" />
      <path d="M0 {bed + 0.75}H{width}" stroke="var(--plate)" stroke-width="1.5" />
    </svg>
    <p class="conv">
      <span class="fig live">{percent(hour.purchases, hour.views)}</span> conversion
      {#if hour.lookers != null && hour.buyers != null}<br /><span class="note">{count(hour.buyers)} of {count(hour.lookers)} shoppers bought</span>{/if}
      {#if hour.before != null}<br /><span class="note">previous hour {percent(hour.before)}</span>{/if}
    </p>
    <ol class="steps">
      {#each steps as step, i (step.title)}
        <li>
          <h3>{step.title}</h3>
          <p class="fig">{short(step.count)}</p>
          <p class="note">{i ? `${percent(step.count, steps[i - 1]!.count)} of ${step.of}` : percent(1)}</p>
        </li>
      {/each}
    </ol>
  </div>
</section>
