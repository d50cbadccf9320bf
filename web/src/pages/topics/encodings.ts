// Finds the schemas of a topic's keys and values, and encodes JSON with them; see docs/http.md, "Encoding with a schema".
import { get_json, send_json, type ApiResult } from '../../lib/api.js';
import { fetch_message, fetch_messages, place_of, type Message } from '../../lib/topic.js';
import { kSchemaTypes, subject_path, type Version } from '../schemas/registry.js';

export type Part = 'key' | 'value';
export interface Encoding {
  label: string;
  schema_id: number;
  message?: string; // for Protobuf
  example?: string; // the JSON of a recent record
}
export interface Encodings {
  choices: Encoding[]; // the first is the default
  error?: string; // why a schema may be missing
}
interface Schema {
  type: string;
  messages: { name: string; indexes_base64: string }[];
}

const kSample = 100; // records
const kSchemasMax = 10; // of these records
const kPrefixBytes = 5;

// One encoding for each message type, beginning with that of `record`.
const encodings_of = async (
  topic: string,
  part: Part,
  schema_id: number,
  origin: string,
  record?: Message,
): Promise<Encodings> => {
  const [schema, read] = await Promise.all([
    get_json<Schema>(`/api/schemas/${schema_id}`),
    record && fetch_message(topic, place_of(record)),
  ]);
  if ('error' in schema) return { choices: [], error: `schema ${schema_id} is not available: ${schema.error}` };
  const full = read && 'value' in read && !read.value[`${part}_decode_error`] ? read.value : null;
  const example = full?.[part] ?? undefined;
  const label = `${kSchemaTypes[schema.value.type]}, ${origin} (ID ${schema_id})`;
  const stored = atob(full?.[`${part}_base64`] ?? '');
  const choices: Encoding[] = schema.value.messages.length ? [] : [{ label, schema_id, example }];
  for (const { name, indexes_base64 } of schema.value.messages) {
    const choice = { label: `${name}: ${label}`, schema_id, message: name };
    if (stored.startsWith(atob(indexes_base64), kPrefixBytes)) choices.unshift({ ...choice, example });
    else choices.push(choice);
  }
  return { choices };
};

const find_for = async (topic: string, part: Part, records: Message[]): Promise<Encodings> => {
  const result = await get_json<Version>(`${subject_path(`${topic}-${part}`)}/versions/latest`);
  const latest = 'value' in result ? result.value : null;
  const used = [...new Set(records.flatMap((record) => record[`${part}_schema_id`] ?? []))].slice(0, kSchemasMax);
  const registered = latest ? [latest.id] : [];
  // The ID is part of a key's bytes, so another version would be another key.
  const ids = [...new Set(part === 'key' ? [...used, ...registered] : [...registered, ...used])];
  const all = await Promise.all(
    ids.map((id) => {
      const origin = id === latest?.id ? `${latest.subject} version ${latest.version}` : 'as in recent records';
      return encodings_of(
        topic,
        part,
        id,
        origin,
        records.find((record) => record[`${part}_schema_id`] === id),
      );
    }),
  );
  const choices = all.flatMap((one) => one.choices);
  // A version that no record uses yet defaults to the message type of the records too.
  const message = choices.find(({ example }) => example != null)?.message;
  const preferred = choices.findIndex((choice) => choice.message === message);
  if (message && preferred > 0) choices.unshift(...choices.splice(preferred, 1));
  return { choices, error: 'error' in result && result.status !== 404 ? result.error : all.find(({ error }) => error)?.error };
};

export const find_encodings = async (topic: string): Promise<Record<Part, Encodings>> => {
  const page = await fetch_messages(topic, { limit: String(kSample) });
  const records = 'value' in page ? page.value.records : [];
  const [key, value] = await Promise.all([find_for(topic, 'key', records), find_for(topic, 'value', records)]);
  return { key, value };
};

// The field of an envelope that has `text` as its key or value.
export const envelope_field = async (part: Part, text: string | null, encoding?: Encoding): Promise<ApiResult<object>> => {
  if (text == null || !encoding) return { value: { [part]: text } };
  const { schema_id, message } = encoding;
  const result = await send_json<{ base64: string }>('POST', '/api/encode', { schema_id, message, json: text });
  if ('error' in result) return { ...result, error: `The ${part} cannot be encoded with schema ${schema_id}: ${result.error}` };
  return { value: { [`${part}_base64`]: result.value.base64 } };
};
