// Requests to the node's JSON API. A connection failure is returned like any other error.
import { authorized_fetch } from './login.svelte.js';

export interface ApiError {
  error: string;
  status: number; // the HTTP status; 0 if there was no response
  sqlstate?: string;
}
export type ApiResult<T> = { value: T } | ApiError;

const kReadTimeout = 15_000; // ms
const kWriteTimeout = 120_000; // ms

interface Request {
  method: string;
  type?: string;
  body?: string;
}

const request = async <T>(path: string, { method, type, body }: Request): Promise<ApiResult<T>> => {
  const is_read = method === 'GET';
  try {
    const response = await authorized_fetch(path, {
      method,
      headers: { accept: 'application/json', ...(type ? { 'content-type': type } : {}) },
      body,
      signal: AbortSignal.timeout(is_read ? kReadTimeout : kWriteTimeout),
    });
    const text = await response.text();
    if (response.ok) return { value: (text ? JSON.parse(text) : null) as T };
    // The schema registry calls its error `message`. A proxy's error page is not JSON.
    const is_json = response.headers.get('content-type')?.includes('json');
    const { error, message, sqlstate } = (is_json ? JSON.parse(text) : {}) as Record<string, string | undefined>;
    return {
      error: error ?? message ?? `Request failed with HTTP status ${response.status}.`,
      status: response.status,
      sqlstate,
    };
  } catch {
    const error = is_read
      ? 'Cannot connect to Weir. Try again later.'
      : 'Weir did not respond. The change may or may not have been made.';
    return { error, status: 0 };
  }
};

export const get_json = <T>(path: string): Promise<ApiResult<T>> => request(path, { method: 'GET' });

export const send_json = <T>(method: 'POST' | 'PUT' | 'PATCH' | 'DELETE', path: string, body?: unknown): Promise<ApiResult<T>> =>
  request(path, body === undefined ? { method } : { method, type: 'application/json', body: JSON.stringify(body) });

// What a statement does to one object.
export interface Change {
  name: string;
  kind: string;
  action: string;
  loss?: string | null; // why a rebuild lacks history
  effect?: 'overwrites_rows' | 'repeats_records' | 'may_notify' | null;
  start?: string; // what a new alert sends at once
  messages_at_once?: number | null;
  description: string[];
}

// The response of POST /sql; see docs/http.md, "SQL".
export interface SqlResponse {
  results: { tag: string; text: string; columns?: unknown[]; rows?: unknown[]; warning?: string; notice?: string }[];
  unit?: string;
  changes?: Change[];
}

// Executes statements that may change something. For queries, see query.ts.
export const run_sql = (
  sql: string,
  { dry_run, accept, if_version }: { dry_run?: boolean; accept?: boolean; if_version?: string | null } = {},
): Promise<ApiResult<SqlResponse>> => {
  const query = [dry_run && 'dry_run=true', accept && 'accept=true', if_version && `if_version=${if_version}`]
    .filter(Boolean)
    .join('&');
  return request(query ? `/sql?${query}` : '/sql', { method: 'POST', type: 'application/sql', body: sql });
};

export const error_of = (result: ApiResult<unknown>): string | null => ('error' in result ? result.error : null);
