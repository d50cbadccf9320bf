// Finds the fields that a topic's recent records have and a file lacks; see docs/console.md, "Uploading a file".
import { get_json } from '../../lib/api.js';
import { topic_path } from '../../lib/topic.js';

const kRecentRecords = 100;
const kHeadBytes = 1 << 20;
const kHeaderLines = 64;

interface Listed {
  partition: number;
  offset: number;
  value: string | null;
}

const names_in = ({ value }: Pick<Listed, 'value'>): string[] => {
  try {
    return value?.trimStart().startsWith('{') ? Object.keys(JSON.parse(value) as object) : [];
  } catch {
    return [];
  }
};

// The fields of at least half of the recent objects, or null if they cannot be read.
const usual_fields = async (topic: string): Promise<string[] | null> => {
  const path = `${topic_path(topic)}/records`;
  const found = await get_json<{ records: Listed[] }>(`${path}?limit=${kRecentRecords}`);
  if ('error' in found) return null;
  const objects = found.value.records.map(names_in).filter((names) => names.length);
  const newest = found.value.records.find(({ value }) => value != null);
  if (!objects.length && newest) {
    // The list truncates long values.
    const whole = await get_json<Listed>(`${path}/${newest.partition}/${newest.offset}`);
    return 'error' in whole ? null : names_in(whole.value);
  }
  return [...new Set(objects.flat())].filter(
    (name) => 2 * objects.filter((names) => names.includes(name)).length >= objects.length,
  );
};

const head_of = async (file: File): Promise<string> => {
  const bytes = new Uint8Array(await file.slice(0, kHeadBytes).arrayBuffer());
  return new TextDecoder(bytes[0] === 0xff ? 'utf-16le' : bytes[0] === 0xfe ? 'utf-16be' : 'utf-8').decode(bytes);
};

// Sources match names without regard to case.
const folded = (name: string): string => name.trim().toLowerCase();

const missing_in_json = (fields: string[], text: string): string[] => {
  const keys = new Set([...text.matchAll(/"(?:[^"\\]|\\.)*"\s*:?/g)].map(([key]) => key).filter((key) => key.endsWith(':')));
  const names = new Set([...keys].flatMap((key) => names_in({ value: `{${key}0}` })).map(folded));
  return fields.filter((name) => !names.has(folded(name)));
};

// Only the node detects the format, so the header is taken to be the line and delimiter that give the most fields.
const missing_in_csv = (fields: string[], text: string, options: Record<string, string | undefined>): string[] => {
  const skipped = Number(options['skip-lines']) || 0;
  const lines = options.columns ? [options.columns] : text.split(/\r\n?|\n/, skipped + kHeaderLines).slice(skipped);
  let fewest = fields;
  for (const line of lines) {
    for (const delimiter of new Set([',', ';', '\t', '|', options.delimiter ?? ','])) {
      const cells = line.replaceAll('"', '').split(delimiter).map(folded);
      const names = new Set(cells.map((cell, i) => (cell && cells.indexOf(cell) === i ? cell : `${cell || 'column'}_${i + 1}`)));
      const is_quoted = (name: string) => folded(line).includes(`"${name.replaceAll('"', '""')}"`);
      const missing = fields.filter((name) => !names.has(folded(name)) && !is_quoted(folded(name)));
      if (missing.length < fewest.length) fewest = missing;
    }
  }
  return fewest;
};

// `csv_options` is null for JSON. Resolves to null if the topic or the file cannot be read.
export const missing_fields = async (topic: string, file: File, csv_options: string[][] | null): Promise<string[] | null> => {
  const [fields, text] = await Promise.all([usual_fields(topic), head_of(file).catch(() => null)]);
  if (!fields || text == null) return null;
  return csv_options
    ? missing_in_csv(fields, text, Object.fromEntries(csv_options) as Record<string, string>)
    : missing_in_json(fields, text);
};
