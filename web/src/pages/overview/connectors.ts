// The status of connectors, from the list of SQL objects; see docs/connectors.md.
import { bytes, duration, plural } from '../../lib/format.js';
import type { Row } from '../../live/panels.js';

export interface ConnectorStatus {
  name: string; // postgres, mysql, file, lake or http
  state: 'starting' | 'snapshotting' | 'running' | 'retrying' | 'paused' | 'failed';
  lag_ms: number | null;
  lag_bytes: number | null;
  lag_records: number | null;
  records: number;
  last_error: string | null; // remains after the connector has recovered
  last_error_ms: number | null;
  warnings: string[];
}

export const connector_of = (object: Row): ConnectorStatus | null => (object.connector ?? null) as ConnectorStatus | null;

export const has_error = ({ state }: ConnectorStatus): boolean => state === 'retrying' || state === 'failed';

// The lag in each unit that the connector measures.
export const lag_text = ({ lag_ms, lag_bytes, lag_records }: ConnectorStatus): string => {
  if (lag_ms == null && lag_bytes == null && lag_records == null) return '-';
  const parts = [lag_ms && duration(lag_ms), lag_bytes && bytes(lag_bytes), lag_records && plural(lag_records, 'record')];
  return parts.filter(Boolean).join(', ') || 'none';
};
