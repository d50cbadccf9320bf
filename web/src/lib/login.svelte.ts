// The login session; see docs/http.md, "Logins". The browser holds an HttpOnly cookie, and this module holds the matching key,
// which is sent with every request. All tabs of a browser share the session.
import { stored_key } from './key.js';

const kField = 'Weir-Login';
const kPatience = 10_000; // ms
const kAway = 'Cannot connect to Weir. Try again later.';

interface Known {
  user: string | null; // null if the node does not require authentication
  sees_node: boolean; // may see the node's load and disk usage
  creates: boolean; // may create topics and views of any name
}

class Login {
  // null until known.
  is_in = $state<boolean | null>(null);
  user = $state<string | null>(null);
  sees_node = $state(true);
  creates = $state(true);
  has_ended = $state(false); // the session that this page started with has ended
  farewell = $state<string | null>(null); // the message to show after logout
  key = '';

  // Looks for an existing session. If the node is unreachable or has no login endpoint, the pages are shown without a login.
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

  // Logs in. Returns the error message, or null on success.
  async enter(user: string, password: string): Promise<string | null> {
    const answer = await this.#ask('POST', { user, password });
    if (!answer) return kAway;
    const said = (await answer.json().catch(() => ({}))) as Partial<Known> & { key?: string; error?: string };
    if (!answer.ok || !said.key) return said.error ?? `Request failed with HTTP status ${answer.status}.`;
    this.key = said.key;
    stored_key.keep(said.key);
    // Reload so that none of the previous user's data remains visible.
    if (this.has_ended) location.reload();
    else this.#take({ user: said.user ?? null, sees_node: !!said.sees_node, creates: !!said.creates });
    return null;
  }

  // Logs out. If other nodes could not be notified yet, the login page reports that.
  async leave(): Promise<void> {
    const answer = await this.#ask('DELETE');
    stored_key.forget();
    const said = answer?.ok === false ? ((await answer.json().catch(() => ({}))) as { error?: string }) : {};
    if (!said.error) return location.reload();
    this.farewell = said.error;
    this.has_ended = true;
    this.is_in = false;
  }

  // Called when a response has status 401.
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

// fetch() with the credentials of the current session.
export const ask_as_reader = async (
  path: string,
  how: RequestInit & { headers?: Record<string, string> } = {},
): Promise<Response> => {
  const answer = await fetch(path, { ...how, headers: login.headers(how.headers) });
  if (answer.status === 401) login.ended();
  return answer;
};
