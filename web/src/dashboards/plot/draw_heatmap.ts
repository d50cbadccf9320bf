// Draws a heatmap with a row per series, and its color scale. A cell without a value is empty.
import { theme } from '../../lib/theme.svelte.js';
import { format_number, type Format } from '../figures.js';
import type { Threshold, TimeRange } from '../model.js';
import { extent_of, point_at, type ChartData } from '../series.js';
import { exceeded, threshold_text, tone_of } from '../values.js';
import { horizontal_axis, kAxisHeight, point_text, set_font, shortened, type Drawing, type Surface } from './drawing.js';
import { share_of } from './ticks.js';

export interface Heatmap {
  data: ChartData;
  range: TimeRange | null;
  is_log: boolean;
  format: Format;
  thresholds: Threshold[];
  min: number | null;
  max: number | null;
}

const kLine = 16; // px
const kKeyWidth = 80; // px

const shade = (share: number): string => theme.color('--water', 0.1 + 0.9 * Math.min(1, Math.max(0, share)));

// A cell beyond a threshold has a triangle for a warning and a diamond for a critical value.
const draw_cell = (
  context: CanvasRenderingContext2D,
  x: number,
  y: number,
  width: number,
  height: number,
  color: string | Threshold,
) => {
  context.fillStyle = typeof color === 'string' ? color : theme.color(`--${tone_of(color)}`);
  context.fillRect(x - width / 2, y - height / 2, width, height);
  const r = Math.min(4, width / 2, height / 2);
  if (typeof color === 'string' || r < 2) return;
  context.fillStyle = theme.color('--bg');
  context.fill(
    new Path2D(
      `M${x} ${y - r}` + (color.level === 'critical' ? `l${r} ${r}l${-r} ${r}l${-r} ${-r}z` : `l${r} ${2 * r}h${-2 * r}z`),
    ),
  );
};

const draw_key = ({ context, width, height }: Surface, { format, thresholds, is_log }: Heatmap, least: number, most: number) => {
  const y = height - kLine / 2;
  let x = 0;
  const write = (text: string) => {
    context.fillStyle = theme.color('--muted');
    context.fillText(shortened(context, text, Math.max(10, width - x)), x, y);
    x += context.measureText(text).width + 6;
  };
  write(format_number(least, format, true));
  for (let i = 0; i < kKeyWidth; i += 8) draw_cell(context, Math.round(x) + i + 4, y, 8, 8, shade(i / (kKeyWidth - 8)));
  x += kKeyWidth + 6;
  write(format_number(most, format, true) + (is_log ? ' (log scale)' : ''));
  for (const threshold of thresholds) {
    draw_cell(context, x + 14, y, 12, 12, threshold);
    x += 24;
    write(threshold_text(threshold, format));
  }
};

export const draw_heatmap = (surface: Surface, heatmap: Heatmap): Drawing => {
  const { context, width, height } = surface;
  const { data, format, thresholds } = heatmap;
  const { series } = data;
  set_font(context);
  const gutter = Math.min(width / 3, Math.max(...series.map(({ name }) => context.measureText(name).width))) + 8;
  const box = { left: Math.ceil(gutter), top: 0, right: width, bottom: height - kAxisHeight - kLine - 4 };
  const axis = horizontal_axis(data, heatmap.range, box, true);
  const lane_height = box.bottom / series.length;
  const middle = (lane: number) => (lane + 0.5) * lane_height;
  const extent = extent_of(series.flatMap(({ y }) => y));
  const [least, most] = [heatmap.min ?? extent[0], heatmap.max ?? extent[1]];
  const inner = (size: number) => Math.max(1, size > 5 ? size - 1 : size);

  const every = Math.ceil(kLine / lane_height);
  series.forEach(({ name, x, y, points }, lane) => {
    context.fillStyle = theme.color('--muted');
    if (lane % every === every >> 1) context.fillText(shortened(context, name, gutter - 7), 0, middle(lane));
    y.forEach((value, i) => {
      if (value == null) return;
      const color =
        exceeded(points[i]?.figure, thresholds) ??
        shade(most > least ? share_of(value, { min: least, max: most }, heatmap.is_log) : 0.5);
      draw_cell(context, axis.px(x[i]!), middle(lane), inner(axis.band), inner(lane_height), color);
    });
  });
  axis.draw(context);
  if (least <= most) draw_key(surface, heatmap, least, most);

  return {
    box,
    stops: data.x.map(axis.px),
    lanes: series.length,
    axis,
    y_of: (_stop, lane) => middle(lane),
    origin_of: (stop, lane) => point_at(series[lane]!, data.x[stop]!)?.origin ?? null,
    describe: (stop, lane) => ({
      heading: axis.name(data.x[stop]!),
      lines: [{ text: point_text(series[lane]!, data.x[stop]!, format, thresholds) }],
      current: 0,
    }),
  };
};
