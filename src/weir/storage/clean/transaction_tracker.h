// What became of the transactions on a way through a log, from its first batch on. Pure.
//
// Owner    one walk of the cleaner.
// Holds    - a marker is of no use any more when the walk has met no data batch of its transaction, however empty
//          - data belongs to an aborted transaction by its offset: another one of the same producer may follow at once
#pragma once

#include <unordered_set>
#include <vector>

#include "weir/record/batch.h"
#include "weir/storage/log.h"

namespace weir::storage {

class TransactionTracker {
 public:
  // Of all transactions that were aborted and have data in the stretch that is walked.
  explicit TransactionTracker(std::vector<AbortedTransaction> aborted);

  // To be told of each data batch; whether its records were aborted.
  bool on_data_batch(const record::BatchHeader& batch);
  // To be told of each marker; whether data of its transaction was met.
  bool on_marker(const record::BatchHeader& batch) { return with_data_.erase(batch.producer_id()) > 0; }
  // The aborted transaction that the marker at `offset` ended; nullptr when it ended none.
  const AbortedTransaction* ended_at(ProducerId producer, Offset offset) const;

 private:
  // The last one of `producer` that begins at or before `offset`.
  const AbortedTransaction* begun_before(ProducerId producer, Offset offset) const;

  std::vector<AbortedTransaction> aborted_;  // by producer and first offset
  std::unordered_set<ProducerId> with_data_;
};

}  // namespace weir::storage
