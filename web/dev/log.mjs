// A synthetic topic. Each record is computed from its partition and offset, so millions of them take no memory.
import { random } from './shop_simulation.mjs';

const kPartitions = 6;
const kDay = 86_400_000;
const kStep = 4000; // ms between two records of a partition
const events = ['view', 'view', 'view', 'view', 'click', 'cart', 'purchase'];
const products = [
  'Heron rain jacket',
  'Alder walking boots',
  'Tarn backpack 40 l',
  'Otter dry bag',
  'Linnet gas stove',
  'Rowan tent for two',
];

export const columns = [
  ['event', 'text'],
  ['user_id', 'bigint'],
  ['product', 'text'],
  ['price', 'numeric'],
  ['details', 'jsonb'],
  ['at', 'timestamp with time zone'],
];
export const hidden = [
  ['_key', 'text'],
  ['_partition', 'integer'],
  ['_offset', 'bigint'],
  ['_timestamp', 'timestamp with time zone'],
];

export class Log {
  begin = Date.now() - 2 * kDay;

  next() {
    return Math.floor((Date.now() - this.begin) / kStep);
  }
  spans() {
    return Array.from({ length: kPartitions }, (_, partition) => ({ partition, first: 0, next: this.next() }));
  }
  time(partition, offset) {
    return this.begin + offset * kStep + partition * 7;
  }
  offset_at(time) {
    return Math.min(this.next(), Math.max(0, Math.ceil((time - this.begin) / kStep)));
  }
  record(partition, offset) {
    const r = random(partition * 7_000_003 + offset);
    const user = 1000 + Math.floor(r() * 9000);
    const value = {
      event: events[Math.floor(r() * events.length)],
      user_id: user,
      product: products[Math.floor(r() * products.length)],
      price: Math.round(r() * 30_000) / 100,
      details: r() < 0.5 ? { country: ['DE', 'PT', 'SE', 'PL'][Math.floor(r() * 4)], items: [1, 2.5, null] } : null,
      at: new Date(this.time(partition, offset) - 40).toISOString(),
    };
    return { partition, offset, time: this.time(partition, offset), key: String(user), value };
  }
  row(partition, offset) {
    const { value, key, time } = this.record(partition, offset);
    return { ...value, _key: key, _partition: partition, _offset: offset, _timestamp: new Date(time).toISOString() };
  }
}

const shown = ({ value, ...record }) => {
  const text = JSON.stringify(value);
  return { ...record, value: text, bytes: text.length };
};

// Handles GET /api/topics/...; returns undefined if the resource does not exist.
export const handle_topic = (log, url) => {
  const [, , , topic, records, partition, offset] = url.pathname.split('/').map(decodeURIComponent);
  if (topic !== 'shop.events') return undefined;
  const asked = Object.fromEntries(url.searchParams);
  if (offset != null) {
    const whole = Number(offset) < log.next() && shown(log.record(Number(partition), Number(offset)));
    return whole ? { ...whole, headers: [['source', 'web-checkout']] } : undefined;
  }
  const spans = log.spans().filter((span) => asked.partition == null || span.partition === Number(asked.partition));
  if (!records) {
    const buckets = Number(asked.buckets ?? 0);
    const [since, until] = [log.begin, Date.now()];
    const edge = (part) => log.offset_at(since + ((until - since) * part) / buckets) * spans.length;
    const counts = Array.from({ length: buckets }, (_, part) => edge(part + 1) - edge(part));
    return { topic, partitions: log.spans(), histogram: buckets ? { since, until, records: counts } : null };
  }
  const places = (text) => new Map(text.split(',').map((place) => place.split(':').map(Number)));
  const text_of = (at) => [...at].map((place) => place.join(':')).join(',');
  const ends = new Map(spans.map(({ partition, next }) => [partition, next]));
  const is_back = asked.from == null && asked.offset == null && asked.since == null;
  const start = asked.since != null ? log.offset_at(Number(asked.since)) : Number(asked.offset ?? 0);
  const at = asked.before
    ? places(asked.before)
    : asked.from
      ? places(asked.from)
      : new Map(spans.map(({ partition, next }) => [partition, is_back ? next : start]));
  const found = [];
  while (found.length < Number(asked.limit ?? 100)) {
    const heads = [...at].filter(([partition, offset]) => (is_back ? offset > 0 : offset < ends.get(partition)));
    if (!heads.length) break;
    const time = ([partition, offset]) => log.time(partition, is_back ? offset - 1 : offset) * (is_back ? -1 : 1);
    const [partition, offset] = heads.reduce((best, one) => (time(one) < time(best) ? one : best));
    found.push(shown(log.record(partition, is_back ? offset - 1 : offset)));
    at.set(partition, offset + (is_back ? -1 : 1));
  }
  const over = [...at].every(([partition, offset]) => (is_back ? offset <= 0 : offset >= ends.get(partition)));
  return is_back
    ? { records: found, before: over ? null : text_of(at), from: text_of(ends) }
    : { records: found, from: text_of(at), end_reached: over };
};
