<!-- The Schemas page: the subjects of the schema registry. /schemas/SUBJECT shows one subject. -->
<script lang="ts">
  import FilteredTable from '../parts/FilteredTable.svelte';
  import ResourceError from '../parts/ResourceError.svelte';
  import { plural } from '../lib/format.js';
  import { poll } from '../lib/resource.svelte.js';
  import { href_of, route } from '../lib/route.svelte.js';
  import Compatibility from './schemas/Compatibility.svelte';
  import Register from './schemas/Register.svelte';
  import Subject from './schemas/Subject.svelte';

  const resource = poll<string[]>(() => (route.id == null ? '/registry/subjects' : null));
  const subjects = $derived(resource.value);
  const is_missing = $derived(resource.error != null && resource.status === 404);
  let is_registering = $state(false);
</script>

{#if route.id != null}
  {#key route.id}<Subject subject={route.id} />{/key}
{:else}
  <div class="head">
    <h1>Schemas</h1>
    {#if is_missing}<p class="say">This process has no schema registry.</p>
    {:else if subjects}<p class="say">
        {subjects.length ? `The schema registry has ${plural(subjects.length, 'subject')}.` : 'No schemas yet.'}
      </p>
    {:else if resource.error}<p class="say">The schema registry is unavailable.</p>{/if}
  </div>
  {#if is_missing}
    <div class="blank">
      <p>
        Weir's brokers serve the registry, and <code>weir sql run</code>
        does not. Beside Apache Kafka, manage schemas in the registry that you run with it.
      </p>
    </div>
  {:else}<ResourceError {resource} what="The subjects" />{/if}
  {#if subjects}
    <Compatibility subject={null} />
    <FilteredTable
      label="subjects"
      items={subjects}
      text_of={(subject) => subject}
      empty="Serializers register their schemas at /registry on this address.">
      {#snippet actions()}<button class="b" onclick={() => (is_registering = true)}>Register schema</button>{/snippet}
      {#snippet head()}<th>Subject</th>{/snippet}
      {#snippet row(subject)}<td class="m"><a href={href_of('schemas', subject)}>{subject}</a></td>{/snippet}
    </FilteredTable>
  {/if}
  {#if is_registering}<Register close={() => (is_registering = false)} />{/if}
{/if}
