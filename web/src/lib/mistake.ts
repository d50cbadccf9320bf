// Where the node says that SQL is wrong: a sentence, the line, and a caret below it with a hint.
export interface Mistake {
  line: number; // from 1
  column: number; // from 0
  nearest: string | null; // a name that was probably meant
}

export const mistake_of = (error: string): Mistake | null => {
  const lines = error.split('\n');
  const at = lines.findIndex((line, i) => /^line \d+: /.test(line) && /^\s*\^/.test(lines[i + 1] ?? ''));
  if (at < 0) return null;
  const [label, number] = /^line (\d+): /.exec(lines[at]!)!;
  const caret = lines[at + 1]!;
  return {
    line: Number(number),
    // A long line is shown from within: then its place is not told.
    column: lines[at]!.startsWith('...', label.length) ? 0 : caret.indexOf('^') - label.length,
    nearest: /did you mean "(\S+)"\?$/.exec(caret)?.[1] ?? null,
  };
};

// The word in `text` that is meant, as [from, to].
export const place_of = (text: string, { line, column }: Mistake): [number, number] => {
  const lines = text.split('\n');
  const begin = lines.slice(0, line - 1).reduce((sum, one) => sum + one.length + 1, 0);
  const from = Math.min(begin + Math.max(column, 0), text.length);
  const word = /^("[^"]*"|'[^']*'|[\w.]+|\S)/.exec(text.slice(from));
  return [from, from + (word?.[0].length ?? 0)];
};
