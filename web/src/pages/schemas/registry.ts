// The schema registry's API; see docs/schema-registry.md.
import { shell_word } from '../../lib/command.js';
import { curl } from '../../lib/curl.js';

export interface Version {
  subject: string;
  version: number;
  id: number;
  schemaType?: string; // absent for Avro
  schema: string;
  references?: { name: string; subject: string; version: number }[];
}

export const kSchemaTypes: Record<string, string> = { AVRO: 'Avro', PROTOBUF: 'Protobuf', JSON: 'JSON Schema' };

export const subject_path = (subject: string): string => '/registry/subjects/' + encodeURIComponent(subject);

export const registry_command = (method: string, path: string, body?: unknown): string =>
  `${curl(path)} -X ${method}` +
  (body === undefined ? '' : ` -H 'Content-Type: application/json' -d ${shell_word(JSON.stringify(body))}`);

const kJsonTokens = /"(?:[^"\\]|\\.)*"|[{[]\s*[}\]]|[{}[\],:]|[^\s"{}[\],:]+/g;

// A schema with one field per line. It works on the text, because parsing would round large numbers.
export const formatted = ({ schema, schemaType }: Version): string => {
  if (schemaType === 'PROTOBUF') return schema.trimEnd();
  let depth = 0;
  const line = () => '\n' + '  '.repeat(Math.max(0, depth));
  const pieces = (schema.match(kJsonTokens) ?? []).map((token) => {
    if (token === '{' || token === '[') depth += 1;
    if (token === '}' || token === ']') depth -= 1;
    if (token === '{' || token === '[' || token === ',') return token + line();
    if (token === '}' || token === ']') return line() + token;
    return token === ':' ? ': ' : token;
  });
  return pieces.join('');
};
