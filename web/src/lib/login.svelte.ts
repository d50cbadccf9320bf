// Who reads these pages: docs/http.md, "Logins". The browser keeps a cookie that no script sees; the key to it is here, and goes along
// with every question. Tabs of one browser share it.
import { stored_key } from './key.js';

const kField = 'Weir-Login';
const kPatience = 10_000; // ms
const kAway = 'Cannot connect to Weir. Try again later.';

interface Known {
  user: string | null; // null: this node asks nobody
  sees_node: boolean; // how busy and full it is
  creates: boolean; // topics and views of any name
}

class Login {
  // null: not known yet.
  is_in = $state<boolean | null>(null);
  user = $state<string | null>(null);
  sees_node = $state(true);
  creates = $state(true);
  has_ended = $state(false); // the one that this page began with
  farewell = $state<string | null>(null); // what there is to say to whoever has logged out
  key = '';

  // A node that is away, or does not know the question, does not shut its pages.
  async begin(): Promise<void> {
    this.key = stored_key.known();
    let answer = await this.#ask('GET');
    if (answer?.status === 401) {
      this.key = await stored_key.of_other_tab();
      if (this.key) answer = await this.#ask('GET');
    }
    stored_key.share(() => location.reload());
    if (answer?.status === 401) {
      this.is_in = false;
      return;
    }
    const known = answer?.ok ? ((await answer.json().catch(() => null)) as Known | null) : null;
    this.#take(known ?? { user: null, sees_node: true, creates: true });
  }

  // What was wrong, or null.
  async enter(user: string, password: string): Promise<string | null> {
    const answer = await this.#ask('POST', { user, password });
    if (!answer) return kAway;
    const said = (await answer.json().catch(() => ({}))) as Partial<Known> & { key?: string; error?: string };
    if (!answer.ok || !said.key) return said.error ?? `Request failed with HTTP status ${answer.status}.`;
    this.key = said.key;
    stored_key.keep(said.key);
    // Nothing of whoever was here before is to be seen.
    if (this.has_ended) location.reload();
    else this.#take({ user: said.user ?? null, sees_node: !!said.sees_node, creates: !!said.creates });
    return null;
  }

  // Where other nodes could not be told yet, the page that asks who comes says so.
  async leave(): Promise<void> {
    const answer = await this.#ask('DELETE');
    stored_key.forget();
    const said = answer?.ok === false ? ((await answer.json().catch(() => ({}))) as { error?: string }) : {};
    if (!said.error) return location.reload();
    this.farewell = said.error;
    this.has_ended = true;
    this.is_in = false;
  }

  // An answer said that nobody is logged in.
  ended(): void {
    if (!this.is_in || !this.user) return;
    this.has_ended = true;
    this.is_in = false;
  }

  headers(more: Record<string, string> = {}): Record<string, string> {
    return { ...more, [kField]: this.key };
  }

  #take({ user, sees_node, creates }: Known): void {
    this.user = user;
    this.sees_node = sees_node;
    this.creates = creates;
    this.is_in = true;
  }

  async #ask(method: string, body?: unknown): Promise<Response | null> {
    try {
      return await fetch('/api/login', {
        method,
        headers: this.headers(body ? { 'content-type': 'application/json' } : {}),
        signal: AbortSignal.timeout(kPatience),
        ...(body ? { body: JSON.stringify(body) } : {}),
      });
    } catch {
      return null;
    }
  }
}

export const login = new Login();

// fetch, as whoever is logged in.
export const ask_as_reader = async (
  path: string,
  how: RequestInit & { headers?: Record<string, string> } = {},
): Promise<Response> => {
  const answer = await fetch(path, { ...how, headers: login.headers(how.headers) });
  if (answer.status === 401) login.ended();
  return answer;
};
