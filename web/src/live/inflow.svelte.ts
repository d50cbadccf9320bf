// The node's incoming records and bytes per second.
import { number_of } from '../lib/format.js';
import { live } from './live.svelte.js';
import { kFlow } from './panels.js';

export interface Second {
  at: number; // ms
  records: number;
  bytes: number;
}

const kRateWindow = 5; // seconds averaged into a rate, to smooth it
const kLate = 4000; // ms without a row after which the node counts as idle

class Inflow {
  seconds: Second[] = $derived.by(() =>
    (live.rows(kFlow) ?? [])
      .map((row) => {
        const second = number_of(row.second) ?? 0;
        return {
          at: second < 1e11 ? second * 1000 : second,
          records: number_of(row.records) ?? 0,
          bytes: number_of(row.bytes) ?? 0,
        };
      })
      .sort((a, b) => a.at - b.at),
  );
  // Averages over the last complete seconds; a second without a row counts as zero. null until known.
  rate: number | null = $derived(live.rows(kFlow) && this.#mean((second) => second.records));
  bytes_rate: number | null = $derived(live.rows(kFlow) && this.#mean((second) => second.bytes));

  #mean(of: (second: Second) => number): number {
    const newest = this.seconds.at(-1)?.at ?? 0; // still incomplete
    const until = live.now - newest < kLate ? newest - 1000 : live.now - kLate;
    return (
      this.seconds
        .filter(({ at }) => at > until - kRateWindow * 1000 && at <= until)
        .reduce((sum, second) => sum + of(second), 0) / kRateWindow
    );
  }
}

export const inflow = new Inflow();
