// The SharedWorker, which holds one Stream for all tabs. A tab that closes unsubscribes; a tab that crashes times out.
import { Stream, type Reader } from './stream.js';

const kTabTimeout = 200_000; // ms; a background tab sends a heartbeat at least once per minute

// `subscribe` doubles as the heartbeat, and resubscribes a tab that timed out while frozen. `ping` is answered with null.
export type WorkerMessage =
  { subscribe: string[] } | { ping: true } | { reconnect: true } | { close: true } | { headers: Record<string, string> };

const stream = new Stream();
const tabs = new Map<MessagePort, { reader: Reader; seen: number }>();

const leave = (port: MessagePort) => {
  const tab = tabs.get(port);
  if (tab) stream.leave(tab.reader);
  tabs.delete(port);
};

const subscribe = (port: MessagePort, panels: string[]) => {
  const tab = tabs.get(port);
  if (tab && tab.reader.panels.join('\n') === panels.join('\n')) {
    tab.seen = Date.now();
    return;
  }
  leave(port);
  const reader: Reader = { panels, notify: (message) => port.postMessage(message) };
  tabs.set(port, { reader, seen: Date.now() });
  stream.join(reader);
};

(self as unknown as { onconnect: (event: MessageEvent) => void }).onconnect = (event) => {
  const port = event.ports[0]!;
  port.onmessage = ({ data }: MessageEvent<WorkerMessage>) => {
    if ('subscribe' in data) subscribe(port, data.subscribe);
    else if ('ping' in data) port.postMessage(null);
    else if ('reconnect' in data) stream.reconnect();
    else if ('headers' in data) stream.log_in(data.headers);
    else leave(port);
  };
};

setInterval(() => {
  for (const [port, tab] of tabs) if (Date.now() - tab.seen > kTabTimeout) leave(port);
}, kTabTimeout / 4);
