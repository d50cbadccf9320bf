// The formats in which a key, value or header is shown.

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
