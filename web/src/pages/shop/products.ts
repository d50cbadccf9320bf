// Sums the two newest ten-minute windows of the view `top_products`, so that the table does not reset with each window.
import { number_of } from '../../lib/format.js';
import { time_of } from '../../lib/series.js';
import type { Row } from '../../live/panels.js';

const kRows = 200; // if this limit is reached, only the newest window is shown
const kShown = 8;
export const kProducts = `top_products;order=-window_start;order=-views;limit=${kRows}`;

export interface Product extends Row {
  product_id: string;
  product: string;
  views: number;
  carts: number;
  purchases: number;
}

export const top_products = (rows: Row[]): { since: number | null; products: Product[] } => {
  const windows = [...new Set(rows.map((row) => time_of(row.window_start) ?? 0))].slice(0, rows.length < kRows ? 2 : 1);
  const products = new Map<string, Product>();
  for (const row of rows) {
    if (!windows.includes(time_of(row.window_start) ?? 0)) continue;
    const id = String(row.product_id);
    const sum = products.get(id) ?? { product_id: id, product: String(row.product ?? id), views: 0, carts: 0, purchases: 0 };
    for (const column of ['views', 'carts', 'purchases'] as const) sum[column] += number_of(row[column]) ?? 0;
    products.set(id, sum);
  }
  const sorted = [...products.values()].sort((a, b) => b.views - a.views || (a.product < b.product ? -1 : 1));
  return { since: windows.at(-1) ?? null, products: sorted.slice(0, kShown) };
};
