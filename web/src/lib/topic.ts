// Reads the records of a topic; see docs/http.md, "Records of a topic".
import { get_json, type ApiResult } from './api.js';

export interface Message {
  partition: number;
  offset: number;
  time: number | null;
  key: string | null;
  value: string | null; // truncated in lists
  bytes?: number;
  error?: string; // why the key and the value are missing
  key_schema_id?: number;
  value_schema_id?: number;
  transaction?: 'committed' | 'aborted' | 'pending';
  fields?: (string | null)[]; // the requested fields
}
export interface FullMessage extends Message {
  headers: [name: string, value: string | null, base64?: string][];
  // The stored bytes, if they are not valid UTF-8 or were decoded with a schema.
  key_base64?: string;
  value_base64?: string;
  key_decode_error?: string;
  value_decode_error?: string;
}
// A page of records. Cursors are lists of partition:offset, such as "0:120,1:77".
export interface Messages {
  records: Message[];
  before?: string | null; // newest first: the cursor for older records, or null if none exist
  from: string; // the cursor for newer records
  end_reached?: boolean; // oldest first: the end of the topic was reached
  // With a text or a condition:
  searched?: number;
  skipped?: number; // records that could not be checked
  first_skipped?: { partition: number; offset: number; reason: string };
  missing_fields?: Record<string, string>; // a message for each field that no record of this request has
}
export interface Histogram {
  since: number;
  until: number;
  records: number[]; // counts per time bucket; all buckets have the same length
  is_approximate: boolean;
}
export interface Topic {
  topic: string;
  partitions: { partition: number; first: number; next: number }[];
  histogram: Histogram | null;
}

export const topic_path = (topic: string) => '/api/topics/' + encodeURIComponent(topic);
// `partition` restricts the histogram to one partition; "" counts all of them.
export const fetch_topic = (topic: string, buckets: number, partition = ''): Promise<ApiResult<Topic>> =>
  get_json(`${topic_path(topic)}?buckets=${buckets}${partition && '&partition=' + partition}`);
export const fetch_messages = (topic: string, options: Record<string, string> | string[][]): Promise<ApiResult<Messages>> =>
  get_json(`${topic_path(topic)}/records?${new URLSearchParams(options).toString()}`);
export const fetch_message = (topic: string, place: string): Promise<ApiResult<FullMessage>> =>
  get_json(`${topic_path(topic)}/records/${place.replace(':', '/')}`);

export const place_of = ({ partition, offset }: Pick<Message, 'partition' | 'offset'>): string => `${partition}:${offset}`;
