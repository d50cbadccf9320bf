// The order of the record list: by offset within a partition, whatever the timestamps are, and by timestamp across partitions.
import type { Message } from '../../lib/topic.js';

// The records of each partition must already be in order. A record that occurs twice is listed once.
export const in_list_order = (records: Message[], is_backward: boolean): Message[] => {
  const sign = is_backward ? -1 : 1;
  const last = new Map<number, { record: Message; rank: number }>();
  const ranked = records.flatMap((record) => {
    const previous = last.get(record.partition);
    if (previous && sign * (record.offset - previous.record.offset) <= 0) return [];
    const entry = { record, rank: Math.max(previous?.rank ?? -Infinity, sign * (record.time ?? -1)) };
    last.set(record.partition, entry);
    return [entry];
  });
  return ranked.sort((a, b) => a.rank - b.rank).map(({ record }) => record);
};
