// The login session; see docs/http.md, "Logins". The browser holds an HttpOnly cookie, and this module holds the matching key,
// which is sent with every request. All tabs of a browser share the session.
import { base_path } from './base_path.js';
import { stored_key } from './session_key.js';

const kField = 'Weir-Login';
const kTimeout = 10_000; // ms
const kConnectionError = 'Cannot connect to Weir. Try again later.';

interface SessionInfo {
  user: string | null; // null if the node does not require authentication
  sees_node: boolean; // may see the node's load and disk usage
  creates: boolean; // may create topics and views of any name
}

class Login {
  // null until known.
  is_logged_in = $state<boolean | null>(null);
  user = $state<string | null>(null);
  sees_node = $state(true);
  creates = $state(true);
  has_ended = $state(false); // the session that this page started with has ended
  logout_message = $state<string | null>(null); // the message to show after logout
  key = '';

  // Looks for an existing session. If the node is unreachable or has no login endpoint, the pages are shown without a login.
  async begin(): Promise<void> {
    this.key = stored_key.current();
    let response = await this.#request('GET');
    if (response?.status === 401) {
      this.key = await stored_key.request_from_tabs();
      if (this.key) response = await this.#request('GET');
    }
    stored_key.share(() => location.reload());
    if (response?.status === 401) {
      this.is_logged_in = false;
      return;
    }
    const current = response?.ok ? ((await response.json().catch(() => null)) as SessionInfo | null) : null;
    this.#apply(current ?? { user: null, sees_node: true, creates: true });
  }

  // Logs in. Returns the error message, or null on success.
  async log_in(user: string, password: string): Promise<string | null> {
    const response = await this.#request('POST', { user, password });
    if (!response) return kConnectionError;
    const payload = (await response.json().catch(() => ({}))) as Partial<SessionInfo> & { key?: string; error?: string };
    if (!response.ok || !payload.key) return payload.error ?? `Request failed with HTTP status ${response.status}.`;
    this.key = payload.key;
    stored_key.set(payload.key);
    // Reload so that none of the previous user's data remains visible.
    if (this.has_ended) location.reload();
    else this.#apply({ user: payload.user ?? null, sees_node: !!payload.sees_node, creates: !!payload.creates });
    return null;
  }

  // Logs out. If other nodes could not be notified yet, the login page reports that.
  async log_out(): Promise<void> {
    const response = await this.#request('DELETE');
    stored_key.clear();
    const payload = response?.ok === false ? ((await response.json().catch(() => ({}))) as { error?: string }) : {};
    if (!payload.error) return location.reload();
    this.logout_message = payload.error;
    this.has_ended = true;
    this.is_logged_in = false;
  }

  // Called when a response has status 401.
  ended(): void {
    if (!this.is_logged_in || !this.user) return;
    this.has_ended = true;
    this.is_logged_in = false;
  }

  headers(more: Record<string, string> = {}): Record<string, string> {
    return { ...more, [kField]: this.key };
  }

  #apply({ user, sees_node, creates }: SessionInfo): void {
    this.user = user;
    this.sees_node = sees_node;
    this.creates = creates;
    this.is_logged_in = true;
  }

  async #request(method: string, body?: unknown): Promise<Response | null> {
    try {
      return await fetch(base_path + '/api/login', {
        method,
        headers: this.headers(body ? { 'content-type': 'application/json' } : {}),
        signal: AbortSignal.timeout(kTimeout),
        ...(body ? { body: JSON.stringify(body) } : {}),
      });
    } catch {
      return null;
    }
  }
}

export const login = new Login();

// fetch() with the credentials of the current session.
export const authorized_fetch = async (
  path: string,
  how: RequestInit & { headers?: Record<string, string> } = {},
): Promise<Response> => {
  const response = await fetch(base_path + path, { ...how, headers: login.headers(how.headers) });
  if (response.status === 401) login.ended();
  return response;
};
