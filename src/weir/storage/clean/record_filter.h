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

struct KeepRules {
  Offset end;  // of what `keys` knows: from here on everything stays as it is
  TimestampMs now = kNoTimestamp;
  int64_t delete_retention_ms = 0;
  bool planted_marker_before_data = false;  // tests of the tests
};

struct KeptBatch {
  Offset last_offset;
  TimestampMs max_timestamp = kNoTimestamp;
  size_t bytes = 0;
};

struct KeepCounts {
  int64_t records = 0;
  int64_t kept = 0;
  int64_t without_key = 0;  // which go: nobody could say what they replace
};

class Keep {
 public:
  Keep(const KeepRules& rules, const KeyTable& keys, const LastOfProducers& producers, Outcomes outcomes, codec::Codecs& codecs)
      : rules_(rules), keys_(keys), producers_(producers), outcomes_(std::move(outcomes)), codecs_(codecs) {}

  // Appends what stays of the next batch to `out`; nullopt when nothing does. Errors: kCorruptMessage, kInternal (a codec).
  Result<std::optional<KeptBatch>> add(const record::AnyBatch& batch, Bytes& out);
  // Ends a file: appends the header of its last batch when nothing of that stayed.
  std::optional<KeptBatch> end_file(Bytes& out);

  // Of the abort markers that were kept since the last call, those that a reader must know about.
  std::vector<AbortedTransaction> take_aborted() { return std::exchange(aborted_, {}); }
  const KeepCounts& counts() const { return counts_; }

 private:
  struct Header;  // what changes in one
  bool is_last_of_producer(const record::BatchHeader& batch) const;
  bool is_wanted(const record::BatchView& batch, const RawRecord& record, const KeyHash& key);
  Result<std::optional<KeptBatch>> add_control(const record::BatchView& batch, Bytes& out);
  Result<std::optional<KeptBatch>> add_data(const record::BatchView& batch, Bytes& out);
  // All records of `batch` that are wanted, in kept_; false when some are not.
  Result<bool> choose(const record::BatchView& batch);
  Result<Bytes> converted(const record::AnyBatch& batch);

  KeptBatch put_whole(const record::BatchView& batch, Bytes& out);
  KeptBatch put_empty(const record::BatchView& batch, TimestampMs max_timestamp, Bytes& out);
  Result<KeptBatch> put_chosen(const record::BatchView& batch, bool sets_horizon, Bytes& out);
  static KeptBatch put_header(const record::BatchView& batch, const Header& header, size_t at, Bytes& out);

  KeepRules rules_;
  const KeyTable& keys_;
  const LastOfProducers& producers_;
  Outcomes outcomes_;
  codec::Codecs& codecs_;
  KeepCounts counts_;
  std::vector<AbortedTransaction> aborted_;
  std::vector<RawRecord> kept_;
  std::vector<KeyHash> hashes_;
  std::optional<KeptBatch> gone_;  // the last batch, when nothing of it stayed
  Bytes gone_header_;
  Bytes scratch_;
  Bytes body_;
};

}  // namespace weir::storage
