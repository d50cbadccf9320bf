// Lists or searches the records of a topic, page by page. The node returns a page after about a second even if it has no matches,
// so a search can stop and continue at any cursor.
import { fetch_messages, fetch_topic, place_of, type Message, type Messages, type Histogram } from '../../lib/topic.js';
import { live } from '../../live/live.svelte.js';
import { can_query, query_records } from './query_search.js';
import { in_list_order } from './record_order.js';
import { has_filter, kDefaultSearch, type SearchParams } from './search_params.js';

const kListPage = 200; // records
const kSearchPage = 500; // matches after which a search pauses
const kFollowPage = 1000; // records
export const kRecordsMax = 10_000; // in the list
const kParts = 160; // time buckets in the histogram
const kFollow = 1000; // ms

export class Search {
  topic: string;
  params = $state.raw<SearchParams>(kDefaultSearch);
  found = $state.raw<Message[]>([]);
  waiting = $state.raw<Message[]>([]); // newer records that are not shown yet
  dropped = $state(0); // records that were removed from a full list
  running = $state(false);
  following = $state(false);
  more = $state(false); // the end has not been reached
  error = $state<string | null>(null);
  is_rejected = $state(false); // a retry would fail too
  is_query = $state(false); // the records are the result of a SQL query
  done = $state(0); // records searched
  skipped = $state(0); // of these, the ones that could not be checked
  first_skipped = $state.raw<Messages['first_skipped']>();
  missing_fields = $state.raw<[name: string, message: string][] | null>(null); // null until a record is searched
  took = $state(0); // ms
  total = $state(0); // offsets in the topic or the selected partition
  histogram = $state.raw<Histogram | null>(null); // null if no record has a timestamp

  #stop = new AbortController();
  #cursor: Record<string, string> | null = null; // the parameters of the next page
  #newer: string | null = null; // the cursor for following
  #ends = ''; // the end offsets when the search began, as a cursor

  constructor(topic: string) {
    this.topic = topic;
  }

  // Newest first: the time down to which records are listed.
  get reached(): number | null {
    if (this.params.start !== 'newest' || !this.more) return null;
    return this.found.at(-1)?.time ?? this.histogram?.until ?? null;
  }

  async begin(params: SearchParams): Promise<void> {
    const stop = this.#restart();
    this.running = true;
    if (await this.#reset(params, stop)) await this.load_more();
    else if (!stop.aborted) this.running = false;
  }

  stop(): void {
    this.#stop.abort();
    [this.running, this.following] = [false, false];
  }

  // Loads the next page in the same order.
  async load_more(): Promise<void> {
    if (!this.#cursor) return this.begin(this.params);
    const stop = this.following ? this.#stop.signal : this.#restart();
    this.running = true;
    let wanted = has_filter(this.params) ? kSearchPage : kListPage;
    while (wanted > 0 && this.more) wanted -= (await this.#load_page(wanted, stop)) ?? wanted;
    if (this.is_rejected || (!this.more && this.missing_fields?.length)) await this.#load_by_query(stop);
    if (!stop.aborted) this.running = false;
  }

  // Adds new records at the top until stop() is called.
  async follow(): Promise<void> {
    const stop = this.#restart();
    this.following = true;
    while (!stop.aborted) {
      if (this.#newer == null) {
        if (await this.#reset({ ...this.params, start: 'newest', at: '' }, stop)) await this.#load_page(kListPage, stop);
      } else if (!live.paused && !document.hidden) {
        await this.#refresh_pending(stop);
        const page = await this.#fetch({ from: this.#newer }, kFollowPage, stop);
        const records = page && (this.is_query ? await this.#query_among(page.records, stop) : page.records);
        if (page && records) {
          this.#count(page);
          this.#newer = page.from;
          this.total += page.searched ?? page.records.length;
          this.waiting = this.#limited([...records.reverse(), ...this.waiting], 0);
          if (!page.end_reached && page.records.length < kFollowPage) continue;
        }
      }
      await new Promise((done) => setTimeout(done, kFollow));
    }
  }

  show_waiting(): void {
    this.found = this.#limited([...this.waiting, ...this.found], 0);
    this.waiting = [];
  }

  #restart(): AbortSignal {
    this.stop();
    return (this.#stop = new AbortController()).signal;
  }

  async #reset(params: SearchParams, stop: AbortSignal): Promise<boolean> {
    [this.params, this.found, this.waiting, this.more, this.first_skipped] = [params, [], [], true, undefined];
    this.is_query = false;
    this.done = this.skipped = this.dropped = this.took = 0;
    this.error = this.missing_fields = this.#cursor = this.#newer = null;
    const topic = await fetch_topic(this.topic, kParts, params.partition);
    if (stop.aborted) return false;
    this.is_rejected = 'error' in topic;
    if ('error' in topic) {
      this.error = topic.error;
      return false;
    }
    const selected = topic.value.partitions.filter(
      ({ partition }) => !params.partition || String(partition) === params.partition,
    );
    this.histogram = topic.value.histogram;
    this.total = selected.reduce((sum, { first, next }) => sum + next - first, 0);
    this.#ends = selected.map(({ partition, next }) => `${partition}:${next}`).join();
    const at = (params.start !== 'oldest' && params.at) || '0';
    this.#cursor = params.start === 'newest' ? {} : { [params.start === 'time' ? 'since' : 'offset']: at };
    return true;
  }

  // Returns null if the request failed or the search was stopped.
  async #fetch(position: Record<string, string>, limit: number, stop: AbortSignal): Promise<Messages | null> {
    const { partition, text, columns } = this.params;
    const where = this.is_query ? '' : this.params.where;
    const options = Object.entries({ partition, text, where, limit: String(limit), ...position }).filter(([, value]) => value);
    const result = await fetch_messages(this.topic, [...options, ...columns.map((name) => ['field', name])]);
    if (stop.aborted) return null;
    this.error = 'error' in result ? result.error : null;
    this.is_rejected = 'error' in result && result.status === 400;
    return 'error' in result ? null : result.value;
  }

  // Returns the number of records.
  async #load_page(limit: number, stop: AbortSignal): Promise<number | null> {
    const began = performance.now();
    const page = await this.#fetch(this.#cursor!, limit, stop);
    if (!page) return null;
    const is_backward = this.params.start === 'newest';
    this.took += performance.now() - began;
    this.#count(page);
    this.#cursor = is_backward ? { before: page.before ?? '' } : { from: page.from };
    if (is_backward) this.#newer ??= page.from;
    this.more = is_backward ? page.before != null : !page.end_reached;
    this.found = in_list_order(this.#limited([...this.found, ...page.records], -kRecordsMax), is_backward);
    return page.records.length;
  }

  async #load_by_query(stop: AbortSignal): Promise<void> {
    const began = performance.now();
    if (stop.aborted || !(await can_query(this.topic, this.params))) return;
    const result = await query_records(this.topic, this.params, kRecordsMax, stop);
    if (stop.aborted) return;
    this.error = 'error' in result ? result.error : null;
    this.is_rejected = 'error' in result;
    if ('error' in result) return;
    [this.is_query, this.found, this.more, this.dropped] = [true, result.value, false, 0];
    [this.missing_fields, this.first_skipped, this.#newer] = [null, undefined, this.#ends];
    this.took += performance.now() - began;
  }

  // The matches among new records, which are in offset order. Returns null like #fetch().
  async #query_among(records: Message[], stop: AbortSignal): Promise<Message[] | null> {
    const matches: Message[] = [];
    for (const [partition, last] of Object.entries(Object.fromEntries(records.map((one) => [one.partition, one.offset])))) {
      const first = records.find((one) => String(one.partition) === partition)!.offset;
      const where = `(${this.params.where}) AND _offset BETWEEN ${first} AND ${last}`;
      const result = await query_records(this.topic, { ...this.params, where, partition, start: 'oldest' }, kRecordsMax, stop);
      if (stop.aborted) return null;
      if ('error' in result) {
        this.error = result.error;
        return null;
      }
      matches.push(...result.value);
    }
    return matches;
  }

  #count({ searched, skipped = 0, first_skipped, missing_fields = {} }: Messages): void {
    if (!searched) return;
    this.done += searched;
    this.skipped += skipped;
    this.first_skipped ??= first_skipped;
    this.missing_fields = (this.missing_fields ?? Object.entries(missing_fields)).filter(([name]) =>
      Object.hasOwn(missing_fields, name),
    );
  }

  // Keeps as many records from `start` as the list can hold.
  #limited(records: Message[], start: number): Message[] {
    this.dropped += Math.max(0, records.length - kRecordsMax);
    return records.slice(start).slice(0, kRecordsMax);
  }

  // Reads the records of open transactions again, to learn the outcome.
  async #refresh_pending(stop: AbortSignal): Promise<void> {
    const pending = [...this.waiting, ...this.found].filter(({ transaction }) => transaction === 'pending');
    const oldest = Object.fromEntries(pending.map(({ partition, offset }) => [partition, String(offset)]));
    for (const [partition, offset] of Object.entries(oldest)) {
      const page = await this.#fetch({ partition, offset }, kFollowPage, stop);
      if (!page) return;
      const current = Object.fromEntries(page.records.map((record) => [place_of(record), record]));
      const update = (record: Message) => current[place_of(record)] ?? record;
      [this.found, this.waiting] = [this.found.map(update), this.waiting.map(update)];
    }
  }
}
