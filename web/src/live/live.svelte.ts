// The page's clock and live data. Components read `live`, which changes at most once per second; the first change after an idle
// second is shown immediately. While the page is paused, updates are buffered and shown on resume.
import { login } from '../lib/login.svelte.js';
import { link } from './link.js';
import { apply, is_dashboard, kFlow, sorted, type Epoch, type Row, type Rows } from './panels.js';
import type { Message } from './stream.js';

const kUpdateInterval = 1000; // ms
const kGrace = 2500; // ms before a disconnection is shown, which hides restarts and page changes
const kTimeout = 12_000; // ms before the connection error banner is shown

class Live {
  now = $state(Date.now()); // an estimate of the server's clock
  paused = $state(false);
  epoch = $state.raw<Epoch | null>(null);
  lost = $state<number | null>(null); // the time of the last contact, while disconnected
  is_unreachable = $state(false); // disconnected for longer than a restart takes
  panel_errors = $state.raw<string[]>([]); // the errors of subscribed panels
  #shown = $state.raw<Record<string, Row[]>>({});

  #rows = new Map<string, Rows>();
  #errors = new Map<string, string>();
  #changed = new Set<string>();
  #subscriptions = new Map<string, number>();
  #listeners = new Map<string, (change: unknown) => void>();
  #request_pending = false;
  #message: Message | null = null;
  #painted = 0;
  #disconnected_at = 0; // when the stream was lost, by the browser's clock
  #skew = 0;
  #link = link((message) => this.#handle(message));

  constructor() {
    setInterval(() => this.#paint(), kUpdateInterval);
    document.addEventListener('visibilitychange', () => this.#paint());
  }

  // Returns null until the first response. Returns the same array for as long as the rows are unchanged.
  rows(panel: string): Row[] | null {
    return this.#shown[panel] ?? null;
  }

  // Subscribes to `panels`. Returns the function that unsubscribes, for use in $effect.
  subscribe(panels: string[]): () => void {
    for (const panel of panels) this.#subscriptions.set(panel, (this.#subscriptions.get(panel) ?? 0) + 1);
    this.#send_subscriptions();
    return () => {
      for (const panel of panels) {
        const readers = this.#subscriptions.get(panel)! - 1;
        if (readers) this.#subscriptions.set(panel, readers);
        else this.#subscriptions.delete(panel);
      }
      this.#send_subscriptions();
    };
  }

  // Subscribes to a dashboard. `receive` gets each change as it arrives, also while the page is paused.
  listen(source: string, receive: (change: unknown) => void): () => void {
    const panel = `${source}#${Math.random()}`;
    this.#listeners.set(panel, receive);
    const unsubscribe = this.subscribe([panel]);
    return () => {
      this.#listeners.delete(panel);
      unsubscribe();
    };
  }

  pause(on: boolean): void {
    if (on) this.#paint();
    this.paused = on;
    if (!on) this.#paint();
  }

  reconnect(): void {
    this.#link.reconnect();
  }

  // Must be called before the first subscription.
  log_in(): void {
    this.#link.log_in(login.headers());
  }

  // Batches the subscription changes of all components into one request.
  #send_subscriptions(): void {
    if (this.#request_pending) return;
    this.#request_pending = true;
    setTimeout(() => {
      this.#request_pending = false;
      this.#link.subscribe([...this.#subscriptions.keys()].sort());
    });
  }

  #handle(message: Message): void {
    if (message.rejected) return login.ended();
    this.#message = message;
    this.#disconnected_at = message.connected ? 0 : this.#disconnected_at || Date.now();
    let first = false;
    for (const [panel, change] of Object.entries(message.panels)) {
      this.#listeners.get(panel)?.(change);
      if (is_dashboard(panel)) continue;
      first ||= !this.#rows.has(panel);
      const rows = this.#rows.get(panel) ?? new Map();
      this.#rows.set(panel, rows);
      apply(rows, change);
      if (change.error) this.#errors.set(panel, change.error);
      else this.#errors.delete(panel);
      this.#changed.add(panel);
    }
    if (message.panels[kFlow]) this.#compare_clocks(message.last_contact);
    if (this.#changed.size && (first || Date.now() - this.#painted >= kUpdateInterval)) this.#paint();
  }

  // Estimates clock skew from the newest second of throughput data. A difference of a few seconds is treated as latency.
  // The data may come from the stream's cache, so it is compared with the time at which it was `received`: its age is not skew.
  #compare_clocks(received: number): void {
    let newest = 0;
    for (const key of this.#rows.get(kFlow)!.keys()) newest = Math.max(newest, Number(key));
    if (!newest) return;
    const skew = received - (newest < 1e11 ? newest * 1000 : newest);
    this.#skew = Math.abs(skew) > 5000 ? skew : 0;
  }

  #paint(): void {
    if (this.paused || document.hidden) return;
    this.#painted = Date.now();
    this.now = Date.now() - this.#skew;
    const disconnected = this.#disconnected_at ? Date.now() - this.#disconnected_at : 0;
    this.lost = disconnected > kGrace ? (this.#message?.last_contact ?? this.#disconnected_at) - this.#skew : null;
    this.is_unreachable = disconnected > kTimeout;
    this.epoch = this.#message?.epoch ?? null;
    if (!this.#changed.size) return;
    const shown = { ...this.#shown };
    for (const panel of this.#changed) shown[panel] = sorted(panel, this.#rows.get(panel)!);
    this.#changed.clear();
    this.panel_errors = [...new Set([...this.#errors].filter(([panel]) => this.#subscriptions.has(panel)).map(([, why]) => why))];
    this.#shown = shown;
  }
}

export const live = new Live();
