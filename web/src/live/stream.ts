// The browser's single event stream. It subscribes to the panels that its readers need, stores their rows, and notifies each
// reader of changes. It runs in a SharedWorker (worker.ts), or in the page if the browser lacks SharedWorker.
//
// Invariants:
// - The client reconnects with Last-Event-ID for as long as the set of panels is unchanged.
// - Unused panels stay in the set, up to kPanelsMax, so that switching between pages does not open a new stream. An unused
//   dashboard is removed at once, because the node runs its queries.
import { base_path } from '../lib/base_path.js';
import { EventClient } from './event_client.js';
import { apply, is_dashboard, kFlow, type Change, type Epoch, type Event, type Rows } from './panels.js';

const kPanelsMax = 24;
const kRetryDelay = 5_000; // ms before a rejected stream is reopened
const kIdleTimeout = 10_000; // ms without an event before the server's health is checked
const kJoinIdleTimeout = 3000; // ms without an event after which a page that joins does not trust the stream

export interface Message {
  connected: boolean; // the stream is open
  rejected: boolean; // the session is not authenticated
  last_contact: number; // the time of the last contact with the server
  epoch: Epoch | null;
  panels: Record<string, Change>;
}
export interface Reader {
  panels: string[];
  notify: (message: Message) => void;
}

export class Stream {
  #readers = new Set<Reader>();
  #rows = new Map<string, Rows>(); // for the panels that have received data
  #errors = new Map<string, string | undefined>(); // for the panels that failed
  #requested: string[] = []; // in the order of their ids in the URL
  #recent: string[] = []; // least recently used first
  #source: EventClient | null = null;
  #headers: Record<string, string> = {}; // the session's credentials
  #rejected = false;
  #epoch: Epoch | null = null;
  #connected = false;
  #last_contact = Date.now();
  #is_ticking = false; // the stream has the throughput, which changes every second, so silence means that it is dead
  #retry_timer: ReturnType<typeof setTimeout> | undefined;

  constructor() {
    setInterval(() => void this.#check_health(), kIdleTimeout / 2);
  }

  // Adds a reader and sends it all rows of its panels. Also called when a reader's set of panels changes.
  join(reader: Reader): void {
    this.#readers.add(reader);
    this.#recent = [...new Set([...this.#recent.filter((panel) => !reader.panels.includes(panel)), ...reader.panels])];
    const is_dead = this.#is_silent(kJoinIdleTimeout);
    if (is_dead) this.#connected = this.#is_ticking = false;
    const known = reader.panels.filter((panel) => this.#rows.has(panel));
    const all = (panel: string): Change => ({ reset: true, rows: [...this.#rows.get(panel)!], error: this.#errors.get(panel) });
    reader.notify(this.#message(Object.fromEntries(known.map((panel) => [panel, all(panel)]))));
    if (is_dead || reader.panels.some((panel) => !this.#requested.includes(panel))) this.#open();
  }

  leave(reader: Reader): void {
    this.#readers.delete(reader);
    // The reader may join again in the same turn.
    queueMicrotask(() => {
      const needed = this.#needed();
      if (this.#requested.some((panel) => is_dashboard(panel) && !needed.has(panel))) this.#open();
    });
  }

  // Sets the credentials. Drops cached rows, so that a new user sees none of the previous user's data.
  log_in(headers: Record<string, string>): void {
    if (JSON.stringify(headers) === JSON.stringify(this.#headers) && !this.#rejected) return;
    this.#headers = headers;
    this.#rejected = false;
    this.#rows.clear();
    this.#errors.clear();
    if (this.#readers.size) this.#open();
  }

  // Reconnects immediately, at the user's request.
  reconnect(): void {
    if (!this.#connected) this.#open();
  }

  #message(panels: Record<string, Change>): Message {
    return { connected: this.#connected, rejected: this.#rejected, last_contact: this.#last_contact, epoch: this.#epoch, panels };
  }

  #notify(panels: Record<string, Change> = {}): void {
    for (const reader of this.#readers) {
      const own = Object.entries(panels).filter(([panel]) => reader.panels.includes(panel));
      reader.notify(this.#message(Object.fromEntries(own)));
    }
  }

  #is_silent(timeout: number): boolean {
    return this.#is_ticking && this.#requested.includes(kFlow) && Date.now() - this.#last_contact >= timeout;
  }

  #needed(): Set<string> {
    return new Set([...this.#readers].flatMap((reader) => reader.panels));
  }

  #open(): void {
    clearTimeout(this.#retry_timer);
    this.#source?.close();
    const needed = this.#needed();
    const is_kept = (panel: string, i: number) => !is_dashboard(panel) && i >= this.#recent.length - kPanelsMax;
    this.#recent = this.#recent.filter((panel, i) => needed.has(panel) || is_kept(panel, i));
    this.#requested = [...this.#recent];
    for (const panel of this.#rows.keys()) if (!this.#requested.includes(panel)) this.#rows.delete(panel);
    if (!this.#requested.length) return;
    const source_of = (panel: string) => (is_dashboard(panel) ? panel.split('#')[0] : panel);
    const query = new URLSearchParams(this.#requested.map((panel, i) => ['panel', `p${i}=${source_of(panel)}`]));
    const rejected = (status: number) => {
      this.#rejected = status === 401;
      this.#connected = false;
      this.#notify();
      // Retry after any other failure, such as a response that is not a stream.
      if (!this.#rejected) this.#retry_timer = setTimeout(() => this.#open(), kRetryDelay);
    };
    this.#source = new EventClient(base_path + '/api/live?' + query.toString(), this.#headers, {
      open: () => this.#set_connected(true),
      event: (name, data) => name === 'panels' && this.#handle(JSON.parse(data) as Event),
      disconnected: () => this.#set_connected(false),
      rejected,
    });
  }

  #set_connected(connected: boolean): void {
    if (connected) this.#last_contact = Date.now();
    if (this.#connected === connected) return;
    this.#connected = connected;
    this.#notify();
  }

  #handle(event: Event): void {
    this.#last_contact = Date.now();
    this.#connected = true;
    const { panels, ...epoch } = event;
    this.#epoch = epoch;
    const named: Record<string, Change> = {};
    for (const [id, change] of Object.entries(panels ?? {})) {
      const panel = this.#requested[Number(id.slice(1))];
      if (!panel) continue;
      named[panel] = change;
      if (panel === kFlow && !change.reset) this.#is_ticking = true;
      if (is_dashboard(panel)) continue;
      const rows = this.#rows.get(panel) ?? new Map();
      this.#rows.set(panel, rows);
      apply(rows, change);
      this.#errors.set(panel, change.error);
    }
    this.#notify(named);
  }

  // Checks the server's health after a period of silence, because a network failure does not close the connection.
  // A healthy server does not prove that the stream is alive, so a stream that should have had events is reopened in any case.
  async #check_health(): Promise<void> {
    if (!this.#connected || Date.now() - this.#last_contact < kIdleTimeout) return;
    if (this.#is_silent(kIdleTimeout)) {
      this.#is_ticking = false;
      this.#set_connected(false);
      return this.#open();
    }
    const is_healthy = await fetch(base_path + '/healthz', { signal: AbortSignal.timeout(kIdleTimeout / 2) }).then(
      (response) => response.ok,
      () => false,
    );
    if (is_healthy) {
      this.#last_contact = Date.now();
    } else if (Date.now() - this.#last_contact >= kIdleTimeout) {
      this.#set_connected(false);
      this.#open();
    }
  }
}
