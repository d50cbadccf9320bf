// What the charts that are drawn on a canvas have in common: their interface to Plot.svelte, their styles and the horizontal axis.
import { theme } from '../../lib/theme.svelte.js';
import type { TimeRange } from '../model.js';
import { spacing_of, type ChartData } from '../series.js';
import { format_number } from '../values.js';
import { is_midnight, kDay, number_scale, point_time, time_ticks } from './ticks.js';

export interface Surface {
  context: CanvasRenderingContext2D;
  width: number; // CSS pixels
  height: number;
}
export interface Box {
  left: number;
  top: number;
  right: number;
  bottom: number;
}

// The result of drawing a chart. The cursor is at one of the `stops` and on one of the lanes: a series, or a row of a heatmap.
export interface Drawing {
  box: Box;
  stops: number[]; // px, ascending
  lanes: number;
  y_of: (stop: number, lane: number) => number | null; // px
  describe: (stop: number, lane: number) => { heading: string; lines: string[]; current: number };
  time_at: ((px: number) => number) | null;
}

// Five colors and five dashes give 25 distinct lines.
const kDashes = [[], [6, 3], [2, 2], [10, 3, 2, 3], [1, 3]];
export const series_style = (index: number): { color: string; dash: number[] } => ({
  color: `--c${(index % 5) + 1}`,
  dash: kDashes[(index + Math.floor(index / 5)) % 5]!,
});

export const kAxisHeight = 20; // px
const kTickWidth = 84; // px per label

export const set_font = (context: CanvasRenderingContext2D): void => {
  context.font = `12px ${getComputedStyle(document.body).fontFamily}`;
  context.textBaseline = 'middle';
  context.textAlign = 'left';
  context.fillStyle = theme.color('--muted');
};

export const shortened = (context: CanvasRenderingContext2D, text: string, width: number): string => {
  if (context.measureText(text).width <= width) return text;
  const letters = [...text].slice(0, Math.ceil(width / 3));
  while (letters.length > 1 && context.measureText(letters.join('') + '…').width > width) letters.pop();
  return letters.join('') + '…';
};

export interface Axis {
  px: (x: number) => number;
  band: number; // px between neighbouring points
  name: (x: number) => string;
  time_at: Drawing['time_at'];
  draw: (context: CanvasRenderingContext2D) => void;
}

// With `banded`, the axis leaves room for a bar or a cell around each point.
export const horizontal_axis = (data: ChartData, range: TimeRange | null, box: Box, banded: boolean): Axis => {
  const is_time = data.axis === 'time';
  const is_dates = is_time && !range && data.x.every(is_midnight);
  const step = data.axis === 'label' ? 1 : spacing_of(data.x).step || (is_dates ? kDay : is_time ? 60_000 : 1);
  let [from, to] = is_time && range ? [range.from, range.to] : [data.x[0] ?? 0, data.x.at(-1) ?? 0];
  if (banded || data.axis === 'label' || from === to)
    [from, to] = [Math.min(from, (data.x[0] ?? from) - step / 2), Math.max(to, (data.x.at(-1) ?? to) + step / 2)];
  const width = box.right - box.left;
  const px = (x: number) => box.left + ((x - from) / (to - from)) * width;
  const band = (step / (to - from)) * width;
  const name = (x: number) => (is_time ? point_time(x) : (data.labels[x] ?? format_number(x, { unit: '', decimals: null })));

  const ticks = (context: CanvasRenderingContext2D): { at: number; text: string }[] => {
    if (is_time) return time_ticks(from, to, Math.min(width / kTickWidth, is_dates ? Math.ceil((to - from) / kDay) : Infinity));
    if (data.axis === 'number')
      return number_scale(from, to, Math.max(1, width / kTickWidth), from, to).ticks.map((at) => ({ at, text: name(at) }));
    const longest = data.labels.slice(0, 100).reduce((most, label) => Math.max(most, context.measureText(label).width), 0);
    const every = Math.ceil(Math.min(kTickWidth, longest + 12) / band);
    return data.x.filter((x) => x % every === 0).map((at) => ({ at, text: shortened(context, name(at), every * band - 8) }));
  };
  const draw = (context: CanvasRenderingContext2D) => {
    for (const { at, text } of ticks(context)) {
      const [x, half] = [Math.round(px(at)), context.measureText(text).width / 2];
      context.fillStyle = theme.color('--edge');
      context.fillRect(x, box.bottom, 1, 4);
      context.fillStyle = theme.color('--muted');
      if (x >= half && x + half <= context.canvas.clientWidth) context.fillText(text, x - half, box.bottom + 13);
    }
  };
  return { px, band, name, draw, time_at: is_time ? (at) => from + ((at - box.left) / width) * (to - from) : null };
};
