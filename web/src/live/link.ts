// Connects this tab to the Stream in the SharedWorker, or to its own Stream if the browser lacks SharedWorker.
import { Stream, type Message, type Reader } from './stream.js';
import type { Word } from './worker.js';

const kSignOfLife = 50_000; // ms

export interface Link {
  need(panels: string[]): void;
  again(): void;
  log_in(headers: Record<string, string>): void;
}

const own_stream = (tell: (message: Message) => void): Link => {
  const stream = new Stream();
  let reader: Reader | null = null;
  return {
    need(panels) {
      if (reader) stream.leave(reader);
      reader = { panels, tell };
      stream.join(reader);
    },
    again: () => stream.again(),
    log_in: (headers) => stream.log_in(headers),
  };
};

export const link = (tell: (message: Message) => void): Link => {
  if (typeof SharedWorker === 'undefined') return own_stream(tell);
  const { port } = new SharedWorker(new URL('./worker.ts', import.meta.url), { type: 'module', name: 'weir' });
  let needed: string[] = [];
  const say = (word: Word) => port.postMessage(word);
  port.onmessage = (event: MessageEvent<Message>) => tell(event.data);
  setInterval(() => say({ need: needed }), kSignOfLife);
  addEventListener('pagehide', () => say({ bye: true }));
  addEventListener('pageshow', (event) => event.persisted && say({ need: needed }));
  return {
    need: (panels) => say({ need: (needed = panels) }),
    again: () => say({ again: true }),
    log_in: (headers) => say({ headers }),
  };
};
