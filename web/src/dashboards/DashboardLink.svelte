<!-- A link to a dashboard that keeps the time range, and sets those of its variables that have a value here. -->
<script lang="ts">
  import { poll } from '../lib/resource.svelte.js';
  import { href_of } from '../lib/route.svelte.js';
  import type { Dashboard } from './model.js';
  import { kVariablePrefix, range_parameters, type Range } from './selection.js';
  import { has_several, selection_text } from './variables.js';

  interface Props {
    name: string;
    range: Range;
    values: (readonly [name: string, values: (string | null)[] | null])[]; // null is All; the first entry of a name counts
    is_button?: boolean;
  }
  let { name, range, values, is_button = false }: Props = $props();

  const kInterval = 30_000; // ms

  const target = poll<Dashboard>(() => '/api/dashboards/' + encodeURIComponent(name), kInterval);
  const carried = $derived(
    (target.value?.variables ?? []).flatMap((variable) => {
      const given = values.find(([other]) => other === variable.name)?.[1];
      if (given === undefined) return [];
      const is_null = !!given?.includes(null);
      const own = is_null ? null : (given as string[] | null);
      const is_lost = !has_several(variable) && (own ? own.length !== 1 : variable.default != null);
      return [{ name: variable.name, text: selection_text(variable, own), is_lost, is_null }];
    }),
  );
  const lost = $derived(carried.filter(({ is_lost }) => is_lost).map((one) => one.name));
  const unset = $derived(carried.filter(({ is_null }) => is_null).map((one) => one.name));
  const href = $derived.by(() => {
    const parameters = [
      ...Object.entries(range_parameters(range)),
      ...carried.map((one) => [kVariablePrefix + one.name, one.text]),
    ];
    const base = href_of('dashboards', name);
    return (
      base +
      (base.includes('?') ? '&' : '?') +
      new URLSearchParams(parameters.filter(([, text]) => text != null) as string[][]).toString()
    );
  });
</script>

<span class="link">
  {#if target.value}
    <a class={{ b: is_button }} {href}>{is_button ? 'Open ' : ''}{target.value.options.title || name}</a>
    {#if unset.length}<span class="note warn">
        The link does not select this row's {unset.join(', ')}: a variable cannot select NULL.
      </span>{/if}
    {#if lost.length}<span class="note">(resets {lost.join(', ')})</span>{/if}
  {:else}
    <span class="muted" title={target.error}>
      {name}{target.error == null ? '' : target.status === 404 ? ' (not found)' : ' (not available)'}
    </span>
  {/if}
</span>

<!-- prettier-ignore -->
<style>
  .link { overflow-wrap: anywhere; }
</style>
