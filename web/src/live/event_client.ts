// A server-sent events client built on fetch, because EventSource can neither send the session key nor report why a request was
// rejected.
//
// Invariants: reconnects automatically with Last-Event-ID until it is closed or the server rejects the request.
const kRetryDelay = 1000; // ms

export interface Listener {
  open: () => void;
  event: (name: string, data: string) => void;
  disconnected: () => void; // the client will retry
  rejected: (status: number) => void; // the client will not retry
}

export class EventClient {
  #closed = new AbortController();
  #last_id = '';

  constructor(
    private path: string,
    private headers: Record<string, string>,
    private to: Listener,
  ) {
    void this.#run();
  }

  close(): void {
    this.#closed.abort();
  }

  async #run(): Promise<void> {
    const { signal } = this.#closed;
    while (!signal.aborted) {
      try {
        const headers = {
          ...this.headers,
          accept: 'text/event-stream',
          ...(this.#last_id && { 'last-event-id': this.#last_id }),
        };
        const response = await fetch(this.path, { headers, signal, cache: 'no-store' });
        if (!response.ok || !response.body) return signal.aborted ? undefined : this.to.rejected(response.status);
        this.to.open();
        await this.#read(response.body);
      } catch {
        // the connection failed or close() was called
      }
      if (signal.aborted) return;
      this.to.disconnected();
      await new Promise((done) => setTimeout(done, kRetryDelay));
    }
  }

  async #read(body: ReadableStream<Uint8Array>): Promise<void> {
    const reader = body.getReader();
    const decoder = new TextDecoder();
    let rest = ''; // an incomplete event
    for (;;) {
      const { done, value } = await reader.read();
      if (done || this.#closed.signal.aborted) return;
      const events = (rest + decoder.decode(value, { stream: true })).split('\n\n');
      rest = events.pop()!;
      for (const event of events) this.#handle(event);
    }
  }

  #handle(text: string): void {
    let name = 'message';
    const data: string[] = [];
    for (const line of text.split('\n')) {
      const colon = line.indexOf(':');
      const value = line.slice(colon + 1).replace(/^ /, '');
      if (line.startsWith('id:')) this.#last_id = value;
      else if (line.startsWith('event:')) name = value;
      else if (line.startsWith('data:')) data.push(value);
    }
    if (data.length) this.to.event(name, data.join('\n'));
  }
}
