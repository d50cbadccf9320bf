// SQL syntax highlighting for keywords, strings, numbers and comments. Other text is left unstyled.
export interface Piece {
  text: string;
  kind: '' | 'k' | 'str' | 'num' | 'com';
}

const words =
  'select|from|where|group|order|by|having|create|source|materialized|view|alert|as|on|join|left|inner|and|or|not|case|when|then|else|end|filter|limit|' +
  'table|sink|dashboard|insert|into|values|update|set|delete|primary|default|' +
  'desc|asc|interval|watermark|for|key|delay|cooldown|notify|backtest|send|resolved|wait|replace|with|in|is|null|between|distinct|tumble|hop|cumulate|session|count|sum|min|max|avg|email|webhook';
const parts = new RegExp(`(--[^\\n]*)|('(?:[^']|'')*')|\\b(\\d+(?:\\.\\d+)?)\\b|\\b(${words})\\b`, 'gi');
const kinds = ['com', 'str', 'num', 'k'] as const;

export const pieces = (sql: string): Piece[] => {
  const found: Piece[] = [];
  let from = 0;
  for (const match of sql.matchAll(parts)) {
    if (match.index > from) found.push({ text: sql.slice(from, match.index), kind: '' });
    found.push({ text: match[0], kind: kinds[match.slice(1).findIndex((group) => group != null)]! });
    from = match.index + match[0].length;
  }
  if (from < sql.length) found.push({ text: sql.slice(from), kind: '' });
  return found;
};
