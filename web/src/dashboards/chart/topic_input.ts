// What "Chart this" reads: a source that already declares the topic, or else the topic with its inferred columns.
import { sql_literal } from '../../lib/command.js';
import { quoted, relation_of_topic } from '../../lib/names.js';
import type { Column } from '../../lib/query.js';
import type { StoredObject } from '../editor/storage.js';
import { is_code, is_word, tokens_of } from '../../lib/tokens.js';
import { time_in } from '../times.js';
import { date_order_query } from './chart_sql.js';
import { fields_of, time_fields, type Field, type TimeField } from './fields.js';
import { query_once } from './query_result.svelte.js';

const kSampleRows = 1000;
const kSameMoment = 600_000; // ms

export interface TopicInput {
  topic: string;
  relation: string;
  format: string | null; // of the source to create; null if `relation` is a source
  columns: Column[];
  fields: Field[];
  times: TimeField[]; // the best first
  is_utc: boolean; // times without a zone are the records' own timestamps, in UTC
  local_zone: string; // the browser's time zone, or UTC if the node does not know it
  is_empty: boolean;
}

// The literal of `name = '...'` in a statement, as it is written.
const option_in = (sql: string, name: string): string | undefined => {
  const code = tokens_of(sql).filter(is_code);
  return code.find((token, i) => token.kind === 'string' && code[i - 1]?.text === '=' && is_word(code[i - 2], name))?.text;
};

// A source with a start position would omit records, and one with a key has only the latest record of each.
const declares = ({ kind, sql }: StoredObject, topic: string): boolean =>
  kind === 'source' &&
  option_in(sql, 'topic') === sql_literal(topic) &&
  (option_in(sql, 'start') ?? "'earliest'") === "'earliest'" &&
  !tokens_of(sql).some((token) => is_word(token, 'primary'));

// Drops the reading of each ambiguous date that the whole topic contradicts.
const without_wrong_orders = async (relation: string, times: TimeField[], stop: AbortSignal): Promise<TimeField[]> => {
  for (const time of times.filter(({ day_first }) => day_first)) {
    const [days_first, days_second] = ((await query_once(date_order_query(relation, time), stop)).rows[0] ?? [0, 0]).map(Number);
    if (days_first !== days_second)
      times = times.filter(({ field, day_first }) => field !== time.field || day_first === days_first! > days_second!);
  }
  return times;
};

const read_local_zone = async (stop: AbortSignal): Promise<string> => {
  const zone = new Intl.DateTimeFormat().resolvedOptions().timeZone;
  const { error } = await query_once(`SELECT now() AT TIME ZONE ${sql_literal(zone)}`, stop);
  return error == null ? zone : 'UTC';
};

// Resolves to the input, or to an error.
export const read_topic_input = async (
  topic: string,
  objects: StoredObject[],
  stop: AbortSignal,
): Promise<TopicInput | string> => {
  const source = objects.find((object) => declares(object, topic));
  const relation = source ? quoted(source.name) : relation_of_topic(topic);
  const sample = await query_once(`SELECT _timestamp, * FROM ${relation} LIMIT ${kSampleRows}`, stop);
  if (sample.error != null) return sample.error;
  const declaration = source ? null : await query_once(`SHOW CREATE SOURCE ${relation}`, stop);
  if (declaration?.error != null) return declaration.error;

  const columns = sample.columns.slice(1);
  const fields = fields_of(
    columns,
    sample.rows.map((row) => row.slice(1)),
  );
  const times = await without_wrong_orders(relation, time_fields(fields), stop);
  const lag = (time_in(sample.rows[0]?.[0]) ?? NaN) - (time_in(times[0]!.field?.samples[0] + 'Z') ?? NaN);
  const format = declaration && (option_in(declaration.text, 'format') ?? "'json'");
  return {
    topic,
    relation,
    format,
    columns,
    fields,
    times,
    is_utc: Math.abs(lag) < kSameMoment,
    local_zone: await read_local_zone(stop),
    is_empty: !sample.rows.length || !columns.length,
  };
};

// Queries on topics.NAME use the columns of a source, so it declares all of them. `measured` is widened to accept fractions, which
// the records that its type was inferred from may just not have had.
export const source_statement = (name: string, { topic, format, columns }: TopicInput, measured: Column | null): string => {
  const type_of = (column: Column) =>
    column === measured && column.type === 'bigint' && format === "'json'" ? 'numeric' : column.type;
  const list = columns.map((column) => `${quoted(column.name)} ${type_of(column)}`).join(', ');
  return `CREATE SOURCE ${quoted(name)} (\n  ${list}\n) WITH (topic = ${sql_literal(topic)}, format = ${format!});`;
};
