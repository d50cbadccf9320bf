<!-- The option `time_zone` of an alert. Without it, messages show UTC. -->
<script lang="ts">
  import Field from '../../parts/Field.svelte';

  let { options = $bindable() }: { options: Record<string, string> } = $props();

  const id = $props.id();
  const set = (zone: string) => {
    if (zone.trim()) options.time_zone = zone.trim();
    else delete options.time_zone;
  };
</script>

<Field label="Time zone" hint="For the times in messages, such as Europe/Berlin.">
  <input type="text" list={id} placeholder="UTC" spellcheck="false" bind:value={() => options.time_zone ?? '', set} />
</Field>
<datalist {id}>
  {#each Intl.supportedValuesOf('timeZone') as zone (zone)}<option value={zone}></option>{/each}
</datalist>
