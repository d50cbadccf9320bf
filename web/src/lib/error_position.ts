// Parses the position from an SQL error, which consists of a message, the source line, and a caret line with a hint.
export interface ErrorPosition {
  line: number; // 1-based
  column: number; // 0-based
  nearest: string | null; // the suggested name, if any
}

export const parse_error_position = (error: string): ErrorPosition | null => {
  const lines = error.split('\n');
  const at = lines.findIndex((line, i) => /^line \d+: /.test(line) && /^\s*\^/.test(lines[i + 1] ?? ''));
  if (at < 0) return null;
  const [label, number] = /^line (\d+): /.exec(lines[at]!)!;
  const caret = lines[at + 1]!;
  return {
    line: Number(number),
    // A long line is truncated at the start, so the column is unknown.
    column: lines[at]!.startsWith('...', label.length) ? 0 : caret.indexOf('^') - label.length,
    nearest: /did you mean "(\S+)"\?$/.exec(caret)?.[1] ?? null,
  };
};

// The range [from, to] of the token in `text` that the error points at.
export const place_of = (text: string, { line, column }: ErrorPosition): [number, number] => {
  const lines = text.split('\n');
  const begin = lines.slice(0, line - 1).reduce((sum, one) => sum + one.length + 1, 0);
  const from = Math.min(begin + Math.max(column, 0), text.length);
  const word = /^("[^"]*"|'[^']*'|[\w.]+|\S)/.exec(text.slice(from));
  return [from, from + (word?.[0].length ?? 0)];
};
