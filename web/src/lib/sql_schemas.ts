// The SQL schemas that users have created. An object of such a schema is named "schema.name".
import { run } from './query.js';

const kBuiltIn = /^(pg_.*|information_schema|public|topics|weir)$/;

// Resolves to sorted names; to none if the query fails.
export const user_schemas = async (stop: AbortSignal): Promise<string[]> => {
  const names: string[] = [];
  await run('SELECT nspname FROM pg_namespace', { rows: (rows) => names.push(...rows.map(([name]) => name!)) }, stop);
  return names.filter((name) => !kBuiltIn.test(name)).sort();
};

export const schema_of = (name: string, schemas: string[]): string =>
  schemas.find((schema) => name.startsWith(schema + '.')) ?? 'public';
