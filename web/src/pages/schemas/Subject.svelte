<!-- One subject: a version, its references and its differences from another version. Both versions are stored in the URL. -->
<script lang="ts">
  import ActionDialog from '../../parts/ActionDialog.svelte';
  import Field from '../../parts/Field.svelte';
  import ResourceError from '../../parts/ResourceError.svelte';
  import { error_of, send_json } from '../../lib/api.js';
  import { plural } from '../../lib/format.js';
  import { poll } from '../../lib/resource.svelte.js';
  import { href_of, path_of, route } from '../../lib/route.svelte.js';
  import Compatibility from './Compatibility.svelte';
  import { diff_lines } from './diff.js';
  import Register from './Register.svelte';
  import { formatted, kSchemaTypes, registry_command, subject_path, type Version } from './registry.js';

  let { subject }: { subject: string } = $props();

  const path = $derived(subject_path(subject));
  const list = poll<number[]>(() => path + '/versions');
  const versions = $derived(list.value ?? []);
  const number = $derived(Number(route.query.get('version')) || versions.at(-1));
  const compared = $derived(Number(route.query.get('compare')) || null);
  const shown = poll<Version>(() => (number ? `${path}/versions/${number}` : null), Infinity);
  const other = poll<Version>(() => (compared ? `${path}/versions/${compared}` : null), Infinity);
  const referrers = poll<number[]>(() => (number ? `${path}/versions/${number}/referencedby` : null), Infinity);

  // The references are part of the comparison, because two versions can differ in nothing else.
  const compared_text = (version: Version) =>
    [
      formatted(version),
      ...(version.references ?? []).map((to) => `reference ${to.name}: ${to.subject}, version ${to.version}`),
    ].join('\n');
  const lines = $derived(shown.value && other.value ? diff_lines(compared_text(other.value), compared_text(shown.value)) : null);
  const marked = (mark: string) => lines?.filter((line) => line.mark === mark).length ?? 0;

  let is_registering = $state(false);
  let deleted = $state<{ what: string; path: string } | null>(null);
  const remove = async (target: string) => {
    const is_last = target === path || versions.length === 1;
    const error = error_of(await send_json('DELETE', target));
    if (error != null) return error;
    if (!is_last) await list.refresh();
    route.go(path_of('schemas', is_last ? null : subject));
    return null;
  };
</script>

<div class="head">
  <h1><a href={href_of('schemas')}>Schemas</a> / <code>{subject}</code></h1>
  {#if list.value}<p class="say">{plural(versions.length, 'version')}; the latest is version {versions.at(-1)}.</p>
  {:else if list.error}<p class="say">This subject is not available.</p>{/if}
</div>
<ResourceError resource={list} what="The subject" />
{#if list.value}
  <Compatibility {subject} />
  <div class="row controls">
    <Field label="Version">
      <select value={number} onchange={(event) => route.set_query({ version: event.currentTarget.value })}>
        {#each versions as version (version)}<option value={version}>Version {version}</option>{/each}
      </select>
    </Field>
    <Field label="Compare with">
      <select value={compared ?? ''} onchange={(event) => route.set_query({ compare: event.currentTarget.value || null })}>
        <option value="">Nothing</option>
        {#each versions as version (version)}<option value={version}>Version {version}</option>{/each}
      </select>
    </Field>
    <button class="b push" disabled={!shown.value} onclick={() => (is_registering = true)}>New version</button>
    <button class="b" onclick={() => (deleted = { what: `version ${number}`, path: `${path}/versions/${number}` })}>
      Delete version
    </button>
    <button class="b" onclick={() => (deleted = { what: 'subject', path })}>Delete subject</button>
  </div>
  <ResourceError resource={shown} what="The version" />
  <ResourceError resource={other} what="The compared version" />
{/if}
{#if list.value && shown.value}
  {const version = $derived(shown.value)}
  <p class="about">
    {kSchemaTypes[version.schemaType ?? 'AVRO']}, schema ID {version.id}.
    {#if lines}From version {compared} to version {number}: {plural(marked('+'), 'line')} added, {marked('-')} removed.{/if}
    {#if referrers.value?.length}Referenced by schema ID {referrers.value.join(', ')}.{/if}
  </p>
  {#each version.references ?? [] as to, i (i)}
    <p class="about">
      Reference <code>{to.name}</code>:
      <a href="{href_of('schemas', to.subject)}?version={to.version}">{to.subject}, version {to.version}</a>
    </p>
  {/each}
  <!-- svelte-ignore a11y_no_noninteractive_tabindex -->
  <pre class="code" tabindex="0" role="region" aria-label="Schema"
    >{#if lines}{@render differences(lines)}{:else}{formatted(version)}{/if}</pre>
{/if}

{#snippet differences(all: NonNullable<typeof lines>)}
  {#each all as { mark, text }, i (i)}<span class={{ added: mark === '+', bad: mark === '-' }}>{mark} {text + '\n'}</span>{/each}
{/snippet}

{#if is_registering}<Register
    base={shown.value ?? undefined}
    done={() => list.refresh()}
    close={() => (is_registering = false)} />{/if}
{#if deleted}
  {const target = $derived(deleted.path)}
  <ActionDialog
    title="Delete {deleted.what}"
    verb="Delete"
    confirm={subject}
    command={registry_command('DELETE', target)}
    run={() => remove(target)}
    close={() => (deleted = null)}>
    <p>
      Deleted versions are no longer listed or used in compatibility checks. Their schema IDs remain valid, so existing records
      can still be decoded.
    </p>
  </ActionDialog>
{/if}

<!-- prettier-ignore -->
<style>
  .head, .about { overflow-wrap: anywhere; }
  .controls { align-items: end; margin-bottom: var(--s4); }
  .about { margin-bottom: var(--s2); font-size: var(--t2); }
  .added { color: var(--water); background: var(--water-3); font-weight: 600; }
</style>
