// Splits SQL into tokens, so that quotes and comments are never mistaken for code. Pure.
export interface Token {
  kind: 'space' | 'comment' | 'string' | 'name' | 'word' | 'parameter' | 'sign' | 'unterminated';
  text: string;
  depth: number; // of parentheses; a parenthesis has the depth of its surroundings
}

const kPatterns: [Token['kind'], RegExp][] = [
  ['space', /\s+/y],
  ['comment', /--[^\n\r]*/y],
  ['string', /[eE]'(?:[^'\\]|\\[^]|'')*'|'(?:[^']|'')*'|\$([A-Za-z_]\w*|)\$[^]*?\$\1\$/y],
  ['name', /"(?:[^"]|"")*"/y],
  ['unterminated', /(?:[eE]?'|"|\/\*|\$(?:[A-Za-z_]\w*)?\$)[^]*/y],
  ['word', /[\w\u0080-\uffff][\w$\u0080-\uffff]*/y],
  ['parameter', /:(?:[A-Za-z_\u0080-\uffff][\w\u0080-\uffff]*|"(?:[^"]|"")*")/y],
  ['sign', /::|[^]/y],
];

// Block comments nest. Returns null if none starts at `from`, or if it does not end.
const block_comment = (sql: string, from: number): string | null => {
  if (!sql.startsWith('/*', from)) return null;
  let open = 0;
  for (const mark of sql.slice(from).matchAll(/\/\*|\*\//g)) {
    open += mark[0] === '/*' ? 1 : -1;
    if (!open) return sql.slice(from, from + mark.index + 2);
  }
  return null;
};

const token_at = (sql: string, from: number): [Token['kind'], string] => {
  const comment = block_comment(sql, from);
  if (comment) return ['comment', comment];
  for (const [kind, pattern] of kPatterns) {
    pattern.lastIndex = from;
    const match = pattern.exec(sql);
    if (match) return [kind, match[0]];
  }
  return ['sign', sql[from]!];
};

export const tokens_of = (sql: string): Token[] => {
  const tokens: Token[] = [];
  for (let from = 0, depth = 0; from < sql.length;) {
    const [kind, text] = token_at(sql, from);
    if (text === ')') --depth;
    tokens.push({ kind, text, depth });
    if (text === '(') ++depth;
    from += text.length;
  }
  return tokens;
};

export const is_code = ({ kind }: Token): boolean => kind !== 'space' && kind !== 'comment';
export const is_word = (token: Token | undefined, ...words: string[]): boolean =>
  token?.kind === 'word' && words.includes(token.text.toLowerCase());
export const text_of = (tokens: Token[]): string => tokens.map(({ text }) => text).join('');

// The query without its final semicolons and the white space around it.
export const trim_query = (sql: string): string => {
  const tokens = tokens_of(sql);
  const last = tokens.map((token) => is_code(token) && token.text !== ';').lastIndexOf(true);
  return text_of(tokens.filter((token, i) => i <= last || token.text !== ';')).trim();
};

// Why the text cannot be part of another statement, or null if it can.
export const embedding_error = (sql: string): string | null => {
  const code = tokens_of(trim_query(sql)).filter(is_code);
  const last = code.at(-1);
  if (!last) return 'Enter a query.';
  if (last.kind === 'unterminated') return 'The query has an unterminated quote or comment.';
  if (code.some(({ text }) => text === ';')) return 'Enter a single query, without other statements.';
  if (code.some(({ depth }) => depth < 0) || last.depth !== 0 || last.text === '(') return 'The parentheses are not balanced.';
  return null;
};

// The query, followed by a line break if it ends with a comment that would swallow what comes next.
export const embedded = (sql: string, indent = ''): string => {
  const query = trim_query(sql);
  return tokens_of(query).at(-1)?.text.startsWith('--') ? `${query}\n${indent}` : query;
};

// Removes a final ORDER BY that has no LIMIT, which a view or an alert does not accept. Returns the query and the sort keys.
export const split_order = (sql: string): { query: string; order: string } => {
  const tokens = tokens_of(trim_query(sql));
  const find = (...words: string[]) => tokens.findIndex((token) => token.depth === 0 && is_word(token, ...words));
  const at = find('order');
  if (at < 0) return { query: text_of(tokens), order: '' };
  const end = find('limit', 'offset', 'fetch');
  const clause = tokens.slice(at, end < 0 ? undefined : end).filter(({ kind }) => kind !== 'comment');
  return {
    query: text_of(end < 0 ? tokens.slice(0, at) : tokens).trim(),
    order: text_of(clause)
      .replace(/^order\s+by\s*/i, '')
      .trim(),
  };
};
