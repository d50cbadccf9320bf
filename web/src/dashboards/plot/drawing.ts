// What the charts that are drawn on a canvas have in common: their interface to Plot.svelte and the horizontal axis.
import { theme } from '../../lib/theme.svelte.js';
import { format_number, type Format } from '../figures.js';
import type { Threshold, TimeRange } from '../model.js';
import type { Origin } from '../selectable.js';
import { label_at, point_at, spacing_of, type ChartData, type Series } from '../series.js';
import { exceeded } from '../values.js';
import type { Style } from './colors.js';
import { length_of, number_scale, time_ticks } from './ticks.js';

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
  lane_at?: (stop: number, x: number, y: number) => number; // the bar or area at a pixel, or -1 for the nearest point
  describe: (stop: number, lane: number) => { heading: string; lines: Line[]; current: number };
  origin_of: (stop: number, lane: number) => Origin | null;
  axis: Axis;
}
export interface Line {
  text: string;
  swatch?: { of: Style; filled: boolean };
}

// A line of the tooltip.
export const point_text = (series: Series, x: number, format: Format, thresholds: Threshold[]): string => {
  const figure = point_at(series, x)?.figure;
  const level = exceeded(figure, thresholds)?.level;
  return `${series.name}: ${format_number(figure, format)}${level ? ` (${level})` : ''}`;
};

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
  time_at: ((px: number) => number) | null;
  span: TimeRange; // without a time range, it includes the interval that the last point begins
  draw: (context: CanvasRenderingContext2D) => void;
}

// With `banded`, the axis leaves room for a bar or a cell around each point.
export const horizontal_axis = (data: ChartData, range: TimeRange | null, box: Box, banded: boolean): Axis => {
  const is_time = data.axis === 'time';
  const step = data.axis === 'label' ? 1 : spacing_of(data.x).step || (is_time ? length_of(data.calendar) || 60_000 : 1);
  let [from, to] = is_time && range ? [range.from, range.to] : [data.x[0] ?? 0, data.x.at(-1) ?? 0];
  // The point of an interval that overlaps the range can be outside of it.
  [from, to] = [Math.min(from, data.x[0] ?? from), Math.max(to, data.x.at(-1) ?? to)];
  if (range && from < range.from && data.x.length === 1) from -= (to - from) / 20; // the edge would cut a single dot
  if (banded || data.axis === 'label' || from === to)
    [from, to] = [Math.min(from, (data.x[0] ?? from) - step / 2), Math.max(to, (data.x.at(-1) ?? to) + step / 2)];
  const width = box.right - box.left;
  const px = (x: number) => box.left + ((x - from) / (to - from)) * width;
  const band = (step / (to - from)) * width;
  const name = (x: number) => label_at(data, x);

  const ticks = (context: CanvasRenderingContext2D): { at: number; text: string }[] => {
    if (is_time) return time_ticks(from, to, width / kTickWidth, data.calendar);
    if (data.axis === 'number') {
      const is_whole = data.x.every(Number.isInteger);
      const { ticks: all } = number_scale(from, to, Math.max(1, width / kTickWidth), from, to);
      return all.filter((at) => !is_whole || Number.isInteger(at)).map((at) => ({ at, text: name(at) }));
    }
    const longest = data.labels.slice(0, 100).reduce((most, label) => Math.max(most, context.measureText(label).width), 0);
    const every = Math.ceil(Math.min(kTickWidth, longest + 12) / band);
    return data.x.filter((x) => x % every === 0).map((at) => ({ at, text: shortened(context, name(at), every * band - 8) }));
  };
  const draw = (context: CanvasRenderingContext2D) => {
    let free = 0; // px: where the next label may begin
    for (const { at, text } of ticks(context)) {
      const [x, half] = [Math.round(px(at)), context.measureText(text).width / 2];
      context.fillStyle = theme.color('--edge');
      context.fillRect(x, box.bottom, 1, 4);
      context.fillStyle = theme.color('--muted');
      const left = x === box.left ? Math.max(0, x - half) : x - half;
      if (left < free || x + half > context.canvas.clientWidth) continue;
      context.fillText(text, left, box.bottom + 13);
      free = left + 2 * half + 4;
    }
  };
  const span = { from, to: range ? to : Math.max(to, (data.x.at(-1) ?? to) + step) };
  return { px, span, band, name, draw, time_at: is_time ? (at) => from + ((at - box.left) / width) * (to - from) : null };
};
