<!-- Explains a firing with a summary, a timeline, the records that caused it, and the delivery status. -->
<script lang="ts">
  import Delivery from './Delivery.svelte';
  import Records from './Records.svelte';
  import Timeline from './Timeline.svelte';
  import Withdraw from './Withdraw.svelte';
  import { get_json, type ApiError, type ApiResult } from '../../lib/api.js';
  import { firing_of, details_of, title_of, type Evidence, type Firing } from '../../lib/firing.js';
  import { duration, plural } from '../../lib/format.js';
  import type { Row } from '../../live/panels.js';
  import { with_zone, zone_of } from './alert_times.js';
  import type { Definition } from './definition.js';

  let { id, definition, now }: { id: string; definition: Definition | null | undefined; now: Firing | undefined } = $props();

  const kExplanations: Record<string, string> = {
    reminder: 'The condition still held, so the alert repeated its message.',
    resolution: 'The condition no longer holds.',
    summary: 'These firings exceeded the hourly limit, and were not sent one by one.',
    test: 'This is a test message.',
  };

  let result = $state.raw<{ id: string; result: ApiResult<Evidence> }>();
  let changes = $state(0); // made here, to a firing that the list may not show
  // The details are fetched again when the status changes.
  const moved = $derived(`${now?.state} ${now?.attempts} ${now?.error}`);
  $effect(() => {
    void [moved, changes];
    const requested = id;
    void get_json<Row & { records: Evidence['records']; messages: Evidence['messages'] }>(
      '/api/firings/' + encodeURIComponent(requested),
    ).then((got) => {
      if (requested !== id) return;
      const value =
        'value' in got ? { ...firing_of(got.value), records: got.value.records ?? [], messages: got.value.messages ?? [] } : null;
      result = { id: requested, result: value ? { value } : (got as ApiError) };
    });
  });
  const shown = $derived(result && 'value' in result.result ? with_zone(result.result.value, zone_of(definition)) : null);

  const times = $derived((shown?.records ?? []).map(({ time }) => time).filter((time) => time != null));
  const span = $derived(times.length ? Math.max(...times) - Math.min(...times) : 0);
  const delay = $derived(shown ? shown.due - shown.triggered_at : 0);
  // An alert over an existing view has no records: its evidence is the row.
  const cause = $derived(shown?.records.length ? plural(shown.records.length, 'record') : 'This row');
  const within = $derived(span >= 1000 ? ` in ${duration(span)}` : '');
  // The rest of the sentence after the count.
  const then = $derived.by(() => {
    if (!shown) return '';
    const waits = duration(delay);
    if (shown.state === 'waiting') return ` met the condition, which must hold for ${waits}.`;
    if (shown.state === 'cancelled') return ` met the condition, which resolved within ${waits}.`;
    return delay >= 1000 ? ` met the condition, which held for ${waits}.` : ' met the condition.';
  });
</script>

<section class="s why" aria-labelledby="a3">
  {#if shown}
    {const title = $derived(title_of(shown, definition?.key))}
    <header>
      <h2 id="a3">{shown.kind === 'firing' ? `Why ${title}?` : title}</h2><span class="muted">
        {details_of(shown, definition?.key)}
      </span>
    </header>
    {#if shown.kind === 'firing'}
      <p class="because"><b>{cause}{within}</b>{shown.records.length ? ` led to a row that${then}` : then}</p>
      {const reason = $derived((now ?? shown).waiting_reason)}
      {#if reason}<p class="muted">{reason}.</p>{/if}
      <Timeline firing={shown} />
    {:else}
      <p class="because">{kExplanations[shown.kind]}</p>
    {/if}
    {#if shown.records.length}<Records records={shown.records} />{/if}
    <Delivery firing={shown} />
    {#key shown.id}<Withdraw firing={shown} done={() => ++changes} />{/key}
  {:else if result && 'error' in result.result}
    <header><h2 id="a3">Firing {id}</h2></header>
    <p class="muted">{result.result.error}</p>
  {:else}
    <header><h2 id="a3">Firing {id}</h2></header>
  {/if}
</section>
