<!-- A funnel, drawn to scale as a row of pools. The flow over each wall is the share that reached the next step. -->
<script lang="ts">
  import { format_number, format_share } from '../figures.js';
  import type { PanelBodyProps } from '../model.js';
  import { selectable } from '../selectable.js';
  import { label_at, point_at, to_series, unpivot, value_at } from '../series.js';
  import { format_of } from '../values.js';
  import Notes from './Notes.svelte';

  let { options, columns, rows, time_zone, select }: PanelBodyProps = $props();

  const kBend = 14; // px: the maximum width of the curve between two steps
  const kMaxSteps = 12;

  let width = $state(0);
  let height = $state(0);

  const data = $derived(to_series(...unpivot(columns, rows), null, true, time_zone));
  const steps = $derived(
    data.x
      .slice(0, kMaxSteps)
      .map((x) => ({ name: label_at(data, x), value: value_at(data.series[0]!, x), point: point_at(data.series[0]!, x) })),
  );
  const format = $derived(format_of(options));
  const bed = $derived(height - 2); // px: the baseline

  const drawing = $derived.by(() => {
    const most = Math.max(...steps.map(({ value }) => value ?? 0));
    const pool = width / steps.length;
    const depth = steps.map(({ value }) => (most > 0 ? Math.max(0, value ?? 0) / most : 0) * (bed - 4));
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
      const out = right + Math.min(kBend, (land - top) * 0.6);
      const inner = Math.max(right + 2, out - next);
      const under = Math.min(land, top + next);
      surface += `C${out} ${top} ${out} ${land} ${out} ${land}`;
      water += `M${right} ${top}C${out} ${top} ${out} ${land} ${out} ${land}H${inner}C${inner} ${land} ${inner} ${under} ${right} ${under}Z`;
    });
    // The conversion rate is written over the right half if that is shallow enough, and above the drawing otherwise.
    const is_shallow = steps.length > 1 && steps.slice(steps.length >> 1).every(({ value }) => (value ?? 0) <= most / 2);
    return { water, surface, walls, is_shallow };
  });
</script>

{#if steps.length}
  <p class={['conversion', { inset: drawing.is_shallow }]}>
    <span class="fig live">{format_share(steps.at(-1)!.value, steps[0]!.value)}</span> conversion
  </p>
  <div class="pools" bind:clientWidth={width} bind:clientHeight={height}>
    <svg {width} {height} aria-hidden="true">
      <path d={drawing.water} fill="var(--water-2)" />
      <path d={drawing.surface} fill="none" stroke="var(--water)" stroke-width="1.6" />
      <path d={drawing.walls} fill="none" stroke="var(--plate)" stroke-width="2.5" />
      <path d="M0 {bed + 0.75}H{width}" stroke="var(--plate)" stroke-width="1.5" />
      {#each steps as { point }, i (i)}
        {const { onclick } = $derived(selectable(select, point?.origin, false))}
        {#if onclick}
          <rect
            x={(i * width) / steps.length}
            width={width / steps.length}
            {height}
            fill="transparent"
            cursor="pointer"
            role="presentation"
            {onclick} />
        {/if}
      {/each}
    </svg>
  </div>
  <ol class="steps">
    {#each steps as { name, value, point }, i (i)}
      <li>
        <h3 title={name}>{name}</h3>
        <p class="fig" title="{name}: {format_number(point?.figure, format)}" {...selectable(select, point?.origin, !i)}>
          {format_number(point?.figure, format, true)}
        </p>
        <p class="note">{i ? `${format_share(value, steps[i - 1]!.value)} of previous` : format_share(value, value)}</p>
      </li>
    {/each}
  </ol>
{/if}
{#if data.x.length > kMaxSteps}<p class="note warn">Only {kMaxSteps} of {data.x.length} steps are drawn.</p>{/if}
{#if data.series.length > 1}<p class="note warn">Only the series {data.series[0]!.name} is drawn.</p>{/if}
<Notes {data} />

<!-- prettier-ignore -->
<style>
  .pools { position: relative; flex: 1; min-height: 24px; }
  svg { position: absolute; }
  .conversion { margin-left: 50%; white-space: nowrap; }
  .inset { position: absolute; z-index: 1; padding-left: var(--s4); }
  .steps { display: grid; grid-auto-columns: minmax(0, 1fr); grid-auto-flow: column; margin-top: var(--s2); }
  li { display: grid; grid-row: span 3; grid-template: subgrid / minmax(0, 1fr); padding-right: var(--s1); }
  .fig { overflow: hidden; text-overflow: ellipsis; white-space: nowrap; }
  h3 { display: -webkit-box; overflow: hidden; -webkit-box-orient: vertical; -webkit-line-clamp: 3; line-clamp: 3; }
  h3 { font-weight: 400; overflow-wrap: anywhere; }
  @container (max-width: 520px) { .steps .fig { font-size: 1rem; } }
</style>
