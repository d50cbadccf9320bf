// Searches with a SQL query, for conditions that need the catalog: subqueries, user-defined functions and the columns of a source.
import type { ApiResult } from '../../lib/api.js';
import { describe, run, to_json, type Cell, type Column } from '../../lib/query.js';
import type { Message } from '../../lib/topic.js';
import { editable_sql_of, type SearchParams } from './search_params.js';

const kRecordColumns = 4; // _timestamp, _partition, _offset and _key

export const can_query = async (topic: string, params: SearchParams): Promise<boolean> =>
  !params.text && params.where.trim() !== '' && (await describe(editable_sql_of(topic, params))) != null;

const message_of = (columns: Column[], row: Cell[], fields: string[]): Message => ({
  time: row[0] == null ? null : Date.parse(row[0]),
  partition: Number(row[1]),
  offset: Number(row[2]),
  key: row[3] ?? null,
  value: to_json(columns.slice(kRecordColumns), [row.slice(kRecordColumns)]).split('\n')[1]!,
  fields: fields.map((field) => row[columns.findIndex(({ name }) => name === field)] ?? null),
});

export const query_records = async (
  topic: string,
  params: SearchParams,
  limit: number,
  stop: AbortSignal,
): Promise<ApiResult<Message[]>> => {
  let columns: Column[] = [];
  const value: Message[] = [];
  const error = await run(
    editable_sql_of(topic, params, limit),
    {
      columns: (all) => (columns = all),
      rows: (rows) => rows.forEach((row) => value.push(message_of(columns, row, params.columns))),
    },
    stop,
  );
  return error == null ? { value } : { error, status: 0 };
};
