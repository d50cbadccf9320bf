// The definition of a dashboard as GET /api/dashboards/NAME returns it, and the options of each kind of panel; see
// docs/dashboards.md.
import type { Cell, Column, Role } from '../lib/query.js';

// Values are text, as in a WITH clause: "6", "true", "°C". Use the functions below to read them.
export type Options = Record<string, string>;

export interface Panel {
  kind: Kind;
  title: string;
  options: Options;
  sql: string | null; // optional for text and firings
  uses_time_range?: true; // the node applies it to the query
  is_append_only?: true; // its rows never change or disappear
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
  version: string | null; // null if the user may not see the SQL
  options: Options; // title, time_range, time_zone, links
  time_range_ms?: number | null; // the option time_range; null is all time
  variables: Variable[];
  panels: Panel[];
}

export interface TimeRange {
  from: number; // ms since 1970
  to: number;
}

// An event or a period that is marked on a time axis.
export interface Annotation {
  from: number; // ms since 1970
  to: number | null; // equal to `from` for an event; null if the period has not ended
  label: string;
  href: string;
}

// The props of PanelBody.svelte, which draws a result.
export interface PanelBodyProps {
  kind: Kind;
  title: string; // the accessible name, and the heading of a saved picture
  options: Options;
  sql?: string | null;
  columns: Column[];
  rows: Cell[][]; // replace the array to redraw
  range?: TimeRange | null; // the time axis; by default it fits the rows
  zoom?: (range: TimeRange | 'all') => void; // called after a drag over a time axis
  time_zone?: string; // an IANA name; by default the browser's
  annotations?: Annotation[];
  select?: (row: Cell[], column: number | null) => void; // called for a click or Enter on a value; null stands for the whole row
}

export const kGridColumns = 12;
export const kRowHeight = 40; // px
export const kMaxHeight = 30; // rows

export interface OptionSpec {
  type: 'text' | 'integer' | 'number' | 'boolean' | 'thresholds' | 'columns';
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
  log_scale: { type: 'boolean', label: 'Log scale', help: 'Only values above zero can be drawn.' },
  colors: { type: 'text', label: 'Colors', help: 'For example: errors: red, ok: #2e7d32' },
  stacked: { type: 'boolean', label: 'Stacked', help: 'Draws the series on top of each other.' },
  separate: { type: 'boolean', label: 'Separate axes', help: 'Draws one chart per series, each with its own scale.' },
  time: { type: 'columns', label: 'Time column', help: 'The time of the trend.' },
  axis: { type: 'columns', label: 'Axis column', help: 'The time, number or label of each point.' },
  series: { type: 'columns', label: 'Series columns', help: 'They name the series. Separate them by commas.' },
  values: { type: 'columns', label: 'Value columns', help: 'Separate them by commas.' },
  previous: { type: 'columns', label: 'Previous value', help: 'The column that the value is compared with.' },
  link: { type: 'text', label: 'Linked dashboard', help: 'A click on a value sets its variables that are named like a column.' },
  bars: { type: 'text', label: 'Bars', help: 'The columns that show a bar next to their value, separated by commas.' },
  template: { type: 'text', label: 'Template', help: 'Text in which {{column}} stands for a value.' },
  headline: { type: 'boolean', label: 'Headline', help: 'Shows the text as the sentence at the top of the page.' },
  alert: {
    type: 'text',
    label: 'Alert',
    help: 'The alert whose firings are shown. By default, a list has all alerts, and a chart those that read its data.',
  },
  hide_annotations: { type: 'boolean', label: 'Hide annotations', help: 'Does not mark the firings of alerts.' },
  limit: { type: 'integer', label: 'Limit', help: 'The number of firings.', min: 1, max: 100 },
} as const satisfies Record<string, OptionSpec>;
export type OptionName = keyof typeof kOptions;

// The roles that each of these options assigns.
export const kRoleOptions: Partial<Record<string, Role[]>> = {
  time: ['time'],
  axis: ['time', 'axis'],
  series: ['series'],
  values: ['value'],
  previous: ['previous'],
};

export interface KindSpec {
  label: string;
  component: `${string}Panel`; // a file in kinds/
  time_component?: `${string}Panel`; // replaces it if the result has a time column
  size: [width: number, height: number]; // the default
  options: OptionName[]; // besides those of all kinds; see options_of()
  columns: string; // how result columns are read
  query?: 'optional' | 'none'; // by default it is required
  is_filtered?: true; // by the time range
}

const kSeries = 'A time, then either one numeric column per series, or a series name and a value.';

// src/weir/sql/dashboard_test.cc compares the text of these rows with src/weir/sql/panel_kinds.h, so write the options out.
const kKindRows = {
  number: {
    label: 'Number',
    component: 'NumberPanel',
    size: [3, 4],
    options: ['unit', 'decimals', 'thresholds', 'time', 'series', 'values', 'previous', 'link'],
    columns: 'A value. With a time column, the latest value and its trend; with a second value, the change from it.',
  },
  line: {
    label: 'Line',
    component: 'SeriesPanel',
    size: [6, 8],
    options: [
      'unit',
      'decimals',
      'thresholds',
      'min',
      'max',
      'log_scale',
      'colors',
      'separate',
      'axis',
      'series',
      'values',
      'link',
      'alert',
      'hide_annotations',
    ],
    columns: kSeries,
    is_filtered: true,
  },
  area: {
    label: 'Area',
    component: 'SeriesPanel',
    size: [6, 8],
    options: [
      'unit',
      'decimals',
      'thresholds',
      'min',
      'max',
      'log_scale',
      'colors',
      'separate',
      'stacked',
      'axis',
      'series',
      'values',
      'link',
      'alert',
      'hide_annotations',
    ],
    columns: kSeries,
    is_filtered: true,
  },
  bar: {
    label: 'Bar',
    component: 'BarPanel',
    time_component: 'SeriesPanel',
    size: [6, 8],
    options: [
      'unit',
      'decimals',
      'thresholds',
      'min',
      'max',
      'log_scale',
      'colors',
      'stacked',
      'axis',
      'series',
      'values',
      'link',
      'alert',
      'hide_annotations',
    ],
    columns: 'A label or a time, then either one numeric column per series, or a series name and a value.',
  },
  funnel: {
    label: 'Funnel',
    component: 'FunnelPanel',
    size: [6, 6],
    options: ['unit', 'decimals', 'axis', 'values', 'link'],
    columns: 'One row with a numeric column per step, or one row per step with its name and value.',
  },
  heatmap: {
    label: 'Heatmap',
    component: 'HeatmapPanel',
    size: [6, 8],
    options: [
      'unit',
      'decimals',
      'thresholds',
      'min',
      'max',
      'log_scale',
      'axis',
      'series',
      'values',
      'link',
      'alert',
      'hide_annotations',
    ],
    columns: 'A time or a label for the columns, a label for the rows, and a value; or one numeric column per row.',
    is_filtered: true,
  },
  table: {
    label: 'Table',
    component: 'TablePanel',
    size: [6, 8],
    options: ['unit', 'decimals', 'units', 'thresholds', 'bars', 'series', 'values', 'link'],
    columns: 'Any columns.',
  },
  text: {
    label: 'Text',
    component: 'TextPanel',
    size: [6, 3],
    options: ['template', 'headline', 'units', 'decimals'],
    columns: 'The first row provides the values of the template.',
    query: 'optional',
  },
  firings: {
    label: 'Recent firings',
    component: 'FiringsPanel',
    size: [4, 8],
    options: ['alert', 'limit', 'template'],
    columns: 'No query.',
    query: 'none',
  },
} satisfies Record<string, KindSpec>;

export type Kind = keyof typeof kKindRows;
export const kKindSpecs: Record<Kind, KindSpec> = kKindRows;
export const kKinds = Object.keys(kKindRows) as Kind[];

export const needs_query = (kind: Kind): boolean => kKindSpecs[kind].query == null;
export const options_of = (kind: Kind): OptionName[] => ['width', 'height', 'description', ...kKindSpecs[kind].options];

export const number_option = (options: Options, name: OptionName): number | null => {
  const text = options[name]?.trim();
  return text && Number.isFinite(Number(text)) ? Number(text) : null;
};
export const flag_option = (options: Options, name: OptionName): boolean => /^(true|on|yes|1)$/i.test(options[name] ?? '');

export const size_of = ({ kind, options }: Pick<Panel, 'kind' | 'options'>): { width: number; height: number } => ({
  width: number_option(options, 'width') ?? kKindSpecs[kind].size[0],
  height: number_option(options, 'height') ?? kKindSpecs[kind].size[1],
});

export interface Threshold {
  operator: '>' | '>=' | '<' | '<=';
  value: number;
  exact: number | string; // text if `value` may have lost digits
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
    exact: item![2]!.length > 15 ? item![2]!.replace('+', '') : Number(item![2]),
    level: (item![3] ?? (i ? 'critical' : 'warning')) as Threshold['level'],
  }));
};
