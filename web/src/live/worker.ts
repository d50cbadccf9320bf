// The SharedWorker, which holds one Stream for all tabs. A tab that closes unsubscribes; a tab that crashes times out.
import { Stream, type Reader } from './stream.js';

const kSilent = 200_000; // ms; a background tab sends a heartbeat at least once per minute

// `need` doubles as the heartbeat, and resubscribes a tab that timed out while frozen.
export type Word = { need: string[] } | { again: true } | { bye: true } | { headers: Record<string, string> };

const stream = new Stream();
const tabs = new Map<MessagePort, { reader: Reader; seen: number }>();

const leave = (port: MessagePort) => {
  const tab = tabs.get(port);
  if (tab) stream.leave(tab.reader);
  tabs.delete(port);
};

const need = (port: MessagePort, panels: string[]) => {
  const tab = tabs.get(port);
  if (tab && tab.reader.panels.join('\n') === panels.join('\n')) {
    tab.seen = Date.now();
    return;
  }
  leave(port);
  const reader: Reader = { panels, tell: (message) => port.postMessage(message) };
  tabs.set(port, { reader, seen: Date.now() });
  stream.join(reader);
};

(self as unknown as { onconnect: (event: MessageEvent) => void }).onconnect = (event) => {
  const port = event.ports[0]!;
  port.onmessage = ({ data }: MessageEvent<Word>) => {
    if ('need' in data) need(port, data.need);
    else if ('again' in data) stream.again();
    else if ('headers' in data) stream.log_in(data.headers);
    else leave(port);
  };
};

setInterval(() => {
  for (const [port, tab] of tabs) if (Date.now() - tab.seen > kSilent) leave(port);
}, kSilent / 4);
