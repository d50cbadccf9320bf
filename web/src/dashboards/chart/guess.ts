// Chooses how to draw and to sort a query result. Pure.
import type { Cell, Column } from '../../lib/query.js';
import { quoted } from '../../lib/names.js';
import { kKinds, needs_query, type Kind } from '../model.js';
import { columns_with, is_numeric, is_time } from '../values.js';

const kBarsMax = 100;

export const kResultKinds = kKinds.filter(needs_query);

// `columns` are described as those of a table.
export const guess_kind = (columns: Column[], rows: Cell[][]): Kind => {
  const values = columns_with(columns, 'value');
  if (!values.length) return 'table';
  if (columns.some(is_time) || (rows.length > kBarsMax && columns.every(is_numeric))) return 'line';
  if (values.length === columns.length) return rows.length > 1 ? 'line' : values.length > 1 ? 'table' : 'number';
  return rows.length <= kBarsMax && columns.length - values.length <= 2 ? 'bar' : 'table';
};

// The ORDER BY clause that sorts a view as `keys` sort its query, or null if a key is not one of the view's columns. An aggregate
// such as count(*) names its column.
export const order_on_view = (keys: string, columns: Column[]): string | null => {
  if (!keys) return '';
  const translated = keys.split(',').map((key) => {
    const [, word = '', name, rest] =
      /^\s*(?:\w+\.)?(?:(\w+)(?:\([^()]*\))?|"([^"]+)")((?:\s+(?:asc|desc|nulls|first|last))*)\s*$/i.exec(key) ?? [];
    const found = columns.filter((column, i) => column.name === (name ?? word.toLowerCase()) || String(i + 1) === word);
    return found.length === 1 ? quoted(found[0]!.name) + rest! : null;
  });
  return translated.includes(null) ? null : ` ORDER BY ${translated.join(', ')}`;
};
