// The browser's single event stream. It subscribes to the panels that its readers need, stores their rows, and notifies each
// reader of changes. It runs in a SharedWorker (worker.ts), or in the page if the browser lacks SharedWorker.
//
// Invariants:
// - The client reconnects with Last-Event-ID for as long as the set of panels is unchanged.
// - Unused panels stay in the set, up to kPanelsMax, so that switching between pages does not open a new stream.
import { Events } from './events.js';
import { apply, type Change, type Epoch, type Event, type Rows } from './panels.js';

const kPanelsMax = 24;
const kAgain = 5_000; // ms before a rejected stream is reopened
const kSilence = 10_000; // ms without an event before the server's health is checked

export interface Message {
  answering: boolean; // the stream is open
  refused: boolean; // the session is not authenticated
  heard: number; // the time of the last contact with the server
  epoch: Epoch | null;
  panels: Record<string, Change>;
}
export interface Reader {
  panels: string[];
  tell: (message: Message) => void;
}

export class Stream {
  #readers = new Set<Reader>();
  #rows = new Map<string, Rows>(); // for the panels that have received data
  #errors = new Map<string, string | undefined>(); // for the panels that failed
  #asked: string[] = []; // in the order of their ids in the URL
  #recent: string[] = []; // least recently used first
  #source: Events | null = null;
  #headers: Record<string, string> = {}; // the session's credentials
  #refused = false;
  #epoch: Epoch | null = null;
  #answering = false;
  #heard = Date.now();
  #again: ReturnType<typeof setTimeout> | undefined;

  constructor() {
    setInterval(() => void this.#watch(), kSilence / 2);
  }

  // Adds a reader and sends it all rows of its panels. Also called when a reader's set of panels changes.
  join(reader: Reader): void {
    this.#readers.add(reader);
    this.#recent = [...new Set([...this.#recent.filter((panel) => !reader.panels.includes(panel)), ...reader.panels])];
    const known = reader.panels.filter((panel) => this.#rows.has(panel));
    const all = (panel: string): Change => ({ reset: true, rows: [...this.#rows.get(panel)!], error: this.#errors.get(panel) });
    reader.tell(this.#message(Object.fromEntries(known.map((panel) => [panel, all(panel)]))));
    if (reader.panels.some((panel) => !this.#asked.includes(panel))) this.#open();
  }

  leave(reader: Reader): void {
    this.#readers.delete(reader);
  }

  // Sets the credentials. Drops cached rows, so that a new user sees none of the previous user's data.
  log_in(headers: Record<string, string>): void {
    if (JSON.stringify(headers) === JSON.stringify(this.#headers) && !this.#refused) return;
    this.#headers = headers;
    this.#refused = false;
    this.#rows.clear();
    this.#errors.clear();
    if (this.#readers.size) this.#open();
  }

  // Reconnects immediately, at the user's request.
  again(): void {
    if (!this.#answering) this.#open();
  }

  #message(panels: Record<string, Change>): Message {
    return { answering: this.#answering, refused: this.#refused, heard: this.#heard, epoch: this.#epoch, panels };
  }

  #tell(panels: Record<string, Change> = {}): void {
    for (const reader of this.#readers) {
      const own = Object.entries(panels).filter(([panel]) => reader.panels.includes(panel));
      reader.tell(this.#message(Object.fromEntries(own)));
    }
  }

  #open(): void {
    clearTimeout(this.#again);
    this.#source?.close();
    const needed = new Set([...this.#readers].flatMap((reader) => reader.panels));
    this.#recent = this.#recent.filter((panel, i) => needed.has(panel) || i >= this.#recent.length - kPanelsMax);
    this.#asked = [...this.#recent];
    for (const panel of this.#rows.keys()) if (!this.#asked.includes(panel)) this.#rows.delete(panel);
    const query = new URLSearchParams(this.#asked.map((panel, i) => ['panel', `p${i}=${panel}`]));
    const refused = (status: number) => {
      this.#refused = status === 401;
      this.#answering = false;
      this.#tell();
      // Retry after any other failure, such as a response that is not a stream.
      if (!this.#refused) this.#again = setTimeout(() => this.#open(), kAgain);
    };
    this.#source = new Events('/api/live?' + query.toString(), this.#headers, {
      open: () => this.#hear(true),
      event: (name, data) => name === 'panels' && this.#take(JSON.parse(data) as Event),
      away: () => this.#hear(false),
      refused,
    });
  }

  #hear(answering: boolean): void {
    if (answering) this.#heard = Date.now();
    if (this.#answering === answering) return;
    this.#answering = answering;
    this.#tell();
  }

  #take(event: Event): void {
    this.#heard = Date.now();
    this.#answering = true;
    const { panels, ...epoch } = event;
    this.#epoch = epoch;
    const named: Record<string, Change> = {};
    for (const [id, change] of Object.entries(panels ?? {})) {
      const panel = this.#asked[Number(id.slice(1))];
      if (!panel) continue;
      const rows = this.#rows.get(panel) ?? new Map();
      this.#rows.set(panel, rows);
      apply(rows, change);
      this.#errors.set(panel, change.error);
      named[panel] = change;
    }
    this.#tell(named);
  }

  // Checks the server's health after a period of silence, because a network failure does not close the connection.
  async #watch(): Promise<void> {
    if (!this.#answering || Date.now() - this.#heard < kSilence) return;
    const there = await fetch('/healthz', { signal: AbortSignal.timeout(kSilence / 2) }).then(
      (answer) => answer.ok,
      () => false,
    );
    if (there) {
      this.#heard = Date.now();
    } else if (Date.now() - this.#heard >= kSilence) {
      this.#hear(false);
      this.#open();
    }
  }
}
