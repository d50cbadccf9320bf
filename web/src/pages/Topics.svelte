<!-- The Topics page. /topics/NAME shows the records of one topic. -->
<script lang="ts">
  import Command from '../parts/Command.svelte';
  import { base_path } from '../lib/base_path.js';
  import { curl } from '../lib/curl.js';
  import { bytes, count, duration, number_of, plural } from '../lib/format.js';
  import { login } from '../lib/login.svelte.js';
  import { route } from '../lib/route.svelte.js';
  import { live } from '../live/live.svelte.js';
  import type { Row } from '../live/panels.js';
  import { kTopicNames } from './sql/relations.js';
  import Topic from './topics/Topic.svelte';
  import { kDefaultSearch, url_of } from './topics/search_params.js';

  $effect(() => live.subscribe([kTopicNames]));
  const topics = $derived(live.rows(kTopicNames));
  const rate = $derived((topics ?? []).reduce((sum, topic) => sum + (number_of(topic.rate) ?? 0), 0));
  const retention = ({ retention_ms }: Row) => {
    const ms = number_of(retention_ms);
    return ms == null ? '-' : ms < 0 ? 'unlimited' : duration(ms);
  };
</script>

{#if route.id}
  {#key route.id}<Topic name={route.id} now={topics?.find(({ name }) => name === route.id)} />{/key}
{:else}
  <div class="head">
    <h1>Topics</h1>
    {#if topics?.length}<p class="say"><b>{count(Math.round(rate))}</b> records per second across {plural(topics.length, 'topic')}.</p>
    {:else if topics}<p class="say">{login.creates ? 'No topics yet.' : 'You do not have access to any topics.'}</p>{/if}
  </div>
  {#if topics?.length}
    <div class="scroll">
      <table class="t">
        <thead>
          <tr>
            <th>Name</th><th class="n opt">Partitions</th><th class="n">Records</th><th class="n">Records/s</th><th class="n opt">Size</th>
            <th class="opt">Retention</th>
          </tr>
        </thead>
        <tbody>
          {#each topics as topic (topic.name)}
            <tr>
              <td class="m"><a href={base_path + url_of(String(topic.name), kDefaultSearch)}>{topic.name}</a></td>
              <td class="n opt">{count(topic.partitions)}</td>
              <td class="n">{count(topic.records)}</td><td class="n">{count(topic.rate)}</td><td class="n opt">{bytes(topic.bytes)}</td>
              <td class="opt muted">{retention(topic)}</td>
            </tr>
          {/each}
        </tbody>
      </table>
    </div>
  {:else if topics && login.creates}
    <div class="blank">
      <p>Sending a record creates its topic:</p>
      <Command text={`${curl('/topics/clicks')} -d '{"user_id":412,"page":"/"}'`} />
      <p class="muted">Or run the demo:</p>
      <Command text="weir demo run" />
    </div>
  {/if}
{/if}
