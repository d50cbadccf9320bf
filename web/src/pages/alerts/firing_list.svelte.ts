// One page of GET /api/firings, which the node filters; see docs/http.md, "Firings".
import { firing_of, type Firing, type Message } from '../../lib/firing.js';
import { poll, type Resource } from '../../lib/resource.svelte.js';
import type { Row } from '../../live/panels.js';

const kInterval = 1000; // ms
const kPageSize = 20;

type Listed = Firing & { messages: Omit<Message, 'body' | 'html'>[] };

// Create it while a component is initialized.
export class FiringList {
  readonly resource: Resource<{ firings: (Row & Pick<Listed, 'messages'>)[]; next?: string }>;
  readonly #query: () => string | null;
  // Where each page after the first starts. The positions apply only to the filters for which they were returned.
  #pages = $state.raw<{ query: string | null; positions: string[] }>({ query: null, positions: [] });

  // Empty filters are omitted. Nothing is requested while `filters` returns null.
  constructor(filters: () => Record<string, string> | null) {
    this.#query = () => {
      const given = filters();
      const pairs = Object.entries(given ?? {}).filter(([, value]) => value);
      return given && pairs.map(([name, value]) => `&${name}=${encodeURIComponent(value)}`).join('');
    };
    this.resource = poll(() => {
      const [query, after] = [this.#query(), this.#positions.at(-1)];
      return query == null ? null : `/api/firings?limit=${kPageSize}${query}${after ? `&after=${after}` : ''}`;
    }, kInterval);
  }

  get #positions(): string[] {
    return this.#pages.query === this.#query() ? this.#pages.positions : [];
  }
  get firings(): Listed[] | undefined {
    return this.resource.value?.firings.map((row) => ({ ...firing_of(row), messages: row.messages ?? [] }));
  }
  get has_newer(): boolean {
    return this.#positions.length > 0;
  }
  get has_older(): boolean {
    return this.resource.value?.next != null;
  }

  show_older(): void {
    const next = this.resource.value?.next;
    if (next) this.#pages = { query: this.#query(), positions: [...this.#positions, next] };
  }
  show_newer(): void {
    this.#pages = { query: this.#query(), positions: this.#positions.slice(0, -1) };
  }
}
