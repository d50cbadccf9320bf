// The records of a topic that precede a table, because they belong to a dropped one. No I/O.
//
// Offsets alone would hide the first records of a topic that is created again, and a restored topic has a new ID but the same
// records. A record therefore precedes the table only if both its offset and its timestamp do.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "weir/base/uuid.h"
#include "weir/record/record.h"

namespace weir::streams {

inline constexpr std::string_view kTableStartOption = "start_offsets";

struct TableStart {
  // "5,0,7 until 1798345810002 in 0bQvAsqXRGKdmT1N7vS1Zg". It is stored in statements.
  std::string text() const;
  static std::optional<TableStart> parse(std::string_view text);

  Offset offset(PartitionIndex partition) const;
  bool omits(PartitionIndex partition, const record::Record& record) const {
    return record.offset < offset(partition) && record.timestamp <= until_ms;
  }

  std::vector<int64_t> offsets = {};  // by partition
  TimestampMs until_ms = 0;           // the latest timestamp below them
  Uuid topic = {};                    // a query of this very topic need not fetch the records
};

}  // namespace weir::streams
