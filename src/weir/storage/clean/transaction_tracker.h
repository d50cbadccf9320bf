// Tracks the outcomes of transactions during one scan of a log. Does no I/O.
//
// Owner: a KeyScan or RecordFilter.
//
// Invariants:
// - A marker is obsolete if the scan has seen no data batch of its transaction, not even an empty one.
// - Batches are matched to aborted transactions by offset, because the producer's next transaction can follow immediately.
#pragma once

#include <unordered_set>
#include <vector>

#include "weir/record/batch.h"
#include "weir/storage/log.h"

namespace weir::storage {

class TransactionTracker {
 public:
  // `aborted` lists all aborted transactions with data in the scanned section.
  explicit TransactionTracker(std::vector<AbortedTransaction> aborted);

  // Call for each data batch. Returns whether its transaction was aborted.
  bool on_data_batch(const record::BatchHeader& batch);
  // Call for each marker. Returns whether the scan has seen data of its transaction.
  bool on_marker(const record::BatchHeader& batch) { return with_data_.erase(batch.producer_id()) > 0; }
  // Returns the aborted transaction that the marker at `offset` ends, or null.
  const AbortedTransaction* find_by_marker(ProducerId producer, Offset offset) const;

 private:
  // Returns the last aborted transaction of `producer` that starts at or before `offset`, or null.
  const AbortedTransaction* find_by_first_offset(ProducerId producer, Offset offset) const;

  std::vector<AbortedTransaction> aborted_;  // sorted by producer and first offset
  std::unordered_set<ProducerId> with_data_;
};

}  // namespace weir::storage
