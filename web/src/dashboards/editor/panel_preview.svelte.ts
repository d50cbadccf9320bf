// Runs the query of an unsaved panel, with the variables and the time range of its dashboard.
import { parse_error_position, place_of } from '../../lib/error_position.js';
import { kRoleOptions, type Panel } from '../model.js';
import { DashboardData, type PanelData } from '../panel_data.svelte.js';
import { print_dashboard, with_option, type Definition } from './statement.js';
import { trim_query } from '../../lib/tokens.js';

// A dashboard with only this panel. It does not depend on the panel's title and size, which need no new result.
export const preview_statement = ({ options, variables }: Definition, panel: Panel): string =>
  print_dashboard(
    {
      name: 'preview',
      options: with_option(options, 'title', ''),
      variables,
      panels: [
        {
          kind: panel.kind,
          title: 'Preview',
          options: Object.fromEntries(Object.entries(panel.options).filter(([name]) => kRoleOptions[name])),
          sql: panel.sql,
        },
      ],
    },
    true,
  );

export class PanelPreview {
  readonly statement: string;
  readonly #data = new DashboardData();

  constructor(statement: string, stop: AbortSignal) {
    this.statement = statement;
    void this.#data.preview(statement, {}, stop);
  }

  get result(): PanelData | null {
    return this.#data.panel(0);
  }
  get time_zone(): string | undefined {
    return this.#data.definition?.options.time_zone;
  }
  get error(): string | null {
    return this.#data.error ?? this.result?.error ?? null;
  }
  get is_done(): boolean {
    return this.error != null || this.result != null;
  }

  // Where the statement's error is in `query`, the text as it was typed.
  error_range(query: string): [number, number] | null {
    const position = parse_error_position(this.#data.error ?? '');
    const start = this.statement.lastIndexOf(trim_query(query));
    if (!position || start < 0) return null;
    const shift = query.length - query.trimStart().length - start;
    const [from, to] = place_of(this.statement, position);
    return from >= start && to + shift <= query.length ? [from + shift, to + shift] : null;
  }
}
