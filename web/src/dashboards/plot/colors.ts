// Assigns a color and a dash to each series. While a page is open, a series keeps them when others come and go.
export interface Style {
  color: string; // a variable of styles/tokens.css, or "#rrggbb"
  dash: number[];
  is_largest?: boolean; // of several series
}

const kColors = 25;
const kDashes = [[], [6, 3], [2, 2], [10, 3, 2, 3], [14, 4]];
// src/weir/sql/binder/options/panel_options.cc has the same names.
const kNamed = new Map(
  Object.entries({ teal: 1, purple: 3, green: 6, blue: 7, pink: 8, gray: 9, orange: 10, red: 11, yellow: 12, brown: 13 }),
);

export const css_color = (color: string): string => (color.startsWith('#') ? color : `var(${color})`);

const style_at = (slot: number): Style => ({
  color: `--c${(slot % kColors) + 1}`,
  dash: kDashes[(slot + Math.floor(slot / kColors)) % kDashes.length]!,
});

// The option `colors`, by series. The key null is for the series that it does not name.
const parse_colors = (text = ''): Map<string | null, string> => {
  const colors = new Map<string | null, string>();
  for (const item of text.split(',')) {
    const colon = item.lastIndexOf(':');
    const word = item
      .slice(colon + 1)
      .trim()
      .toLowerCase();
    const color = kNamed.has(word) ? `--c${kNamed.get(word)}` : /^#[0-9a-f]{6}$/.exec(word)?.[0];
    if (color) colors.set(colon < 0 ? null : item.slice(0, colon).trim(), color);
  }
  return colors;
};

// The slot of each series, by panel. It is kept here because a panel is mounted again for each time range.
let page = '';
const panels = new Map<string, Map<string, number>>();

const assign_slots = (panel: string, names: string[], reserved: Set<string>): Map<string, number> => {
  if (page !== location.pathname) panels.clear();
  page = location.pathname;
  const slots = panels.get(panel) ?? new Map<string, number>();
  panels.set(panel, slots);
  const present = new Set(names);
  const palette = [...Array(kColors).keys()].filter((slot) => !reserved.has(style_at(slot).color));
  // A slot beyond the palette repeats a color, so it is given up once the palette suffices.
  for (const [name, slot] of slots)
    if (!palette.includes(slot) && (!present.has(name) || names.length <= palette.length)) slots.delete(name);
  const owners = new Map([...slots].map(([name, slot]) => [slot, name]));
  const take = (name: string, slot: number) => {
    if (owners.has(slot)) slots.delete(owners.get(slot)!);
    owners.set(slot, name);
    slots.set(name, slot);
  };
  for (const name of names.filter((one) => !slots.has(one))) {
    const elsewhere = [...panels.values()]
      .map((other) => other.get(name) ?? -1)
      .find((slot) => palette.includes(slot) && !owners.has(slot));
    if (elsewhere != null) take(name, elsewhere);
  }
  let extra = kColors;
  for (const name of names.filter((one) => !slots.has(one))) {
    while (owners.has(extra)) ++extra;
    take(name, palette.find((slot) => !owners.has(slot)) ?? palette.find((slot) => !present.has(owners.get(slot)!)) ?? extra);
  }
  return slots;
};

const mean_size = (y: (number | null)[]): number => {
  const known = y.filter((value) => value != null);
  return known.reduce((sum, value) => sum + Math.abs(value) / known.length, 0);
};

// `panel` is the title of the panel, or null if each series has its own chart. Larger series get the earlier slots. The largest
// series is solid in any slot, as is one with a chosen color.
export const with_styles = <S extends { name: string; y: (number | null)[] }>(
  series: S[],
  panel: string | null,
  option: string | undefined,
): (S & Style)[] => {
  const chosen = parse_colors(option);
  const ranked = series.map(({ name, y }) => ({ name, size: mean_size(y) })).sort((a, b) => b.size - a.size);
  const names = ranked.map(({ name }) => name).filter((name) => !chosen.has(name));
  const slots = panel == null ? null : assign_slots(panel, names, new Set(chosen.values()));
  return series.map((one) => {
    const { color, dash } = style_at(slots?.get(one.name) ?? 0);
    const is_first = one.name === ranked[0]!.name;
    return {
      ...one,
      color: chosen.get(one.name) ?? chosen.get(null) ?? color,
      dash: is_first || chosen.has(one.name) ? [] : dash,
      is_largest: is_first && panel != null && series.length > 1,
    };
  });
};
