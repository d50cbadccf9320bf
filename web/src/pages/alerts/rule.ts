// Describes when a rule fires, using the comment above its statement or, without one, its condition or its input.
const kClauses = /^(?:having|where|group|key|delay|cooldown|notify|order|limit|union)\b/i;

// The text of the clause that begins with `word`, inside `level` pairs of parentheses.
const clause = (text: string, word: string, level = 0): string | null => {
  let depth = 0;
  let from = -1;
  for (let i = 0; i < text.length; ++i) {
    if (text[i] === '(') ++depth;
    else if (text[i] === ')') --depth;
    if (from >= 0 && depth < level) return text.slice(from, i);
    if (depth !== level || /\w/.test(text[i - 1] ?? ' ')) continue;
    const ahead = text.slice(i, i + 10);
    if (from >= 0 && kClauses.test(ahead)) return text.slice(from, i);
    if (from < 0 && /^\w*/.exec(ahead)![0].toLowerCase() === word) from = i + word.length;
  }
  return from >= 0 ? text.slice(from) : null;
};

export const fires_when = (text: string): string => {
  const comment = /^\s*((?:--[^\n]*\n\s*)+)/.exec(text)?.[1];
  const step = /\bmatching AS \([^]*/.exec(text)?.[0] ?? ''; // has the condition in a query from the form
  const condition = clause(text, 'having') ?? clause(text, 'where') ?? clause(step, 'where', 1) ?? clause(text, 'having', 1);
  const input = clause(text, 'from');
  const words = comment ? comment.replace(/^\s*--\s*/gm, '') : (condition ?? (input ? `a row appears in ${input}` : text));
  return words.replace(/\s+/g, ' ').trim();
};
