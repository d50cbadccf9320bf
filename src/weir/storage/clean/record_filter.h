// Decides which records of a batch compaction retains, and encodes the resulting batch. Does no I/O.
//
// Owner: a CleaningPass, which passes it all batches of the log, in order from the first.
//
// Format: docs/formats/record-batch.md, "After compaction".
//
// Invariants:
// - Retained records keep their offsets, sequence numbers, timestamps, headers and compression type.
// - The last record of each key is retained. A tombstone gets a delete horizon when it is first copied, at which point no older
//   record of its key remains, and is retained until then.
// - Records of aborted transactions are removed at once. A marker gets a delete horizon once no data of its transaction remains.
// - While replicas are out of sync, no tombstone or marker gets a delete horizon or expires.
// - The last batch of an active producer is retained, empty if necessary. So is the last batch of a file, which records its end
//   offset.
// - Messages with magic 0 or 1 are converted to batches with magic 2.
#pragma once

#include <optional>
#include <vector>

#include "weir/storage/clean/key_scan.h"
#include "weir/storage/clean/raw_records.h"

namespace weir::storage {

struct FilterRules {
  Offset end;  // the end of the section in `keys`; later records are copied unchanged
  TimestampMs now = kNoTimestamp;
  int64_t delete_retention_ms = 0;
  bool replicas_in_sync = true;  // if false, a replica may still need the tombstones and markers
  // Where the previous pass ended. A tombstone beyond it can have a horizon from the leader, while this log still has older
  // records of its key, which a new replica may be copying.
  Offset cleaned_end{INT64_MAX};
  bool planted_marker_before_data = false;  // a planted bug, which the tests must detect
};

struct RetainedBatch {
  Offset last_offset;
  TimestampMs max_timestamp = kNoTimestamp;
  size_t bytes = 0;
};

struct FilterCounts {
  int64_t records = 0;
  int64_t retained = 0;
  int64_t without_key = 0;  // records that were discarded because they have no key
};

class RecordFilter {
 public:
  RecordFilter(const FilterRules& rules, const KeyTable& keys, const ProducerLastBatches& producers,
               TransactionTracker transactions, codec::Codecs& codecs)
      : rules_(rules), keys_(keys), producers_(producers), transactions_(std::move(transactions)), codecs_(codecs) {}

  // Appends the retained part of the next batch to `out`. Returns nullopt if nothing is retained. Errors: kCorruptMessage,
  // kInternal (compression failed).
  Result<std::optional<RetainedBatch>> add(const record::AnyBatch& batch, Bytes& out);
  // Ends a file. If its last batch was dropped, appends that batch's header as an empty batch.
  std::optional<RetainedBatch> end_file(Bytes& out);

  // Returns the transaction index entries for the abort markers retained since the last call.
  std::vector<AbortedTransaction> take_aborted() { return std::exchange(aborted_, {}); }
  const FilterCounts& counts() const { return counts_; }

 private:
  struct Header;  // the header fields that compaction changes
  bool is_last_of_producer(const record::BatchHeader& batch) const;
  bool should_retain(const record::BatchView& batch, const RawRecord& record, const KeyHash& key);
  Result<std::optional<RetainedBatch>> add_control(const record::BatchView& batch, Bytes& out);
  Result<std::optional<RetainedBatch>> add_data(const record::BatchView& batch, Bytes& out);
  // Collects the records to retain in retained_. Returns whether that is all of them.
  Result<bool> select_retained(const record::BatchView& batch);
  Result<Bytes> convert_to_v2(const record::AnyBatch& batch);

  RetainedBatch write_unchanged(const record::BatchView& batch, Bytes& out);
  RetainedBatch write_empty(const record::BatchView& batch, TimestampMs max_timestamp, Bytes& out);
  Result<RetainedBatch> write_retained(const record::BatchView& batch, bool sets_horizon, Bytes& out);
  static RetainedBatch write_header(const record::BatchView& batch, const Header& header, size_t at, Bytes& out);

  FilterRules rules_;
  const KeyTable& keys_;
  const ProducerLastBatches& producers_;
  TransactionTracker transactions_;
  codec::Codecs& codecs_;
  FilterCounts counts_;
  std::vector<AbortedTransaction> aborted_;
  std::vector<RawRecord> retained_;
  std::vector<KeyHash> hashes_;
  std::optional<RetainedBatch> dropped_;  // the last batch, if it was dropped
  Bytes dropped_header_;
  Bytes scratch_;
  Bytes body_;
};

}  // namespace weir::storage
