// The state, rate and lag of the parts of a pipeline, as the page shows them.
import { bytes, count, duration, plural } from '../../lib/format.js';
import { has_job, type SqlObject, type Vertex } from './lineage.js';

// Records per second by vertex; null if unknown.
export type RateOf = (vertex: Vertex) => number | null;

// Derives the input rates of objects from their successive counts.
export class InputRates {
  #counts = new Map<string, number | null>();
  #at = 0;

  update(objects: SqlObject[], now: number): Map<string, number> {
    const rates = new Map<string, number>();
    const counts = new Map(
      objects.map((one) => [one.name, one.kind === 'source' ? (one.connector?.records ?? null) : one.input_rows]),
    );
    for (const [name, after] of counts) {
      const before = this.#counts.get(name);
      // A count starts again when its job is reopened.
      if (after != null && before != null && after >= before && now > this.#at)
        rates.set(name, ((after - before) * 1000) / (now - this.#at));
    }
    [this.#counts, this.#at] = [counts, now];
    return rates;
  }
}

export const rate_text = (rate: number | null): string =>
  rate == null ? '-' : `${rate > 0 && rate < 9.95 ? rate.toFixed(1) : count(rate)} /s`;

// `text` is empty for an object that does not run.
export const state_of = (object: SqlObject): { text: string; tone: '' | 'warn' | 'bad' } => {
  const connector = object.connector?.state;
  if (object.paused || connector === 'paused') return { text: 'paused', tone: 'warn' };
  if (connector === 'retrying') return { text: connector, tone: 'bad' };
  if (object.state === 'stopped') return { text: object.state, tone: 'bad' };
  if (connector && connector !== 'running') return { text: connector, tone: 'warn' };
  if (object.state === 'catching up') return { text: object.state, tone: 'warn' };
  if (object.warnings.length) return { text: 'has warnings', tone: 'warn' };
  return { text: has_job(object) || connector ? 'running' : '', tone: '' };
};

export const lag_text = ({ connector, lag_records }: SqlObject): string => {
  if (connector?.lag_ms) return duration(connector.lag_ms);
  const records = lag_records ?? connector?.lag_records;
  if (records != null) return plural(records + (lag_records == null ? 0 : (connector?.lag_records ?? 0)), 'record');
  return connector?.lag_bytes != null ? bytes(connector.lag_bytes) : connector?.lag_ms === 0 ? duration(0) : '-';
};

export const can_pause = (object: SqlObject): boolean => has_job(object) || object.connector != null;
