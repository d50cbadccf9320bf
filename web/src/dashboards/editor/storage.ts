// Reads and replaces stored dashboards.
import { error_of, get_json, run_sql, type ApiResult } from '../../lib/api.js';
import type { Dashboard } from '../model.js';
import { print_dashboard, type Definition } from './statement.js';

export interface StoredObject {
  name: string;
  kind: string;
  sql: string;
}

export const fetch_dashboard = (name: string): Promise<ApiResult<Dashboard>> =>
  get_json('/api/dashboards/' + encodeURIComponent(name));

export const fetch_objects = (): Promise<ApiResult<{ objects: StoredObject[] }>> => get_json('/views');

// What must be said before a dashboard is replaced from the console, or null.
export const file_notice = ({ unit }: Dashboard): string | null =>
  unit
    ? `This dashboard was loaded from ${unit}. The next load of that file replaces your changes; export the statement into the file to keep them.`
    : null;

// The error that storing the definition would cause, or null.
export const check_definition = async (definition: Definition): Promise<string | null> =>
  error_of(await run_sql(print_dashboard(definition, true), { dry_run: true }));
