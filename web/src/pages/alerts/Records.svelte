<!-- The topic records that caused a firing. A record expands to show its full value. -->
<script lang="ts">
  import { count, time, utc } from '../../lib/format.js';
  import { text_of, type Cause } from '../../lib/firing.js';

  let { records }: { records: Cause[] } = $props();

  let open = $state<number | null>(null);
  const rest_of = ({ value, error }: Cause): string => {
    if (value == null) return error ?? 'deleted by retention';
    if (typeof value !== 'object' || Array.isArray(value)) return text_of(value);
    return Object.entries(value)
      .map(([name, field]) => `${name} ${typeof field === 'object' ? JSON.stringify(field) : String(field)}`)
      .join(', ');
  };
</script>

<table class="t recs">
  <thead>
    <tr>
      <th class="no"><span class="sr">Number</span></th><th class="at">Time</th><th class="position">Record</th>
      <th class="opt">Value</th>
    </tr>
  </thead>
  <tbody>
    {#each records as record, i (`${record.topic} ${record.partition} ${record.offset}`)}
      <tr class="pick" onclick={() => (open = open === i ? null : i)}>
        <td class="muted">{i + 1}</td>
        <td title={record.time == null ? '' : utc(record.time)}>{record.time == null ? '-' : time(record.time, 1)}</td>
        <td>
          <button class="l m" aria-expanded={open === i} title={record.topic}>
            <span class="sr">Partition and offset</span>{record.partition} : {count(record.offset)}
          </button>
        </td>
        <td class="opt muted">{rest_of(record)}</td>
      </tr>
      {#if open === i}
        <tr>
          <td class="w" colspan="4">
            <p class="note">{record.topic}, partition {record.partition}, offset {count(record.offset)}</p>
            <pre class="code"
              >{typeof record.value === 'string' ? record.value : (record.error ?? JSON.stringify(record.value, null, 2))}</pre>
          </td>
        </tr>
      {/if}
    {/each}
  </tbody>
</table>
