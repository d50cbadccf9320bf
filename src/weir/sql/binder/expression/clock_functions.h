// The functions that return the current date or time.
#pragma once

#include <algorithm>
#include <optional>
#include <string_view>

#include "weir/columnar/type.h"

namespace weir::sql {

inline constexpr std::string_view kTimestampFunctions[] = {"now", "current_timestamp", "transaction_timestamp",
                                                           "statement_timestamp", "clock_timestamp"};

// The result type of such a function; nullopt for any other name.
inline std::optional<columnar::TypeKind> type_of_clock(std::string_view name) {
  if (name == "current_date") return columnar::TypeKind::kDate;
  if (name == "localtime") return columnar::TypeKind::kTime;
  if (name == "localtimestamp") return columnar::TypeKind::kTimestamp;
  if (!std::ranges::contains(kTimestampFunctions, name)) return std::nullopt;
  return columnar::TypeKind::kTimestamptz;
}

}  // namespace weir::sql
