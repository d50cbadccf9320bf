// Connects this tab to the Stream in the SharedWorker, or to its own Stream if there is no worker or it stops answering.
import { Stream, type Message, type Reader } from './stream.js';
import type { WorkerMessage } from './worker.js';

const kHeartbeatInterval = 50_000; // ms
const kPingInterval = 3000; // ms
const kUnansweredMax = 3; // pings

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
  let headers: Record<string, string> = {};
  let unanswered = 0;
  let fallback: Link | null = null;
  const send = (request: WorkerMessage) => {
    if (!fallback) port.postMessage(request);
  };
  port.onmessage = ({ data }: MessageEvent<Message | null>) => {
    unanswered = 0;
    if (data && !fallback) notify(data);
  };
  // The browser does not report that it has suspended or ended a worker.
  const ping = () => {
    if (fallback || document.hidden) return;
    if (unanswered++ < kUnansweredMax) return send({ ping: true });
    send({ close: true });
    fallback = own_stream(notify);
    fallback.log_in(headers);
    fallback.subscribe(needed);
  };
  setInterval(ping, kPingInterval);
  setInterval(() => send({ subscribe: needed }), kHeartbeatInterval);
  addEventListener('pagehide', () => send({ close: true }));
  addEventListener('pageshow', (event) => event.persisted && send({ subscribe: needed }));
  return {
    subscribe(panels) {
      send({ subscribe: (needed = panels) });
      fallback?.subscribe(panels);
    },
    reconnect: () => (fallback ? fallback.reconnect() : send({ reconnect: true })),
    log_in(given) {
      send({ headers: (headers = given) });
      fallback?.log_in(given);
    },
  };
};
