<!-- SQL jobs with their owners, standbys and lag, each with a button that moves it. -->
<script lang="ts">
  import FilteredTable from '../../parts/FilteredTable.svelte';
  import { count } from '../../lib/format.js';
  import { job_title, job_tone, member_title, type Job, type Jobs } from '../../lib/jobs.js';
  import type { Resource } from '../../lib/resource.svelte.js';
  import { href_of } from '../../lib/route.svelte.js';
  import MoveJob from './MoveJob.svelte';

  interface Props {
    resource: Resource<Jobs>;
    title: string;
    is_shown?: (job: Job) => boolean;
  }
  let { resource, title, is_shown = () => true }: Props = $props();

  const kObjectsShown = 4;
  const all = $derived(resource.value?.shared ? resource.value.jobs : []);
  const jobs = $derived(all.filter(is_shown));
  const text_of = (job: Job) => `${job_title(job)} ${job.objects.join(' ')} ${job.state} ${member_title(job.owner ?? '')}`;
  let moved = $state.raw<Job | null>(null);
</script>

{#if jobs.length || resource.value?.warning}
  <section class="s jobs" aria-labelledby="jobs">
    <header><h2 id="jobs">{title}</h2></header>
    {#if resource.error}<p class="warn">The jobs may have moved since. {resource.error}</p>
    {:else if resource.value?.warning}<p class="warn">{resource.value.warning}</p>{/if}
    <FilteredTable label="jobs" items={jobs} {text_of} empty="">
      {#snippet head()}
        <th>Job</th><th>State</th><th>Owner</th><th class="opt">Standby</th>
        <th class="n opt">Lag (records)</th><th class="n opt">Standby lag</th><th>Action</th>
      {/snippet}
      {#snippet row(job)}
        <td class="w">
          <span class="name">{job_title(job)}</span>
          {#each job.objects.slice(0, kObjectsShown) as name, i (i)}<a class="m name" href={href_of('pipelines', name)}>{name}</a
            >{/each}
          {#if job.objects.length > kObjectsShown}<span class="note">and {count(job.objects.length - kObjectsShown)} more</span
            >{/if}
          {#if job.reason}<div class="note">{job.reason}</div>{/if}
        </td>
        <td class="figure {job_tone(job)}">{job.state}</td>
        <td class="figure">{job.owner == null ? '-' : member_title(job.owner)}</td>
        <td class={['figure opt', { warn: job.wants_standby && !job.standbys.length }]}>
          {job.standbys.map(member_title).join(', ') || 'none'}
        </td>
        <td class="n figure opt">{count(job.lag_records)}</td>
        <td class="n figure opt">{count(job.standby_lag_records)}</td>
        <td class="figure">
          {#if job.objects.length}<button class="b" aria-label="Move {job_title(job)}" onclick={() => (moved = job)}>Move</button
            >{/if}
        </td>
      {/snippet}
    </FilteredTable>
  </section>
{/if}

{#if moved}<MoveJob job={moved} jobs={all} refresh={() => resource.refresh()} close={() => (moved = null)} />{/if}

<!-- prettier-ignore -->
<style>
  .jobs { margin-bottom: var(--s5); min-width: 0; }
  :global(.cols) > .jobs { margin-bottom: 0; }
  .name { display: inline-block; min-width: 24px; line-height: 24px; margin-right: var(--s2); }
  .jobs :global(table td.figure) { white-space: nowrap; }
</style>
