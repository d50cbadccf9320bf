// The messages of a live dashboard, and how they change the rows of its panels; see docs/http.md, "Dashboards".
import type { Cell, Column } from '../lib/query.js';
import type { WarningObject } from '../lib/warnings.js';
import type { Dashboard } from './model.js';

// The result of the query of a panel or of a variable.
export interface PanelData {
  columns: Column[];
  rows: Cell[][]; // in query order; the same array for as long as the rows are unchanged
  updated: number | null; // when the data was computed, in ms since 1970; its age is live.now - updated
  warnings: string[];
  warning_objects?: WarningObject[];
  error: string | null;
}

// A new row, or rows of the previous result.
type Edit = Cell[] | { from: number; count: number };

export interface ResultChange extends Omit<PanelData, 'rows' | 'columns'> {
  columns?: Column[]; // present if the edits start from an empty result
  edits: Edit[][]; // each list produces a result from the one before it
}

export interface DashboardChange {
  definition?: Dashboard; // replaces the definition and discards all results
  error?: string; // why the dashboard cannot be read
  status?: number; // the HTTP status of that error
  results?: Record<string, ResultChange>; // by the index of a panel, or ":name" for a variable
}

export const changed_result = (before: PanelData | undefined, change: ResultChange): PanelData => {
  let rows = change.columns || !before ? [] : before.rows;
  for (const edits of change.edits) {
    const previous = rows;
    rows = edits.flatMap((edit) => (Array.isArray(edit) ? [edit] : previous.slice(edit.from, edit.from + edit.count)));
  }
  const { updated, warnings, warning_objects, error } = change;
  return {
    columns: change.columns ?? before?.columns ?? [],
    rows,
    updated,
    warnings,
    error,
    ...(warning_objects && { warning_objects }),
  };
};
