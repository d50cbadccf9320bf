<!-- The dialog that creates a topic. -->
<script lang="ts">
  import ActionDialog from '../../parts/ActionDialog.svelte';
  import Field from '../../parts/Field.svelte';
  import { error_of, send_json } from '../../lib/api.js';
  import { named_command } from '../../lib/command.js';
  import { path_of, route } from '../../lib/route.svelte.js';
  import { kTopicHint, kTopicPattern, parse_pairs } from './topic_input.js';

  let { close }: { close: () => void } = $props();

  let name = $state('');
  let partitions = $state<number | null>(null);
  let replicas = $state<number | null>(null);
  let options = $state('');
  const config = $derived(parse_pairs(options));
  const flags = $derived([
    ...(partitions == null ? [] : ['--partitions', partitions]),
    ...(replicas == null ? [] : ['--replicas', replicas]),
    ...(config ?? []).flatMap((pair) => ['--config', pair.join('=')]),
  ]);

  const run = async () => {
    if (!config) return 'Each line of the configuration must have the form NAME=VALUE.';
    const topic = { name, partitions, replication_factor: replicas, config: Object.fromEntries(config) };
    const error = error_of(await send_json('POST', '/api/topics', topic));
    if (error != null) return error;
    route.go(path_of('topics', topic.name));
    close();
    return null;
  };
</script>

<ActionDialog
  title="Create topic"
  verb="Create"
  command={named_command(['topic', 'create'], name || 'NAME', ...flags)}
  {run}
  {close}>
  <Field label="Name" hint={kTopicHint}>
    <input type="text" required pattern={kTopicPattern} spellcheck="false" bind:value={name} />
  </Field>
  <Field label="Partitions"><input type="number" min="1" placeholder="The broker's default" bind:value={partitions} /></Field>
  <Field label="Replication factor">
    <input type="number" min="1" placeholder="The broker's default" bind:value={replicas} />
  </Field>
  <Field label="Configuration" hint="One NAME=VALUE per line.">
    <textarea rows="2" placeholder="retention.ms=86400000" spellcheck="false" bind:value={options}></textarea>
  </Field>
</ActionDialog>
