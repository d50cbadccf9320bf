// Draws series as lines, areas or vertical bars, with their axes and thresholds.
import { theme } from '../../lib/theme.svelte.js';
import { format_number, is_scaled_unit, type Format } from '../figures.js';
import type { Threshold, TimeRange } from '../model.js';
import { extent_of, kSumHint, nearest, point_at, spacing_of, type ChartData, type Series } from '../series.js';
import { threshold_text, tone_of } from '../values.js';
import type { Style } from './colors.js';
import {
  horizontal_axis,
  kAxisHeight,
  point_text,
  set_font,
  type Axis,
  type Box,
  type Drawing,
  type Surface,
} from './drawing.js';
import { log_scale, number_scale, share_of, type Scale } from './ticks.js';

export interface SeriesChart {
  data: ChartData;
  series: (Series & Style)[]; // those to draw; aligned if they are stacked
  mark: 'line' | 'area' | 'bar';
  stacked: boolean;
  is_log: boolean;
  range: TimeRange | null;
  format: Format;
  thresholds: Threshold[];
  min: number | null;
  max: number | null;
  axis: boolean; // whether to label the horizontal axis
  gutter: number | null; // px for the value labels; by default as many as they need
}

const kMaxTipLines = 8;
const kGap = 2.5; // a line is interrupted where regular points are this many steps apart

// The lower and upper end of each point.
interface Band {
  base: number[];
  top: (number | null)[];
}
const bands_of = ({ series, stacked }: SeriesChart): Band[] => {
  const [above, below]: [number[], number[]] = [[], []];
  return series.map(({ y }) => {
    if (!stacked) return { base: [], top: y };
    const base = y.map((value, i) => ((value ?? 0) < 0 ? below : above)[i] ?? 0);
    return { base, top: y.map((value, i) => (value == null ? null : ((value < 0 ? below : above)[i] = base[i]! + value))) };
  });
};

// The index ranges of the points that are connected.
const runs_of = (x: number[], y: (number | null)[]): [number, number][] => {
  const { step, regular } = spacing_of(x);
  const runs: [number, number][] = [];
  y.forEach((value, i) => {
    if (value == null) return;
    if (i && y[i - 1] != null && !(regular && x[i]! - x[i - 1]! > kGap * step)) runs.at(-1)![1] = i;
    else runs.push([i, i]);
  });
  return runs;
};

const tick_labels = ({ ticks }: Scale, format: Format, with_unit: boolean): string[] => {
  const unit = is_scaled_unit(format.unit) || (with_unit && format.unit.length <= 4) ? format.unit : '';
  const labels = (is_exact: boolean) =>
    ticks.map((tick) => format_number(tick, { unit, decimals: null, limits: is_exact ? [tick] : [] }, true));
  return labels(!is_scaled_unit(unit) || new Set(labels(false)).size < ticks.length);
};

interface Frame {
  context: CanvasRenderingContext2D;
  box: Box;
  axis: Axis;
  py: (y: number) => number;
}

const draw_line = (
  { context, axis, py }: Frame,
  { x, color, dash }: SeriesChart['series'][number],
  { base, top }: Band,
  fill: string | null,
) => {
  const dot = (i: number, radius: number) => {
    context.beginPath();
    context.arc(axis.px(x[i]!), py(top[i]!), radius, 0, 7);
    context.fillStyle = theme.color(color);
    context.fill();
  };
  context.strokeStyle = theme.color(color);
  context.setLineDash(dash);
  const runs = runs_of(x, top);
  for (const [first, last] of runs) {
    const path = new Path2D();
    for (let i = first; i <= last; ++i) path.lineTo(axis.px(x[i]!), py(top[i]!));
    if (fill) {
      const area = new Path2D(path);
      for (let i = last; i >= first; --i) area.lineTo(axis.px(x[i]!), py(base[i] ?? 0));
      context.fillStyle = fill;
      context.fill(area);
    }
    context.stroke(path);
    if (first === last) dot(first, 2);
  }
  if (runs.length) dot(runs.at(-1)![1], 2.6);
};

// px: the width of the bars of one point
const group_width = (axis: Axis, slots: number): number => Math.min(64 * slots, axis.band * 0.8);

const draw_bars = (
  { context, axis, py }: Frame,
  { x, color }: SeriesChart['series'][number],
  { base, top }: Band,
  slot: number,
  slots: number,
) => {
  const whole = group_width(axis, slots);
  context.fillStyle = theme.color(color);
  top.forEach((value, i) => {
    if (value == null) return;
    const [from, to] = [py(base[i] ?? 0), py(value)];
    const height = Math.max(1, Math.abs(from - to) - (base[i] ? 1 : 0)); // stacked segments are a pixel apart
    context.fillRect(axis.px(x[i]!) + whole * (slot / slots - 0.5), Math.min(from, to), Math.max(1, whole / slots - 0.5), height);
  });
};

const draw_threshold = ({ context, box, py }: Frame, threshold: Threshold, format: Format) => {
  const y = Math.round(py(threshold.value)) + 0.5;
  if (y < box.top || y > box.bottom + 1) return;
  const text = threshold_text(threshold, format);
  const text_y = y - 16 < box.top ? y + 9 : y - 8;
  context.fillStyle = theme.color('--bg', 0.85);
  context.fillRect(box.left, text_y - 7, context.measureText(text).width + 8, 14);
  context.fillStyle = context.strokeStyle = theme.color(`--${tone_of(threshold)}`);
  context.fillText(text, box.left + 4, text_y);
  context.lineWidth = 1;
  context.setLineDash(threshold.level === 'critical' ? [12, 3] : [4, 4]);
  context.stroke(new Path2D(`M${box.left} ${y}H${box.right}`));
};

const drawing_of = (
  { box, axis, py }: Frame,
  { data, series, mark, stacked, format, thresholds }: SeriesChart,
  bands: Band[],
): Drawing => ({
  box,
  axis,
  stops: data.x.map(axis.px),
  lanes: series.length,
  y_of: (stop, lane) => {
    const { x } = series[lane]!;
    const i = nearest(x, data.x[stop]!);
    const top = x[i] === data.x[stop] ? bands[lane]!.top[i] : null;
    return top == null ? null : Math.min(box.bottom, Math.max(box.top, py(top)));
  },
  lane_at: (stop, x, y) => {
    if (stacked)
      return bands.findIndex(({ base, top }) => top[stop] != null && (y - py(base[stop]!)) * (y - py(top[stop]!)) <= 0);
    const whole = group_width(axis, series.length);
    if (mark !== 'bar' || whole < series.length) return -1;
    return Math.max(0, Math.min(series.length - 1, Math.floor(((x - axis.px(data.x[stop]!)) / whole + 0.5) * series.length)));
  },
  origin_of: (stop, lane) => point_at(series[lane]!, data.x[stop]!)?.origin ?? null,
  describe: (stop, lane) => {
    const first = Math.max(0, Math.min(lane - kMaxTipLines / 2, series.length - kMaxTipLines));
    const lines = series.slice(first, first + kMaxTipLines).map((one) => ({
      text: point_text(one, data.x[stop]!, format, thresholds),
      swatch: { of: one, filled: mark === 'bar' || stacked },
    }));
    const more = series.length > kMaxTipLines ? [{ text: `and ${series.length - kMaxTipLines} more` }] : [];
    if (point_at(series[lane]!, data.x[stop]!)?.origin === null) more.push({ text: kSumHint });
    return { heading: axis.name(data.x[stop]!), lines: [...lines, ...more], current: lane - first };
  },
});

export const draw_series = ({ context, width, height }: Surface, chart: SeriesChart): Drawing => {
  const { data, series, mark, format, is_log } = chart;
  const thresholds = chart.thresholds.filter(({ value }) => !is_log || value > 0);
  const bands = bands_of(chart);
  const ends = [...bands.flatMap(({ top }) => extent_of(top).filter(Number.isFinite)), ...thresholds.map(({ value }) => value)];
  const [least, most] = extent_of(mark === 'line' || is_log ? ends : [...ends, 0]);
  const box = { left: 0, top: 8, right: width, bottom: height - (chart.axis ? kAxisHeight : 1) };
  const scale = (is_log ? log_scale : number_scale)(least, most, Math.max(2, (box.bottom - box.top) / 44), chart.min, chart.max);
  const labels = tick_labels(scale, format, chart.gutter == null);
  set_font(context);
  box.right -= chart.gutter ?? Math.max(0, ...labels.map((label) => context.measureText(label).width)) + 10;
  const py = (y: number) => box.bottom - share_of(y, scale, is_log) * (box.bottom - box.top);
  const axis = horizontal_axis(data, chart.range, box, mark === 'bar');
  const frame = { context, box, axis, py };

  scale.ticks.forEach((tick, i) => {
    context.fillStyle = theme.color(tick ? '--line' : '--edge');
    context.fillRect(box.left, Math.round(py(tick)), box.right - box.left, 1);
    context.fillStyle = theme.color('--muted');
    if (tick || scale.min < 0) context.fillText(labels[i]!, box.right + 8, Math.min(py(tick), height - 6), width - box.right - 8);
  });
  context.fillStyle = theme.color('--edge');
  context.fillRect(box.left, box.bottom, box.right - box.left, 1);
  if (chart.axis) axis.draw(context);

  context.save();
  context.clip(new Path2D(`M${box.left} ${box.top - 4}H${box.right + 4}V${box.bottom + 3}H${box.left}Z`));
  context.lineJoin = 'round';
  series.forEach((one, i) => {
    if (mark === 'bar') return draw_bars(frame, one, bands[i]!, chart.stacked ? 0 : i, chart.stacked ? 1 : series.length);
    context.lineWidth = one.is_largest && !chart.stacked ? 2.25 : series.length > 25 ? 1 : 1.5;
    const tint = theme.color(one.color, chart.stacked ? 0.55 : 0.4 / Math.max(3, series.length));
    draw_line(frame, one, bands[i]!, mark === 'area' ? tint : null);
  });
  for (const threshold of thresholds) draw_threshold(frame, threshold, format);
  context.restore();

  return drawing_of(frame, chart, bands);
};
