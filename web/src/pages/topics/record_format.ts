// The formats in which the parts of a record are shown.
import { time, utc } from '../../lib/format.js';

export type Format = 'json' | 'text' | 'hex';

const kBytesPerLine = 16;

const hex_of = (bytes: Uint8Array): string => {
  const lines = [];
  for (let at = 0; at < bytes.length; at += kBytesPerLine)
    lines.push(Array.from(bytes.subarray(at, at + kBytesPerLine), (byte) => byte.toString(16).padStart(2, '0')).join(' '));
  return lines.join('\n');
};

// `text` is what the API returned, which is JSON for data with a schema. `base64` has the stored bytes if they differ from it.
// Hexadecimal output stops after `bytes_max` bytes.
export const as_format = (format: Format, text: string | null, base64?: string, bytes_max = Infinity): string | null => {
  if (text == null || format === 'json') return text;
  const bytes = base64 == null ? new TextEncoder().encode(text) : Uint8Array.from(atob(base64), (byte) => byte.charCodeAt(0));
  return format === 'hex' ? hex_of(bytes.subarray(0, bytes_max)) : new TextDecoder('utf-8', { ignoreBOM: true }).decode(bytes);
};

const kDateMax = 8.64e15; // ms

// A record's timestamp in the browser's time zone. One that no date can represent remains a number.
export const record_time = (at: number | null, has_date: boolean, decimals: number): string => {
  if (at == null) return 'no timestamp';
  if (Math.abs(at) > kDateMax) return String(at);
  const date = has_date
    ? new Date(at).toLocaleDateString('en-GB', { day: 'numeric', month: 'short', year: 'numeric' }) + ' '
    : '';
  return date + time(at, decimals);
};
export const record_utc = (at: number | null): string | undefined =>
  at == null || Math.abs(at) > kDateMax ? undefined : utc(at);

// The paths of the fields of a JSON object, such as address.city. The text may be truncated.
export const field_paths = (json: string): string[] => {
  const paths = [];
  const open: (string | null)[] = []; // the current field of each enclosing object, or null for an array
  for (const [token, name, colon] of json.matchAll(/("(?:[^"\\]|\\.)*")\s*(:?)|[{}[\]]/g)) {
    if (token === '{' || token === '[') open.push(null);
    else if (!name) open.pop();
    if (!colon || !open.length) continue;
    try {
      open[open.length - 1] = JSON.parse(name!) as string;
    } catch {
      break;
    }
    if (!open.includes(null)) paths.push(open.join('.'));
  }
  return paths;
};
