// The first phase of a pass: fills the key table from the dirty section of the log. Does no I/O.
//
// Owner: a CleaningPass.
//
// Invariants:
// - Records of aborted transactions are ignored.
// - All other keys in [from, end()) are in the table.
#pragma once

#include <unordered_map>

#include "weir/record/batches.h"
#include "weir/storage/clean/key_table.h"
#include "weir/storage/clean/transaction_tracker.h"

namespace weir::storage {

// Identifies the batch that preserves the state of an active producer. That batch stays in the log even if it becomes empty.
struct ProducerLastBatch {
  Offset data = kNoOffset;  // the last offset of the producer's last data batch
  ProducerEpoch epoch;      // without a data batch, the last marker of this epoch is preserved
  Offset marker = kNoOffset;
};
using ProducerLastBatches = std::unordered_map<ProducerId, ProducerLastBatch>;

class KeyScan {
 public:
  KeyScan(Offset from, KeyTable& keys, TransactionTracker transactions, ProducerLastBatches& producers, codec::Codecs& codecs)
      : from_(from), end_(from), keys_(keys), transactions_(std::move(transactions)), producers_(producers), codecs_(codecs) {}

  // Adds the next batch. Returns false if the table is full; end() is then the first offset not in it. Errors: kCorruptMessage.
  Result<bool> add(const record::AnyBatch& batch);
  Offset end() const { return end_; }

  bool planted_aborted_key_wins = false;  // a planted bug, which the tests must detect

 private:
  Result<bool> add_records(const record::BatchView& batch);
  bool add_key(const KeyHash& key, Offset offset);

  Offset from_;
  Offset end_;
  KeyTable& keys_;
  TransactionTracker transactions_;
  ProducerLastBatches& producers_;
  codec::Codecs& codecs_;
  std::vector<std::pair<KeyHash, Offset>> found_;  // the keys of the current batch
  Bytes scratch_;
};

}  // namespace weir::storage
