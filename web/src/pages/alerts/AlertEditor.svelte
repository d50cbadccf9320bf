<!-- The pages /alerts/new#QUERY, /alerts/new?dashboard=NAME&panel=INDEX and /alerts/edit?alert=NAME. -->
<script lang="ts">
  import ResourceError from '../../parts/ResourceError.svelte';
  import { poll } from '../../lib/resource.svelte.js';
  import { href_of, route } from '../../lib/route.svelte.js';
  import AlertForm from './AlertForm.svelte';
  import PanelAlert from './PanelAlert.svelte';
  import { new_definition, type Alert } from './definition.js';
  import { stored_condition } from './panel_choice.js';

  const name = $derived(route.id === 'edit' ? route.query.get('alert') : null);
  const alerts = poll<{ alerts: Alert[] }>(() => (name == null ? null : '/api/alerts'), Infinity);
  const stored = $derived(alerts.value?.alerts.find((alert) => alert.name === name));
  const query = $derived.by(() => {
    try {
      return decodeURIComponent(route.rest);
    } catch {
      return route.rest;
    }
  });
</script>

<div class="head">
  <h1><a href={href_of('alerts')}>Alerts</a></h1>
  <p class="say">
    {#if name == null}New alert{:else}Edit <code>{name}</code>{/if}
  </p>
</div>

<ResourceError resource={alerts} what="The alert" />
{#if name == null && route.query.has('dashboard')}
  {#key route.query}<PanelAlert query={route.query} />{/key}
{:else if name == null}
  {#key query}<AlertForm initial={new_definition(query)} />{/key}
{:else if stored?.definition}
  {#if stored.unit}
    <p class="hint">
      This alert was loaded from the file <code>{stored.unit}</code>. Copy the statement into that file to keep the change there.
    </p>
  {/if}
  {#key stored}
    {#await stored_condition(stored.definition) then condition}
      <AlertForm initial={stored.definition} stored={name} version={stored.version} {condition} />
    {/await}
  {/key}
{:else if alerts.value}
  <p class="blank">
    {stored ? 'You are not permitted to see or change the definition of this alert.' : 'This alert does not exist.'}
  </p>
{/if}
