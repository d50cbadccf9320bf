// The definition of a dashboard as GET /api/dashboards/NAME returns it, and the options of each kind of panel; see
// docs/dashboards.md.
import type { Cell, Column } from '../lib/query.js';

export const kKinds = ['number', 'line', 'area', 'bar', 'funnel', 'heatmap', 'table', 'text', 'firings'] as const;
export type Kind = (typeof kKinds)[number];

// Values are text, as in a WITH clause: "6", "true", "°C". Use the functions below to read them.
export type Options = Record<string, string>;

export interface Panel {
  kind: Kind;
  title: string;
  options: Options;
  sql: string | null; // optional for text and firings
}
export interface Variable {
  name: string;
  type: string | null;
  default: string | null;
  sql: string | null; // the query that lists the choices
}
export interface Dashboard {
  name: string;
  unit: string | null;
  sql: string;
  options: Options; // title, time_range
  time_range_ms?: number | null; // the option time_range; null is all time
  variables: Variable[];
  panels: Panel[];
}

export interface TimeRange {
  from: number; // ms since 1970
  to: number;
}

// The props of PanelBody.svelte, which draws a result.
export interface PanelBodyProps {
  kind: Kind;
  title: string; // the accessible name, and the heading of a saved picture
  options: Options;
  columns: Column[];
  rows: Cell[][]; // replace the array to redraw
  range?: TimeRange | null; // the time axis; by default it fits the rows
  zoom?: (range: TimeRange) => void; // called after a drag over a time axis
}

export const kGridColumns = 12;
export const kRowHeight = 40; // px
export const kMaxHeight = 30; // rows

export interface OptionSpec {
  type: 'text' | 'integer' | 'number' | 'boolean' | 'thresholds';
  label: string;
  help: string;
  min?: number;
  max?: number;
}

export const kOptions = {
  width: { type: 'integer', label: 'Width', help: 'Columns of the 12-column grid.', min: 1, max: kGridColumns },
  height: { type: 'integer', label: 'Height', help: 'Rows of 40 pixels.', min: 2, max: kMaxHeight },
  description: { type: 'text', label: 'Description', help: 'Shown next to the title.' },
  unit: { type: 'text', label: 'Unit', help: 'Any text, such as °C, % or €. The units bytes, ms and seconds are scaled.' },
  units: { type: 'text', label: 'Units by column', help: 'For example: price: €, size: bytes' },
  decimals: { type: 'integer', label: 'Decimals', help: 'Digits after the decimal point.', min: 0, max: 10 },
  thresholds: { type: 'thresholds', label: 'Thresholds', help: 'For example: > 70 warning, > 90 critical, < 5 warning' },
  min: { type: 'number', label: 'Minimum', help: 'The lower end of the scale.' },
  max: { type: 'number', label: 'Maximum', help: 'The upper end of the scale.' },
  stacked: { type: 'boolean', label: 'Stacked', help: 'Draws the series on top of each other.' },
  separate: { type: 'boolean', label: 'Separate axes', help: 'Draws one chart per series, each with its own scale.' },
  bars: { type: 'text', label: 'Bars', help: 'The columns that show a bar next to their value, separated by commas.' },
  template: { type: 'text', label: 'Template', help: 'Text in which {{column}} stands for a value.' },
  headline: { type: 'boolean', label: 'Headline', help: 'Shows the text as the sentence at the top of the page.' },
  alert: { type: 'text', label: 'Alert', help: 'The alert whose firings are listed. By default, all alerts.' },
  limit: { type: 'integer', label: 'Limit', help: 'The number of firings.', min: 1, max: 100 },
} as const satisfies Record<string, OptionSpec>;
export type OptionName = keyof typeof kOptions;

export interface KindSpec {
  label: string;
  columns: string; // how result columns are read
  needs_query: boolean;
  width: number; // defaults
  height: number;
  options: OptionName[];
}

const kCommon: OptionName[] = ['width', 'height', 'description'];
const kValues: OptionName[] = [...kCommon, 'unit', 'decimals'];
const kScaled: OptionName[] = [...kValues, 'thresholds', 'min', 'max'];
const kSeries = 'A time, then either one numeric column per series, or a series name and a value.';

const kind = (
  label: string,
  width: number,
  height: number,
  options: OptionName[],
  columns: string,
  needs_query = true,
): KindSpec => ({
  label,
  columns,
  needs_query,
  width,
  height,
  options,
});

export const kKindSpecs: Record<Kind, KindSpec> = {
  number: kind(
    'Number',
    3,
    4,
    [...kValues, 'thresholds'],
    'A value. With a time column, the latest value and its trend; with a second value, the change from it.',
  ),
  line: kind('Line', 6, 8, [...kScaled, 'separate'], kSeries),
  area: kind('Area', 6, 8, [...kScaled, 'separate', 'stacked'], kSeries),
  bar: kind(
    'Bar',
    6,
    8,
    [...kScaled, 'stacked'],
    'A label or a time, then either one numeric column per series, or a series name and a value.',
  ),
  funnel: kind('Funnel', 6, 6, kValues, 'One row with a numeric column per step, or one row per step with its name and value.'),
  heatmap: kind(
    'Heatmap',
    6,
    8,
    kScaled,
    'A time or a label for the columns, a label for the rows, and a value; or one numeric column per row.',
  ),
  table: kind('Table', 6, 8, [...kValues, 'units', 'thresholds', 'bars'], 'Any columns.'),
  text: kind(
    'Text',
    6,
    3,
    [...kCommon, 'template', 'headline', 'units', 'decimals'],
    'The first row provides the values of the template.',
    false,
  ),
  firings: kind('Recent firings', 4, 8, [...kCommon, 'alert', 'limit', 'template'], 'No query.', false),
};

export const number_option = (options: Options, name: OptionName): number | null => {
  const text = options[name]?.trim();
  return text && Number.isFinite(Number(text)) ? Number(text) : null;
};
export const flag_option = (options: Options, name: OptionName): boolean => /^(true|on|yes|1)$/i.test(options[name] ?? '');

export const size_of = ({ kind, options }: Pick<Panel, 'kind' | 'options'>): { width: number; height: number } => ({
  width: number_option(options, 'width') ?? kKindSpecs[kind].width,
  height: number_option(options, 'height') ?? kKindSpecs[kind].height,
});

export interface Threshold {
  operator: '>' | '>=' | '<' | '<=';
  value: number;
  level: 'warning' | 'critical';
}

const kThreshold = /^(>=|<=|>|<)?\s*([-+]?(?:\d+\.?\d*|\.\d+))\s*(warning|critical)?$/;

// Parses a list of "[operator] number [level]". The default operator is >=. The default level is warning for the first item and
// critical for the others. Returns null if the text is invalid.
export const parse_thresholds = (text: string | undefined): Threshold[] | null => {
  if (!text?.trim()) return [];
  const items = text.split(',').map((item) => kThreshold.exec(item.trim()));
  if (items.includes(null)) return null;
  return items.map((item, i) => ({
    operator: (item![1] ?? '>=') as Threshold['operator'],
    value: Number(item![2]),
    level: (item![3] ?? (i ? 'critical' : 'warning')) as Threshold['level'],
  }));
};
