// Sends a GET request to the node and parses the JSON response. A connection failure is returned like any other error.
import { authorized_fetch } from './login.svelte.js';

export type ApiResult<T> = { value: T } | { error: string };

const kTimeout = 10_000; // ms

export const get_json = async <T>(path: string): Promise<ApiResult<T>> => {
  try {
    const response = await authorized_fetch(path, {
      headers: { accept: 'application/json' },
      signal: AbortSignal.timeout(kTimeout),
    });
    const value = (await response.json()) as T & { error?: string };
    return response.ok ? { value } : { error: value.error ?? `Request failed with HTTP status ${response.status}.` };
  } catch {
    return { error: 'Cannot connect to Weir. Try again later.' };
  }
};
