<script lang="ts">
  import Sql from '../../parts/Sql.svelte';
  import { count, number_of } from '../../lib/format.js';
  import { fires_when } from './rule.js';
  import type { Row } from '../../live/panels.js';
  import { object } from '../../live/objects.svelte.js';
  import type { ActiveFirings } from './active_firings.svelte.js';

  interface Props {
    rules: Row[];
    active: ActiveFirings;
    selected: string | null;
    choose: (name: string) => void;
  }
  let { rules, active, selected, choose }: Props = $props();

  const state = (rule: Row): { text: string; tone: string } => {
    const about = object(String(rule.name));
    if (rule.paused) return { text: 'paused', tone: 'warn' };
    if (about && about.state !== 'up to date') return { text: String(about.state), tone: about.state === 'stopped' ? 'bad' : '' };
    if (number_of(rule.failed)) return { text: `${count(rule.failed)} could not be sent`, tone: 'bad' };
    if (rule.silenced_until) return { text: 'silenced', tone: 'warn' };
    return { text: number_of(rule.pending) ? `on, ${count(rule.pending)} pending` : 'on', tone: '' };
  };
</script>

<section class="s rules" aria-labelledby="a1">
  <header>
    <h2 id="a1">Rules</h2>{#if selected}<Sql of={selected} />{/if}
  </header>
  <table class="t">
    <thead>
      <tr>
        <th class="pad">Name</th><th class="opt">Kind</th><th class="opt">Fires when</th><th class="opt">Action</th><th class="n"
          >Today</th
        ><th>State</th>
      </tr>
    </thead>
    <tbody>
      {#each rules as rule (rule.name)}
        {const name = $derived(String(rule.name))}
        <tr class={['pick', { on: name === selected }]} onclick={() => choose(name)}>
          <td class="pad"><button class="l m" aria-current={name === selected || undefined}>{name}</button></td>
          <td class="opt">{active.kind_of(name)}</td>
          <td class="opt w">{fires_when(String(rule.text ?? ''))}</td>
          <td class="opt w">{rule.notifications ?? 'no receiver'}</td>
          <td class="n">{count(rule.sent_today)}</td>
          <td class={state(rule).tone}>{state(rule).text}</td>
        </tr>
      {/each}
    </tbody>
  </table>
</section>
