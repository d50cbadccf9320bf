// The source records that an append-only sink has turned into rows. A new sink takes them from its target, and so skips the
// records that an earlier sink has written there. Performs no I/O.
//
// Format: "TOPIC_ID:PARTITION:NEXT_OFFSET" for each partition, separated by commas, and then ",recovery=ID" if the cluster has
// had a recovery. The offsets refer to the records after that one.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "weir/base/uuid.h"
#include "weir/columnar/batch.h"
#include "weir/protocol/weir/recovery_state.h"

namespace weir::connect {

// Where a new sink begins to read a topic, if not at its first record.
struct InputStart {
  std::string topic;
  std::optional<int64_t> since_ms;
  bool is_log_end = false;
};

class SourceOffsets {
 public:
  // Ignores malformed entries.
  static SourceOffsets parse(std::string_view text);
  std::string text() const;
  // The offsets of a partition that are below `start` and not covered. 0 if only other topics are covered.
  int64_t uncovered_before(Uuid topic, int32_t partition, int64_t start) const;
  bool has_partition(Uuid topic, int32_t partition) const { return next_.contains({topic, partition}); }
  bool has_topic(Uuid topic) const;
  // Whether no offset of `other` is higher.
  bool covers(const SourceOffsets& other) const;

  Uuid recovery() const { return recovery_; }
  void set_recovery(Uuid recovery) { recovery_ = recovery; }
  struct Followed {
    std::vector<RecoveryEffect> lost = {};  // the records that were covered, but that the cluster lacks
    std::string untranslated = {};          // a topic with an offset among renumbered records; that offset is removed
  };
  // Translates the offsets through each recovery after theirs, so that no new record is covered. Nullopt if theirs is unknown.
  std::optional<Followed> follow(const Recoveries& known);

  // Returns the rows of a source's batch that are not covered yet, and covers them.
  columnar::Batch take_new_rows(Uuid topic, const columnar::Batch& rows);
  // The number of offsets without a row that take_new_rows() has covered since the last call.
  uint64_t take_unread_offsets() { return std::exchange(unread_, 0); }
  // Uncovers the offsets from `next` on, which other records now have.
  void rewind(Uuid topic, int32_t partition, int64_t next);
  // Whether take_new_rows() reads this column of a source.
  static bool reads_column(const columnar::Schema& source, size_t column);

 private:
  std::map<std::pair<Uuid, int32_t>, int64_t> next_;
  Uuid recovery_;
  uint64_t unread_ = 0;
};

}  // namespace weir::connect
