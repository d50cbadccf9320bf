// The parameters of a topic search, and their conversion to SQL and to and from the URL.
import { relation_of_topic } from '../../lib/names.js';

export type Start = 'newest' | 'oldest' | 'offset' | 'time';

export interface SearchParams {
  text: string;
  where: string;
  partition: string; // "" for all partitions
  start: Start;
  at: string; // an offset, or a time in ms
  columns: string[]; // fields
}
export const kDefaultSearch: SearchParams = { text: '', where: '', partition: '', start: 'newest', at: '', columns: [] };

export const has_filter = ({ text, where }: SearchParams): boolean => text !== '' || where.trim() !== '';

const starts: Start[] = ['newest', 'oldest', 'offset', 'time'];

export const parse_search_params = (rest: string): SearchParams => {
  const words = new URLSearchParams(rest);
  const start = starts.find((one) => one === words.get('start')) ?? 'newest';
  const word = (name: string) => words.get(name) ?? '';
  const columns = [...new Set(words.getAll('column'))];
  return { text: word('text'), where: word('where'), partition: word('partition'), start, at: word('at'), columns };
};
export const url_of = (topic: string, { columns, ...params }: SearchParams, record = ''): string => {
  const start = params.start === 'newest' ? '' : params.start;
  const words = new URLSearchParams(Object.entries({ ...params, start, record }).filter(([, value]) => value));
  for (const name of columns) words.append('column', name);
  return `/topics/${encodeURIComponent(topic)}${words.size ? '#' + words.toString() : ''}`;
};

// A query with the same condition.
export const editable_sql_of = (topic: string, { text, where, partition, start, at }: SearchParams, limit = 100): string => {
  const conditions = [
    where.trim() && `(${where.trim()})`,
    partition && `_partition = ${partition}`,
    start === 'offset' && at && `_offset >= ${at}`,
    start === 'time' && at && `_timestamp >= '${new Date(Number(at)).toJSON()}'`,
  ].filter(Boolean);
  const lines = [
    text && '-- This query does not include the text search.',
    'SELECT _timestamp, _partition, _offset, _key, *',
    `FROM ${relation_of_topic(topic)}`,
    conditions.length && `WHERE ${conditions.join(' AND ')}`,
    `ORDER BY _timestamp ${start === 'newest' ? 'DESC' : 'ASC'}`,
    `LIMIT ${limit}`,
  ];
  return lines.filter(Boolean).join('\n');
};
