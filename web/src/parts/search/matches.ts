// Ranks search results. Pure.

export interface Entry {
  kind: string; // "Topic"
  name: string;
  path: string;
}

// Lower is better: the whole name, its start, the start of a word, anywhere, or only the kind. Null if `word` does not match.
const rank_of = (word: string, name: string, kind: string): number | null => {
  const at = name.indexOf(word);
  if (at < 0) return kind.includes(word) ? 4 : null;
  if (at === 0) return name.length === word.length ? 0 : 1;
  return /[\p{L}\p{N}]/u.test(name[at - 1]!) ? 3 : 2;
};

// The entries that match all words of `text`, best first.
export const matches = (entries: Entry[], text: string): Entry[] => {
  const words = text.toLowerCase().split(/\s+/).filter(Boolean);
  if (!words.length) return entries;
  const ranked: [number, Entry][] = [];
  for (const entry of entries) {
    const [name, kind] = [entry.name.toLowerCase(), entry.kind.toLowerCase()];
    const ranks = words.map((word) => rank_of(word, name, kind));
    if (!ranks.includes(null)) ranked.push([ranks.reduce<number>((sum, rank) => sum + rank!, 0), entry]);
  }
  return ranked.sort(([a, x], [b, y]) => a - b || x.name.length - y.name.length).map(([, entry]) => entry);
};
