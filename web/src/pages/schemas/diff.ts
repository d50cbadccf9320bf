// The differences between two texts, by line.

export interface DiffLine {
  mark: ' ' | '-' | '+';
  text: string;
}

// If the changed parts are larger than this, they are shown as removed and added whole.
const kCellsMax = 16_000_000;

export const diff_lines = (before: string, after: string): DiffLine[] => {
  const [a, b] = [before.split('\n'), after.split('\n')];
  let start = 0;
  while (start < a.length && a[start] === b[start]) ++start;
  let end = 0;
  while (end < Math.min(a.length, b.length) - start && a.at(-1 - end) === b.at(-1 - end)) ++end;
  const [x, y] = [a.slice(start, a.length - end), b.slice(start, b.length - end)];

  // The length of the longest common subsequence of x from i and y from j.
  const width = y.length + 1;
  const lengths = new Uint16Array((x.length + 1) * width <= kCellsMax ? (x.length + 1) * width : 0);
  const common = (i: number, j: number) => lengths[i * width + j] ?? 0;
  for (let i = lengths.length ? x.length - 1 : -1; i >= 0; --i) {
    for (let j = y.length - 1; j >= 0; --j)
      lengths[i * width + j] = x[i] === y[j] ? common(i + 1, j + 1) + 1 : Math.max(common(i + 1, j), common(i, j + 1));
  }

  const same = (text: string): DiffLine => ({ mark: ' ', text });
  const lines = a.slice(0, start).map(same);
  for (let i = 0, j = 0; i < x.length || j < y.length;) {
    if (x[i] === y[j]) {
      lines.push(same(x[i++]!));
      ++j;
    } else if (j === y.length || (i < x.length && common(i + 1, j) >= common(i, j + 1))) lines.push({ mark: '-', text: x[i++]! });
    else lines.push({ mark: '+', text: y[j++]! });
  }
  return lines.concat(a.slice(a.length - end).map(same));
};
