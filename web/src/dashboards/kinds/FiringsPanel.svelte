<!-- The most recent firings of one alert or of all, each with its countdown or outcome. It subscribes to them itself. -->
<script lang="ts">
  import { base_path } from '../../lib/base_path.js';
  import { details_of, firing_of, status_of, title_of, type Firing } from '../../lib/firing.js';
  import { seconds } from '../../lib/format.js';
  import { live } from '../../live/live.svelte.js';
  import { has, kObjects } from '../../live/objects.svelte.js';
  import { has_mail_server } from '../../live/mail_server.js';
  import Countdown from '../../parts/Countdown.svelte';
  import Icon from '../../parts/Icon.svelte';
  import { firings_panel } from '../firings.js';
  import type { PanelBodyProps } from '../model.js';
  import { fill } from '../template.js';
  import Scroller from './Scroller.svelte';

  let { title, options }: PanelBodyProps = $props();

  const panel = $derived(firings_panel(options));
  $effect(() => live.subscribe([panel, kObjects]));
  const firings = $derived(live.rows(panel)?.map(firing_of));

  const lines_of = (firing: Firing): string[] => {
    if (!options.template) return [options.alert ? title_of(firing) : `${firing.alert}: ${title_of(firing)}`, details_of(firing)];
    const value_of = (column: string) => {
      const value = firing.row[column] ?? '-';
      return typeof value === 'object' ? JSON.stringify(value) : String(value);
    };
    return fill(options.template, value_of).map((parts) => parts.map(({ text }) => text).join(''));
  };
</script>

<Scroller label={title}>
  {#if firings?.length}
    <ol class="firings">
      {#each firings as firing (firing.id)}
        {const [heading, ...details] = $derived(lines_of(firing))}
        {const { icon, text, tone } = $derived(status_of(firing, has_mail_server()))}
        <li class={{ waits: firing.state === 'waiting' }}>
          <p class="heading" title={heading}>{heading}</p>
          {#each details as line, i (i)}<p title={line}>{line}</p>{/each}
          <p class="out">
            {#if firing.state === 'waiting'}
              <Countdown {firing} />
            {:else}
              <Icon name={icon} {tone} /><span class="status">
                {text}{firing.updated_at ? ` · ${seconds(live.now - firing.updated_at)} ago` : ''}
              </span>
            {/if}
            <a href="{base_path}/alerts/{encodeURIComponent(firing.id)}" aria-label="Show me why: {heading}">Show me why</a>
          </p>
        </li>
      {/each}
    </ol>
  {:else if options.alert && has(options.alert) === false}
    <p class="warn">The alert <code>{options.alert}</code> does not exist, or you do not have permission to see it.</p>
  {:else if firings}
    <p class="muted">No firings yet.</p>
  {/if}
</Scroller>

<!-- prettier-ignore -->
<style>
  li { padding: 7px 0 8px; border-top: 1px solid var(--line); font-size: var(--t2); }
  li:first-child { padding-top: 0; border-top: 0; }
  li:last-child { padding-bottom: 0; }
  li p, .status { overflow: hidden; text-overflow: ellipsis; white-space: nowrap; }
  .heading { font-size: var(--t3); font-weight: 600; }
  .status::first-letter { text-transform: uppercase; }
  a:focus-visible { outline-offset: -2px; }
</style>
