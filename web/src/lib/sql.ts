// SQL syntax highlighting for keywords, strings, numbers and comments. Other text is left unstyled.
import { tokens_of, type Token } from './tokens.js';

export interface Piece {
  text: string;
  kind: '' | 'k' | 'str' | 'num' | 'com';
}

const words =
  'select|from|where|group|order|by|having|create|source|materialized|view|alert|as|on|join|left|inner|and|or|not|case|when|then|else|end|filter|limit|' +
  'table|sink|dashboard|endpoint|insert|into|values|update|set|delete|primary|default|' +
  'desc|asc|interval|watermark|for|key|delay|cooldown|notify|backtest|send|resolved|wait|replace|with|in|is|null|between|distinct|tumble|hop|cumulate|session|count|sum|min|max|avg|email|webhook';
const kKeywords = new Set(words.split('|'));

const is_digits = (token: Token | undefined): boolean => /^\d+$/.test(token?.text ?? '');

const kind_at = (tokens: Token[], at: number): Piece['kind'] => {
  const token = tokens[at]!;
  if (token.kind === 'comment') return 'com';
  if (token.kind === 'string') return 'str';
  if (is_digits(token) || (token.text === '.' && is_digits(tokens[at - 1]) && is_digits(tokens[at + 1]))) return 'num';
  return kKeywords.has(token.text.toLowerCase()) ? 'k' : '';
};

export const pieces = (sql: string): Piece[] => {
  const found: Piece[] = [];
  const add = ({ text, kind }: Piece) => {
    const last = found.at(-1);
    if (last?.kind === kind) last.text += text;
    else found.push({ text, kind });
  };
  tokens_of(sql).forEach(({ text, kind }, at, tokens) => {
    // A dollar-quoted string is usually the body of a function, so its content is highlighted as SQL.
    const quote = kind === 'string' ? /^\$\w*\$/.exec(text)?.[0] : undefined;
    if (!quote) return add({ text, kind: kind_at(tokens, at) });
    add({ text: quote, kind: '' });
    pieces(text.slice(quote.length, -quote.length)).forEach(add);
    add({ text: quote, kind: '' });
  });
  return found;
};
