// The first walk of a pass: fills the table of keys from what no pass has looked at yet. Pure.
//
// Owner    one pass of the cleaner.
// Holds    - records of aborted transactions count for nothing
//          - everything in [from, end()) is in the table
#pragma once

#include <unordered_map>

#include "weir/record/batches.h"
#include "weir/storage/clean/key_table.h"
#include "weir/storage/clean/transaction_tracker.h"

namespace weir::storage {

// What is known of a producer that may go on writing: the batch that says so stays in the log, however empty.
struct ProducerLastBatch {
  Offset data = kNoOffset;  // last offset of its last batch
  ProducerEpoch epoch;      // without one: the last marker of this epoch says what it may write with
  Offset marker = kNoOffset;
};
using ProducerLastBatches = std::unordered_map<ProducerId, ProducerLastBatch>;

class KeyScan {
 public:
  KeyScan(Offset from, KeyTable& keys, TransactionTracker transactions, ProducerLastBatches& producers, codec::Codecs& codecs)
      : from_(from), end_(from), keys_(keys), transactions_(std::move(transactions)), producers_(producers), codecs_(codecs) {}

  // Takes the next batch. False when the table is full: then end() is the first offset that is not in it.
  // Errors: kCorruptMessage.
  Result<bool> add(const record::AnyBatch& batch);
  Offset end() const { return end_; }

  bool planted_aborted_key_wins = false;  // tests of the tests

 private:
  Result<bool> add_records(const record::BatchView& batch);
  bool add_key(const KeyHash& key, Offset offset);

  Offset from_;
  Offset end_;
  KeyTable& keys_;
  TransactionTracker transactions_;
  ProducerLastBatches& producers_;
  codec::Codecs& codecs_;
  std::vector<std::pair<KeyHash, Offset>> found_;  // in one batch
  Bytes scratch_;
};

}  // namespace weir::storage
