// Compares the batches of a partition with those of its copy. Pure.
//
// Batches must have the same bytes, except for the leader epoch. In a compacted topic, one side may lack what compaction removes:
// a record with a later one of the same key, a record without a key, a tombstone, an aborted record, and the marker of a
// transaction without records.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <unordered_map>
#include <vector>

#include "weir/record/record.h"

namespace weir::cli {

struct LogDifference {
  Offset offset;
  std::string what;
};

struct ComparedCounts {
  uint64_t batches = 0;
  uint64_t records = 0;            // on both sides, without transaction markers
  uint64_t compacted_records = 0;  // on one side
};

class LogComparison {
 public:
  static constexpr size_t kUnmatchedKeysMax = 20'000'000;

  explicit LogComparison(bool is_compacted) : is_compacted_(is_compacted) {}

  // Takes the batches with the next base offset; one of them may be null. Errors: kCorruptMessage, kOutputTooLarge.
  Result<void> add(const record::BatchView* source, const record::BatchView* copy);
  // Takes a batch of the source that follows the compared range. It may explain why an earlier record was removed.
  Result<void> add_later(const record::BatchView& source);

  // Whether further batches cannot change the result.
  bool has_failed() const { return difference_.has_value(); }
  bool has_unmatched() const { return !unmatched_.empty(); }
  std::optional<LogDifference> difference() const;
  const ComparedCounts& counts() const { return counts_; }

 private:
  enum class Presence : uint8_t { kBoth, kSource, kCopy, kLater };
  struct Unmatched {
    Offset offset;
    Presence presence;
  };
  struct OpenTransaction {
    bool has_common_records = false;
    std::vector<std::pair<size_t, Offset>> unmatched;
  };

  static LogDifference missing(Offset offset, Presence presence);
  Result<std::vector<record::Record>> records_of(const record::BatchView* batch, Bytes& scratch);
  Result<void> compare_records(const record::BatchView* source, const record::BatchView* copy);
  void note(const record::BatchView& batch, const record::Record& record, Presence presence);

  bool is_compacted_;
  std::optional<LogDifference> difference_;
  ComparedCounts counts_;
  std::unordered_map<size_t, Unmatched> unmatched_;  // the records on one side whose removal is not explained, by key hash
  std::map<ProducerId, OpenTransaction> transactions_;
  codec::Codecs codecs_;
  Bytes source_scratch_;
  Bytes copy_scratch_;
};

}  // namespace weir::cli
