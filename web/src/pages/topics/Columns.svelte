<!-- Chooses the fields that the record list shows as columns. -->
<script lang="ts">
  import type { Message } from '../../lib/topic.js';
  import { field_paths } from './record_format.js';

  let { columns, records, change }: { columns: string[]; records: Message[]; change: (columns: string[]) => void } = $props();

  const kSample = 200; // records whose fields are suggested
  const kSuggestionsMax = 200;

  const id = $props.id();
  let typed = $state('');
  const paths = $derived([...new Set(records.slice(0, kSample).flatMap(({ value }) => field_paths(value ?? '')))]);
  const suggestions = $derived(paths.filter((path) => !columns.includes(path)).slice(0, kSuggestionsMax));

  const add = (event: SubmitEvent) => {
    event.preventDefault();
    if (typed.trim()) change([...columns, typed.trim()]);
    typed = '';
  };
</script>

<form class="row columns" onsubmit={add}>
  <input
    type="text"
    aria-label="Field for a column"
    placeholder="Field"
    list={id}
    required
    spellcheck="false"
    autocapitalize="off"
    bind:value={typed} />
  <datalist {id}>
    {#each suggestions as path (path)}<option value={path}></option>{/each}
  </datalist>
  <button class="b">Add column</button>
  {#each columns as name (name)}
    <button
      class="b m"
      type="button"
      aria-label="Remove column {name}"
      onclick={() => change(columns.filter((one) => one !== name))}>
      <span class="name">{name}</span><span aria-hidden="true">&times;</span>
    </button>
  {/each}
</form>

<!-- prettier-ignore -->
<style>
  .columns { margin-top: var(--s2); font-size: var(--t2); }
  input { width: 180px; }
  .name { max-width: 200px; overflow: hidden; text-overflow: ellipsis; }
</style>
