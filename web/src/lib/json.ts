// Pretty-prints JSON with one field per line. It works on the text, because parsing would round large numbers.
import type { Piece } from './sql.js';

const kParts = /("(?:[^"\\]|\\.)*")\s*(:?)|(-?\d[\d.eE+-]*|true|false|null)|([{}[\]])/g;
const kName = /^"([A-Za-z_][\w.-]*)"$/;

// Returns null if `text` is not valid JSON.
export const pieces_of_json = (text: string): Piece[] | null => {
  try {
    JSON.parse(text);
  } catch {
    return null;
  }
  const found: Piece[] = [];
  const put = (words: string, kind: Piece['kind'] = '') => found.push({ text: words, kind });
  let depth = 0;
  let after_name = false;
  let opened = false;
  const line = () => {
    if (!after_name && found.length) put('\n' + '  '.repeat(depth));
    after_name = false;
  };
  for (const [, string, colon, plain, bracket] of text.matchAll(kParts)) {
    if (bracket === '}' || bracket === ']') {
      --depth;
      if (!opened) line();
      put(bracket);
      opened = after_name = false;
      continue;
    }
    line();
    opened = false;
    if (bracket) {
      put(bracket);
      ++depth;
      opened = true;
    } else if (string && colon) {
      put(kName.exec(string)?.[1] ?? string);
      put(': ', 'com');
      after_name = true;
    } else {
      put((string ?? plain)!, string ? 'str' : plain === 'null' ? 'com' : 'num');
    }
  }
  return found;
};
