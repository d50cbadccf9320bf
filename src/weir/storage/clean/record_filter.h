// What compaction keeps of a batch, and the bytes of it. Pure.
//
// Owner    one pass of the cleaner; one object for all batches of a log, from its first one on.
// Format   docs/formats/record-batch.md, "After compaction".
// Holds    - offsets, sequences, timestamps, headers and codec of what stays are what they were
//          - of a key the last record stays, and a record without a value until its delete horizon, which it gets when it is
//            copied for the first time: nothing older of its key is left then
//          - records of aborted transactions go at once; a marker gets its horizon when nothing of its transaction is left
//          - the last batch of a producer that may go on writing stays, if need be without records; so does the last one of a
//            file, which says how far the file reaches
//          - messages of magic 0 and 1 become batches of magic 2
#pragma once

#include <optional>
#include <vector>

#include "weir/storage/clean/key_scan.h"
#include "weir/storage/clean/raw_records.h"

namespace weir::storage {

struct FilterRules {
  Offset end;  // of what `keys` knows: from here on everything stays as it is
  TimestampMs now = kNoTimestamp;
  int64_t delete_retention_ms = 0;
  bool planted_marker_before_data = false;  // tests of the tests
};

struct RetainedBatch {
  Offset last_offset;
  TimestampMs max_timestamp = kNoTimestamp;
  size_t bytes = 0;
};

struct FilterCounts {
  int64_t records = 0;
  int64_t retained = 0;
  int64_t without_key = 0;  // which go: nobody could say what they replace
};

class RecordFilter {
 public:
  RecordFilter(const FilterRules& rules, const KeyTable& keys, const ProducerLastBatches& producers,
               TransactionTracker transactions, codec::Codecs& codecs)
      : rules_(rules), keys_(keys), producers_(producers), transactions_(std::move(transactions)), codecs_(codecs) {}

  // Appends what stays of the next batch to `out`; nullopt when nothing does. Errors: kCorruptMessage, kInternal (a codec).
  Result<std::optional<RetainedBatch>> add(const record::AnyBatch& batch, Bytes& out);
  // Ends a file: appends the header of its last batch when nothing of that stayed.
  std::optional<RetainedBatch> end_file(Bytes& out);

  // Of the abort markers that were kept since the last call, those that a reader must know about.
  std::vector<AbortedTransaction> take_aborted() { return std::exchange(aborted_, {}); }
  const FilterCounts& counts() const { return counts_; }

 private:
  struct Header;  // what changes in one
  bool is_last_of_producer(const record::BatchHeader& batch) const;
  bool should_retain(const record::BatchView& batch, const RawRecord& record, const KeyHash& key);
  Result<std::optional<RetainedBatch>> add_control(const record::BatchView& batch, Bytes& out);
  Result<std::optional<RetainedBatch>> add_data(const record::BatchView& batch, Bytes& out);
  // All records of `batch` that are wanted, in kept_; false when some are not.
  Result<bool> choose(const record::BatchView& batch);
  Result<Bytes> converted(const record::AnyBatch& batch);

  RetainedBatch put_whole(const record::BatchView& batch, Bytes& out);
  RetainedBatch put_empty(const record::BatchView& batch, TimestampMs max_timestamp, Bytes& out);
  Result<RetainedBatch> put_chosen(const record::BatchView& batch, bool sets_horizon, Bytes& out);
  static RetainedBatch put_header(const record::BatchView& batch, const Header& header, size_t at, Bytes& out);

  FilterRules rules_;
  const KeyTable& keys_;
  const ProducerLastBatches& producers_;
  TransactionTracker transactions_;
  codec::Codecs& codecs_;
  FilterCounts counts_;
  std::vector<AbortedTransaction> aborted_;
  std::vector<RawRecord> retained_;
  std::vector<KeyHash> hashes_;
  std::optional<RetainedBatch> dropped_;  // the last batch, when nothing of it stayed
  Bytes dropped_header_;
  Bytes scratch_;
  Bytes body_;
};

}  // namespace weir::storage
