// The login session; see docs/http.md, "Logins". The browser holds an HttpOnly cookie, and this module holds the matching key,
// which is sent with every request. All tabs of a browser share the session. On a node without users, the key is its access token.
import { base_path } from './base_path.js';
import { route } from './route.svelte.js';
import { stored_key } from './session_key.js';
import { is_callback, replace_logout_url, save_attempt, take_attempt } from './sign_on.js';

const kField = 'Weir-Login';
const kTimeout = 10_000; // ms
const kSignOnTimeout = 30_000; // ms; the node makes several requests to the identity provider
const kConnectionError = 'Cannot connect to Weir. Try again later.';

interface SessionInfo {
  user: string | null; // null if the node does not require authentication
  sees_node: boolean; // may see the node's load and disk usage
  creates: boolean; // may create topics and views of any name
}

interface NewSession extends SessionInfo {
  key: string;
  logout_url?: string;
}

const kWithoutUsers: SessionInfo = { user: null, sees_node: true, creates: true };

class Login {
  // null until known.
  is_logged_in = $state<boolean | null>(null);
  user = $state<string | null>(null);
  sees_node = $state(true);
  creates = $state(true);
  needs_token = $state(false); // the node has no users, and asks this browser for its access token
  has_ended = $state(false); // the session that this page started with has ended
  logout_message = $state<string | null>(null); // the message to show after logout
  error = $state<string | null>(null); // why the last login failed
  key = '';

  // Looks for an existing session. If the node is unreachable or has no login endpoint, the pages are shown without a login.
  async begin(): Promise<void> {
    if (is_callback()) await this.#finish_sign_on();
    const linked = route.page === 'overview' ? route.query.get('token') : null;
    if (linked != null) route.set_query({ token: null });
    if (linked) await this.#accept_token(linked);
    this.key = stored_key.current();
    let response = await this.#request('GET');
    if (response?.status === 401) {
      this.key = await stored_key.request_from_tabs();
      if (this.key) response = await this.#request('GET');
    }
    stored_key.share(() => location.reload());
    if (response?.status === 401) {
      this.needs_token = ((await response.json().catch(() => ({}))) as { needs_token?: boolean }).needs_token === true;
      if (!this.needs_token && linked) this.error = null;
      this.is_logged_in = false;
      return;
    }
    const current = response?.ok ? ((await response.json().catch(() => null)) as SessionInfo | null) : null;
    this.needs_token = current?.user === null && this.key !== '';
    this.#apply(current ?? kWithoutUsers);
  }

  // Logs in, or sets `error`.
  async log_in(user: string, password: string): Promise<void> {
    const session = await this.#start_session('', { user, password });
    if (!session) return;
    // Reload so that none of the previous user's data remains visible.
    if (this.has_ended) location.reload();
    else this.#apply(session);
  }

  // Logs in, or sets `error`.
  async log_in_with_token(token: string): Promise<void> {
    if (!(await this.#accept_token(token.trim()))) return;
    if (this.has_ended) location.reload();
    else this.#apply(kWithoutUsers);
  }

  // Stores the token if the node accepts it, so that a wrong link does not end the session of the other tabs.
  async #accept_token(token: string): Promise<boolean> {
    this.key = encodeURIComponent(token); // a header cannot hold every character, and a valid token needs no escapes
    const response = await this.#request('GET');
    if (response?.ok) stored_key.set(this.key);
    else this.error = response ? 'invalid access token' : kConnectionError;
    return response?.ok === true;
  }

  // Returns null if the node is unreachable.
  async offers_sign_on(): Promise<boolean | null> {
    const response = await this.#request('GET', '/oidc');
    if (!response || response.status >= 500) return null;
    return ((await response.json().catch(() => ({}))) as { enabled?: boolean }).enabled === true;
  }

  // Opens the identity provider's page, or sets `error`.
  async start_sign_on(): Promise<void> {
    const redirect = await this.#post<{ url: string; handle: string }>('/oidc');
    if (!redirect) return;
    if (save_attempt(redirect.handle)) location.assign(redirect.url);
    else this.error = 'Single sign-on requires that the browser allows this site to store data.';
  }

  async #finish_sign_on(): Promise<void> {
    const query = location.search.slice(1);
    const { handle, path } = take_attempt();
    route.go(path, true); // also removes the authorization code from the tab's history
    await this.#start_session('/oidc/session', { handle, query });
  }

  async #start_session(path: string, body: unknown): Promise<SessionInfo | null> {
    const session = await this.#post<NewSession>(path, body);
    if (!session) return null;
    this.key = session.key;
    stored_key.set(session.key);
    replace_logout_url(session.logout_url);
    return session;
  }

  // Logs out. If other nodes could not be notified yet, the login page reports that.
  async log_out(): Promise<void> {
    const response = await this.#request('DELETE');
    stored_key.clear();
    const payload = response?.ok === false ? ((await response.json().catch(() => ({}))) as { error?: string }) : {};
    const logout_url = replace_logout_url();
    if (!payload.error) return logout_url ? location.assign(logout_url) : location.reload();
    this.logout_message = payload.error + (logout_url ? '; you are still logged in at the identity provider' : '');
    this.has_ended = true;
    this.is_logged_in = false;
  }

  // Called when a response has status 401.
  ended(): void {
    if (!this.is_logged_in || !(this.user || this.needs_token)) return;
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
    this.error = null;
    this.is_logged_in = true;
  }

  // Returns the response's body, or sets `error`.
  async #post<T>(path: string, body?: unknown): Promise<T | null> {
    this.error = null;
    const response = await this.#request('POST', path, body);
    const payload = (await response?.json().catch(() => null)) as (T & { error?: string }) | null | undefined;
    if (response?.ok && payload) return payload;
    this.error = response ? (payload?.error ?? `Request failed with HTTP status ${response.status}.`) : kConnectionError;
    return null;
  }

  async #request(method: string, path = '', body?: unknown): Promise<Response | null> {
    try {
      return await fetch(base_path + '/api/login' + path, {
        method,
        headers: this.headers(body ? { 'content-type': 'application/json' } : {}),
        signal: AbortSignal.timeout(path ? kSignOnTimeout : kTimeout),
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
