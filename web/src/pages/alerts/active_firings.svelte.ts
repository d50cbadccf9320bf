// What is firing now, for the headline and the first section of the Alerts page.
import type { ActiveAlert } from '../../lib/firing_periods.js';
import { plural } from '../../lib/format.js';
import { poll } from '../../lib/resource.svelte.js';
import { live } from '../../live/live.svelte.js';

const kInterval = 1000; // ms
const kRecent = 3_600_000; // ms for which the latest event of an alert is listed
const kKeysMax = 10_000; // for each alert

// Create it while a component is initialized.
export class ActiveFirings {
  #limit = $state(10);
  readonly resource = poll<{ alerts: ActiveAlert[] }>(() => `/api/active-firings?limit=${this.#limit}`, kInterval);

  readonly #alerts = $derived(this.resource.value?.alerts ?? []);
  readonly #incidents = $derived(this.#alerts.filter(({ kind }) => kind !== 'notification'));
  readonly firing = $derived(this.#incidents.filter(({ count }) => count));
  readonly waiting = $derived(this.#incidents.filter(({ waiting_count }) => waiting_count));
  readonly recent = $derived(this.#incidents.filter(({ last_event }) => (last_event?.since ?? 0) > live.now - kRecent));
  readonly uncertain = $derived(this.#alerts.filter(({ state, warnings }) => state !== 'up to date' || warnings.length));

  // Its sentences, the most urgent first.
  get headline(): string[] {
    if (this.resource.error || live.lost != null) return ['It is not known what is firing now.'];
    if (!this.#alerts.length) return ['Checking what is firing…'];
    const { firing, recent, uncertain } = this;
    const sentences = [
      firing.length && `${plural(firing.length, 'alert is', 'alerts are')} firing.`,
      recent.length && `${plural(recent.length, 'alert')} fired in the last hour.`,
      uncertain.length && `${plural(uncertain.length, 'alert')} may be out of date.`,
    ].filter((sentence) => typeof sentence === 'string');
    const subject = this.#incidents.length < this.#alerts.length ? 'No incident' : 'Nothing';
    return sentences.length ? sentences : [`${subject} is firing${this.waiting.length ? ' yet' : ''}.`];
  }

  kind_of(alert: string): ActiveAlert['kind'] | undefined {
    return this.#alerts.find(({ name }) => name === alert)?.kind;
  }

  get can_show_more(): boolean {
    return this.#limit < kKeysMax;
  }
  show_more(): void {
    this.#limit *= 10;
  }
}
