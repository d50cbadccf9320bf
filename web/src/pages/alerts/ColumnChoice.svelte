<!-- A checkbox for each column. A chosen column stays listed if the query no longer has it. -->
<script lang="ts">
  let { label, columns, chosen = $bindable() }: { label: string; columns: string[]; chosen: string[] } = $props();

  const toggle = (name: string) =>
    (chosen = chosen.includes(name) ? chosen.filter((other) => other !== name) : [...chosen, name]);
</script>

<div class="row" role="group" aria-label={label}>
  <span class="note">{label}</span>
  {#each [...columns, ...chosen].filter((name, i, all) => all.indexOf(name) === i) as name (name)}
    <label class="check"><input type="checkbox" checked={chosen.includes(name)} onchange={() => toggle(name)} />{name}</label>
  {/each}
</div>
