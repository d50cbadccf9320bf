// Searches the records of a topic. Without a condition, records are read directly; with one, an SQL query finds them.
//
// A newest-first search scans the newest time range, then successively older ones. Each range has as many records as all previous
// ranges together, because a query always reads to the end of the topic, even if its conditions exclude later records. The search
// pauses when it has found a full page.
import { run, type Cell, type Column } from '../../lib/query.js';
import { fetch_messages, fetch_topic, SeenRecords, type Message, type Histogram } from '../../lib/topic.js';
import { live } from '../../live/live.svelte.js';
import { kDefaultSearch, sql_of, type SearchParams } from './search_params.js';

const kPageSize = 500; // matches after which a newest-first search pauses
const kRecordsMax = 10_000; // the maximum number of records in the list
const kUpdateInterval = 150; // ms between display updates
const kParts = 160; // time buckets in the histogram
const kFirstPart = 20_000; // records
const kFollow = 1000; // ms
const kLate = 60_000; // ms by which a record's timestamp may precede its arrival and still match while following

// SQL returns columns; the list shows them reassembled as JSON.
const reader_of = (columns: Column[]) => {
  const names = columns.map(({ name }) => name);
  const [time, partition, offset, key] = [0, 1, 2, 3];
  const plain = names.length === 5 && names[4] === '_value';
  const bare = columns.map(({ type }) => /^(smallint|integer|bigint|numeric|double|boolean|jsonb)|\[\]$/.test(type));
  return (row: Cell[]): Message => {
    const fields = row
      .slice(4)
      .flatMap((cell, i) =>
        cell == null ? [] : [`${JSON.stringify(names[i + 4])}:${bare[i + 4] ? cell : JSON.stringify(cell)}`],
      );
    return {
      time: row[time] == null ? null : Date.parse(row[time]!),
      partition: Number(row[partition]),
      offset: Number(row[offset]),
      key: row[key]!,
      value: plain ? row[4]! : `{${fields.join(',')}}`,
    };
  };
};

export class Search {
  topic: string;
  params = $state.raw<SearchParams>(kDefaultSearch);
  found = $state.raw<Message[]>([]);
  waiting = $state.raw<Message[]>([]); // newer records that are not shown yet
  running = $state(false);
  following = $state(false);
  more = $state(false); // the search is paused and can continue
  full = $state(false);
  error = $state<string | null>(null);
  done = $state(0); // records scanned
  took = $state(0); // ms
  total = $state(0); // records in the topic or the selected partition
  histogram = $state.raw<Histogram | null>(null); // null if no record has a timestamp
  reached = $state<number | null>(null); // newest first: all records from this time on have been scanned

  #stop = new AbortController();
  #older: string | null = null;
  #newer: string | null = null;
  #part = 0; // an index into `histogram`; earlier buckets have not been scanned
  #returned = 0; // rows already returned from the range that ends at `#part`
  #shown = new SeenRecords();
  #follows_from = 0;

  constructor(topic: string) {
    this.topic = topic;
  }

  async begin(params: SearchParams): Promise<void> {
    this.stop();
    const stop = (this.#stop = new AbortController());
    this.params = params;
    [this.found, this.waiting, this.error, this.more, this.full, this.done, this.took, this.reached] = [
      [],
      [],
      null,
      false,
      false,
      0,
      0,
      null,
    ];
    [this.#older, this.#newer, this.#follows_from] = [null, null, live.now];
    this.#shown = new SeenRecords();
    this.running = true;
    const topic = await fetch_topic(this.topic, kParts, params.partition);
    if (stop.signal.aborted) return;
    if ('error' in topic) {
      [this.running, this.error] = [false, topic.error];
      return;
    }
    const { histogram, partitions } = topic.value;
    const selected = partitions.filter(({ partition }) => !params.partition || String(partition) === params.partition);
    this.histogram = histogram;
    this.total = (histogram?.records ?? selected.map(({ first, next }) => next - first)).reduce((sum, count) => sum + count, 0);
    [this.#part, this.#returned] = [this.histogram?.records.length ?? 0, 0];
    await this.load_more();
  }

  stop(): void {
    this.#stop.abort();
    [this.running, this.following] = [false, false];
    this.more = this.params.where.trim() ? this.params.start === 'newest' && this.#part > 0 : this.#older != null;
  }

  // Loads the next page in the same order.
  async load_more(): Promise<void> {
    if (this.#stop.signal.aborted) this.#stop = new AbortController();
    const stop = this.#stop.signal;
    [this.running, this.more] = [true, false];
    const began = performance.now();
    const { where, start } = this.params;
    if (!where.trim()) await this.#read(stop);
    else if (start === 'newest' && (this.histogram || !this.total)) await this.#search_backward(stop);
    else await this.#search_forward(stop);
    if (stop.aborted) return;
    this.took += performance.now() - began;
    this.running = false;
  }

  // Adds new records at the top until stop() is called.
  async follow(): Promise<void> {
    if (this.params.start !== 'newest' || !this.found.length) await this.begin({ ...this.params, start: 'newest', at: '' });
    this.stop();
    const stop = (this.#stop = new AbortController()).signal;
    this.following = true;
    while (!stop.aborted) {
      if (!live.paused && !document.hidden) await (this.params.where.trim() ? this.#find_new(stop) : this.#read_new(stop));
      await new Promise((done) => setTimeout(done, kFollow));
    }
  }

  show_waiting(): void {
    this.found = [...this.waiting, ...this.found].slice(0, kRecordsMax);
    this.waiting = [];
  }

  // Merges records into `found`, keeping it sorted.
  #add(some: Message[]): void {
    const fresh = this.#shown.fresh(some);
    if (!fresh.length) return;
    const sign = this.params.start === 'newest' ? -1 : 1;
    const order = (a: Message, b: Message) =>
      sign * ((a.time ?? 0) - (b.time ?? 0) || a.partition - b.partition || a.offset - b.offset);
    this.found = [...this.found, ...fresh].sort(order).slice(0, kRecordsMax);
  }

  async #read(stop: AbortSignal): Promise<void> {
    const { partition, start, at } = this.params;
    const options: Record<string, string> = { limit: '200' };
    if (partition) options.partition = partition;
    if (start === 'newest') {
      if (this.#older) options.before = this.#older;
    } else if (this.#newer) options.from = this.#newer;
    else if (start === 'time') options.since = at || '0';
    else options.offset = start === 'offset' ? at || '0' : '0';
    const result = await fetch_messages(this.topic, options);
    if (stop.aborted) return;
    if ('error' in result) {
      this.error = result.error;
      return;
    }
    const { records, before, from, end_reached } = result.value;
    this.#add(records);
    this.#older = before ?? null;
    if (start !== 'newest' || !this.#newer) this.#newer = from;
    this.done += records.length;
    this.full = this.found.length >= kRecordsMax;
    this.more = !this.full && (start === 'newest' ? before != null : !end_reached);
    this.reached = start === 'newest' ? (this.more ? (this.found.at(-1)?.time ?? null) : 0) : null;
  }

  // Runs one query and adds its rows to the list as they arrive. Stops when the list is full. Returns the number of rows.
  async #query(sql: string, stop: AbortSignal, progress: (part: number) => void): Promise<number> {
    const query = new AbortController();
    const end = () => query.abort();
    stop.addEventListener('abort', end);
    let reader = reader_of([]);
    let fresh: Message[] = [];
    let count = 0;
    const show = () => {
      if (!stop.aborted) this.#add(fresh);
      fresh = [];
    };
    const timer = setInterval(show, kUpdateInterval);
    const error = await run(
      sql,
      {
        columns: (columns) => (reader = reader_of(columns)),
        rows: (rows) => {
          for (const row of rows) fresh.push(reader(row));
          count += rows.length;
          if (this.found.length + fresh.length >= kRecordsMax) end();
        },
        progress: ({ read, remaining }) => remaining != null && !stop.aborted && progress(read / Math.max(1, read + remaining)),
      },
      query.signal,
    );
    stop.removeEventListener('abort', end);
    clearInterval(timer);
    show();
    if (stop.aborted) return count;
    if (error != null) this.error = error;
    this.full = this.found.length >= kRecordsMax;
    return count;
  }

  async #search_backward(stop: AbortSignal): Promise<void> {
    const { since, until, records } = this.histogram ?? { since: 0, until: 0, records: [] };
    const edge = (part: number) => since + Math.floor(((until - since) * part) / records.length);
    const enough = this.found.length + kPageSize;
    this.reached ??= until;
    while (this.#part > 0 && this.found.length < enough) {
      const behind = records.slice(this.#part).reduce((sum, count) => sum + count, 0);
      let [from, count] = [this.#part, 0];
      while (from > 0 && count < Math.max(kFirstPart, behind)) count += records[--from]!;
      const limit = enough - this.found.length;
      const sql = `${sql_of(this.topic, this.params, from ? edge(from) : undefined, edge(this.#part))}
ORDER BY _timestamp DESC, _partition DESC, _offset DESC LIMIT ${limit} OFFSET ${this.#returned}`;
      const found = await this.#query(sql, stop, (share) => (this.done = behind + Math.round(count * share)));
      if (stop.aborted || this.error != null || this.full) return;
      this.done = behind + count;
      if (found === limit) {
        this.#returned += found;
        this.reached = this.found.at(-1)?.time ?? this.reached;
        this.done = records.reduce((sum, one, part) => (edge(part) >= this.reached! ? sum + one : sum), 0);
        break;
      }
      [this.#part, this.#returned] = [from, 0];
      this.reached = edge(from);
    }
    this.more = this.#part > 0;
  }

  async #search_forward(stop: AbortSignal): Promise<void> {
    const total = this.total;
    await this.#query(sql_of(this.topic, this.params), stop, (share) => (this.done = Math.round(total * share)));
    if (!stop.aborted && !this.full && this.error == null) this.done = total;
  }

  async #read_new(stop: AbortSignal): Promise<void> {
    const options: Record<string, string> = { limit: '1000', from: this.#newer ?? '' };
    if (this.params.partition) options.partition = this.params.partition;
    const result = await fetch_messages(this.topic, options);
    if (stop.aborted || 'error' in result) return; // the next poll retries
    this.#newer = result.value.from;
    this.#wait(result.value.records);
  }

  async #find_new(stop: AbortSignal): Promise<void> {
    let reader = reader_of([]);
    const fresh: Message[] = [];
    const since = this.#follows_from - kLate;
    this.#follows_from = live.now;
    await run(
      sql_of(this.topic, this.params, since),
      { columns: (columns) => (reader = reader_of(columns)), rows: (rows) => rows.forEach((row) => fresh.push(reader(row))) },
      stop,
    );
    if (!stop.aborted) this.#wait(fresh);
  }

  #wait(some: Message[]): void {
    const fresh = this.#shown.fresh(some);
    if (fresh.length)
      this.waiting = [...fresh.sort((a, b) => (b.time ?? 0) - (a.time ?? 0)), ...this.waiting].slice(0, kRecordsMax);
  }
}
