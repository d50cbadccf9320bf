// A JSON resource that is requested repeatedly for as long as a component is mounted.
import { untrack } from 'svelte';
import { live } from '../live/live.svelte.js';
import { error_of, get_json, send_json } from './api.js';

const kInterval = 3000; // ms between a response and the next request

export class Resource<T> {
  // null until the first response. The last value is kept when a request fails.
  value = $state.raw<T | null>(null);
  error = $state<string | null>(null); // why the last request failed
  status = $state(0); // the HTTP status of that failure; 0 if there was no response
  received = $state<number | null>(null); // when `value` arrived, on the clock of `live.now`

  #path: string | null = null;
  #requests = 0;

  // Requests the resource now, as after a change. The responses to earlier requests are ignored.
  async refresh(): Promise<void> {
    const request = ++this.#requests;
    if (this.#path == null) return;
    const result = await get_json<T>(this.#path);
    if (request !== this.#requests) return;
    if ('error' in result) {
      this.error = result.error;
      this.status = result.status;
      if (result.status === 403 || result.status === 404) this.value = null;
      return;
    }
    this.value = result.value;
    this.error = null;
    this.received = live.now;
  }

  // Sends a change, then requests the resource again. Resolves to the error of the change, or to null.
  async change(...request: Parameters<typeof send_json>): Promise<string | null> {
    const error = error_of(await send_json(...request));
    if (error == null) await this.refresh();
    return error;
  }

  // Starts polling `path`, and returns the function that stops it.
  follow(path: string | null, interval: number): () => void {
    this.#path = path;
    this.value = this.error = this.received = null;
    let timer = 0;
    let is_active = true;
    const step = async (is_first: boolean): Promise<void> => {
      if (is_first || !(live.paused || document.hidden)) await this.refresh();
      if (is_active && path != null && Number.isFinite(interval)) timer = setTimeout(() => void step(false), interval);
    };
    void step(true);
    return () => {
      is_active = false;
      clearTimeout(timer);
    };
  }
}

// Call while a component is initialized. Nothing is requested while `path` returns null, the page is paused or the tab is hidden.
// With an `interval` of Infinity, each path is requested once.
export const poll = <T>(path: () => string | null, interval = kInterval): Resource<T> => {
  const resource = new Resource<T>();
  const current = $derived.by(path);
  $effect(() => {
    const followed = current;
    return untrack(() => resource.follow(followed, interval));
  });
  return resource;
};
