// What each commit of an append-only sink stores in its target: the source offsets that it covers, and what the rows of the
// target lack, so that a sink that continues after those offsets still reports it. Pure.
//
// Format: the text of SourceOffsets, then ",history=SKIPPED", then " HASH" for each complete column.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "weir/columnar/batch.h"
#include "weir/connect/sink/source_offsets.h"

namespace weir::connect {

struct TargetHistory {
  uint64_t skipped = 0;                      // records; an upper bound
  std::set<uint32_t> complete_columns = {};  // the FNV-1a hashes of the names of the columns that every sink has written
};

// The content of SinkProgress::offsets.
struct TargetPosition {
  SourceOffsets offsets = {};
  std::optional<TargetHistory> history = {};  // if nullopt, nothing is known to be missing

  static TargetPosition parse(std::string_view text);
  std::string text() const;

  // The history with which a sink begins that writes `columns` after this position.
  TargetHistory history_for(const columnar::Schema& columns) const;
  // For such a sink. Has the remedy for `connector`. Empty if nothing is missing.
  std::string warning(const columnar::Schema& columns, std::string_view connector) const;
};

}  // namespace weir::connect
