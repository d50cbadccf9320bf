// Connects this tab to the Stream in the SharedWorker, or to its own Stream if the browser lacks SharedWorker.
import { Stream, type Message, type Reader } from './stream.js';
import type { WorkerMessage } from './worker.js';

const kHeartbeatInterval = 50_000; // ms

export interface Link {
  subscribe(panels: string[]): void;
  reconnect(): void;
  log_in(headers: Record<string, string>): void;
}

const own_stream = (notify: (message: Message) => void): Link => {
  const stream = new Stream();
  let reader: Reader | null = null;
  return {
    subscribe(panels) {
      if (reader) stream.leave(reader);
      reader = { panels, notify };
      stream.join(reader);
    },
    reconnect: () => stream.reconnect(),
    log_in: (headers) => stream.log_in(headers),
  };
};

export const link = (notify: (message: Message) => void): Link => {
  if (typeof SharedWorker === 'undefined') return own_stream(notify);
  const { port } = new SharedWorker(new URL('./worker.ts', import.meta.url), { type: 'module', name: 'weir' });
  let needed: string[] = [];
  const send = (request: WorkerMessage) => port.postMessage(request);
  port.onmessage = (event: MessageEvent<Message>) => notify(event.data);
  setInterval(() => send({ subscribe: needed }), kHeartbeatInterval);
  addEventListener('pagehide', () => send({ close: true }));
  addEventListener('pageshow', (event) => event.persisted && send({ subscribe: needed }));
  return {
    subscribe: (panels) => send({ subscribe: (needed = panels) }),
    reconnect: () => send({ reconnect: true }),
    log_in: (headers) => send({ headers }),
  };
};
