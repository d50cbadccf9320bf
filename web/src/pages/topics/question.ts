// The parameters of a topic search, and their conversion to SQL and to and from the URL.
import { relation_of_topic } from '../../lib/names.js';

export type Start = 'newest' | 'oldest' | 'offset' | 'time';

export interface Question {
  where: string;
  partition: string; // "" for all partitions
  start: Start;
  at: string; // an offset, or a time in ms
}
export const kEverything: Question = { where: '', partition: '', start: 'newest', at: '' };

const starts: Start[] = ['newest', 'oldest', 'offset', 'time'];

export const question_in = (rest: string): Question => {
  const words = new URLSearchParams(rest);
  const start = starts.find((one) => one === words.get('start')) ?? 'newest';
  return { where: words.get('where') ?? '', partition: words.get('partition') ?? '', start, at: words.get('at') ?? '' };
};
export const address_of = (topic: string, question: Question, record = ''): string => {
  const words = new URLSearchParams(Object.entries({ ...question, record }).filter(([, value]) => value && value !== 'newest'));
  return `/topics/${encodeURIComponent(topic)}${words.size ? '#' + words.toString() : ''}`;
};

const time = (ms: number) => `'${new Date(ms).toISOString()}'`;

// The condition is on its own lines, so that an error shows it as the user typed it.
export const kLinesBefore = 3;
export const sql_of = (topic: string, question: Question, since?: number, until?: number): string => {
  const conditions = [
    question.partition && `_partition = ${question.partition}`,
    question.start === 'offset' && question.at && `_offset >= ${question.at}`,
    question.start === 'time' && question.at && `_timestamp >= ${time(Number(question.at))}`,
    since != null && `_timestamp >= ${time(since)}`,
    until != null && `_timestamp < ${time(until)}`,
  ].filter(Boolean);
  const where = question.where.trim() && `(\n${question.where}\n)`;
  const all = [where, ...conditions].filter(Boolean).join(' AND ');
  return `SELECT _timestamp, _partition, _offset, _key, *\nFROM ${relation_of_topic(topic)}${all && '\nWHERE ' + all}`;
};

// The same query, formatted for editing on the SQL page.
export const sql_for_reading = (topic: string, question: Question): string => {
  const way = question.start === 'newest' ? 'DESC' : 'ASC';
  const sql = sql_of(topic, { ...question, where: question.where.trim() });
  return `${sql.replace(/\(\n([^\n]*)\n\)/, '($1)')}\nORDER BY _timestamp ${way}\nLIMIT 100`;
};
