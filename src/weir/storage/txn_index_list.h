// The file that lists which segments of a log have a transaction index. A segment without aborted transactions has none, so only
// this list shows that one was deleted.
//
// Owner: SegmentList.
//
// Shard: runs on the log's shard. Calls must not overlap.
//
// Format: docs/formats/indexes.md.
//
// Invariants: an outdated entry causes at most an unnecessary recovery.
#pragma once

#include <memory>
#include <optional>
#include <span>
#include <string_view>
#include <vector>

#include "weir/storage/log_files.h"
#include "weir/storage/segment.h"

namespace weir::storage {

inline constexpr std::string_view kTxnIndexListFile = "weir-txnindexes";

class TxnIndexList {
 public:
  using Segments = std::span<const std::shared_ptr<Segment>>;

  // Reads the file, which must exist.
  runtime::Task<Result<void>> load(const LogFiles& files);
  // Returns the base offset of the first of `segments` that may have lost its transaction index.
  std::optional<Offset> first_missing(Segments segments) const;
  // Updates the file if it does not match `segments`. On a full disk it stays as it is, until the next call.
  runtime::Task<Result<void>> save(const LogFiles& files, Segments segments);

 private:
  std::optional<std::vector<Offset>> saved_ = std::vector<Offset>();  // nullopt if the file is corrupt
};

}  // namespace weir::storage
