// Sends a GET request to the node and parses the JSON response. A connection failure is returned like any other error.
import { ask_as_reader } from './login.svelte.js';

export type Answer<T> = { value: T } | { error: string };

const kPatience = 10_000; // ms

export const ask = async <T>(path: string): Promise<Answer<T>> => {
  try {
    const answer = await ask_as_reader(path, { headers: { accept: 'application/json' }, signal: AbortSignal.timeout(kPatience) });
    const value = (await answer.json()) as T & { error?: string };
    return answer.ok ? { value } : { error: value.error ?? `Request failed with HTTP status ${answer.status}.` };
  } catch {
    return { error: 'Cannot connect to Weir. Try again later.' };
  }
};
