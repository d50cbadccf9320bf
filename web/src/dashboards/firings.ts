// The live rows of a firings panel, and their form as a table.
import type { Firing } from '../lib/firing.js';
import type { Cell, Column } from '../lib/query.js';
import { number_option, type Options } from './model.js';

const kDefaultLimit = 5;

export const firings_panel = (options: Options): string =>
  `~firings${options.alert ? `;where=alert:${options.alert}` : ''};order=-triggered_at;order=-id;limit=${number_option(options, 'limit') ?? kDefaultLimit}`;

export const kFiringColumns: Column[] = [
  { name: 'id', type: 'text' },
  { name: 'triggered_at', type: 'timestamp with time zone' },
  { name: 'alert', type: 'text' },
  { name: 'state', type: 'text' },
  { name: 'row', type: 'jsonb' },
];

export const firing_cells = ({ id, triggered_at, alert, state, row }: Firing): Cell[] => [
  id,
  new Date(triggered_at).toISOString(),
  alert,
  state,
  JSON.stringify(row),
];
