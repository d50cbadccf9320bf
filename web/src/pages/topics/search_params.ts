// The parameters of a topic search, and their conversion to SQL and to and from the URL.
import { relation_of_topic } from '../../lib/names.js';

export type Start = 'newest' | 'oldest' | 'offset' | 'time';

export interface SearchParams {
  where: string;
  partition: string; // "" for all partitions
  start: Start;
  at: string; // an offset, or a time in ms
}
export const kDefaultSearch: SearchParams = { where: '', partition: '', start: 'newest', at: '' };

const starts: Start[] = ['newest', 'oldest', 'offset', 'time'];

export const parse_search_params = (rest: string): SearchParams => {
  const words = new URLSearchParams(rest);
  const start = starts.find((one) => one === words.get('start')) ?? 'newest';
  return { where: words.get('where') ?? '', partition: words.get('partition') ?? '', start, at: words.get('at') ?? '' };
};
export const url_of = (topic: string, params: SearchParams, record = ''): string => {
  const words = new URLSearchParams(Object.entries({ ...params, record }).filter(([, value]) => value && value !== 'newest'));
  return `/topics/${encodeURIComponent(topic)}${words.size ? '#' + words.toString() : ''}`;
};

const time = (ms: number) => `'${new Date(ms).toISOString()}'`;

// The condition is on its own lines, so that an error shows it as the user typed it.
export const kLinesBefore = 3;
export const sql_of = (topic: string, params: SearchParams, since?: number, until?: number): string => {
  const conditions = [
    params.partition && `_partition = ${params.partition}`,
    params.start === 'offset' && params.at && `_offset >= ${params.at}`,
    params.start === 'time' && params.at && `_timestamp >= ${time(Number(params.at))}`,
    since != null && `_timestamp >= ${time(since)}`,
    until != null && `_timestamp < ${time(until)}`,
  ].filter(Boolean);
  const where = params.where.trim() && `(\n${params.where}\n)`;
  const all = [where, ...conditions].filter(Boolean).join(' AND ');
  return `SELECT _timestamp, _partition, _offset, _key, *\nFROM ${relation_of_topic(topic)}${all && '\nWHERE ' + all}`;
};

// The same query, formatted for editing on the SQL page.
export const editable_sql_of = (topic: string, params: SearchParams): string => {
  const way = params.start === 'newest' ? 'DESC' : 'ASC';
  const sql = sql_of(topic, { ...params, where: params.where.trim() });
  return `${sql.replace(/\(\n([^\n]*)\n\)/, '($1)')}\nORDER BY _timestamp ${way}\nLIMIT 100`;
};
