// The relations that can follow FROM: topics, sources and views. Their columns are fetched on demand.
import { quoted, relation_of_topic } from '../../lib/names.js';
import { describe, type Column } from '../../lib/query.js';
import { live } from '../../live/live.svelte.js';
import { kObjects } from '../../live/objects.svelte.js';

export const kTopicsMax = 10_000; // the most rows that a live panel can have
export const kTopicNames = `~topics;order=name;limit=${kTopicsMax}`;

export interface Relation {
  name: string; // quoted for SQL
  kind: string;
}

const kKindsWithoutRows = ['alert', 'sink', 'dashboard', 'endpoint', 'function'];

export const relations = (): Relation[] => [
  ...(live.rows(kObjects) ?? [])
    .filter(({ kind }) => !kKindsWithoutRows.includes(String(kind)))
    .map(({ name, kind }) => ({
      name: quoted(String(name)),
      kind: String(kind).replace('materialized ', ''),
    })),
  ...(live.rows(kTopicNames) ?? []).map(({ name }) => ({ name: relation_of_topic(String(name)), kind: 'topic' })),
];

const kSystemViews = [
  'connectors',
  'consumer_groups',
  'consumer_lag',
  'deliveries',
  'disks',
  'firings',
  'jobs',
  'mirror_partitions',
  'mirror_skipped',
  'mirrors',
  'nodes',
  'partitions',
  'retention_holds',
  'topics',
  'views',
  'watermarks',
];

// The relations to suggest, which include the system views (docs/system-views.md).
export const suggested_relations = (): Relation[] => [
  ...relations(),
  ...kSystemViews.map((name) => ({ name: 'weir.' + name, kind: 'system view' })),
];

// The metadata columns of a record.
const kMetadataColumns: Column[] = [
  { name: '_key', type: 'text' },
  { name: '_partition', type: 'integer' },
  { name: '_offset', type: 'bigint' },
  { name: '_timestamp', type: 'timestamp with time zone' },
];

const kCacheTtl = 30_000; // ms
const cache = new Map<string, { columns: Promise<Column[]>; until: number }>();

export const columns_of = (relation: string): Promise<Column[]> => {
  const cached = cache.get(relation);
  if (cached && cached.until > Date.now()) return cached.columns;
  const is_log = relation.startsWith('topics.') || relations().some(({ name, kind }) => name === relation && kind === 'source');
  const columns = describe(`SELECT * FROM ${relation}`).then((found) => [
    ...(found ?? []),
    ...(found && is_log ? kMetadataColumns : []),
  ]);
  cache.set(relation, { columns, until: Date.now() + kCacheTtl });
  return columns;
};
