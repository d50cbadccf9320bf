// How the decoders of Debezium's change events tell Upsert about events that are neither a whole row nor the deletion of one.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "weir/columnar/type.h"

namespace weir::streams {

// The weight of a row in which some columns may hold unavailable_marker(). They keep the value of the key's previous row.
inline constexpr int64_t kPartialRowWeight = 2;
// The weight of a partial row that a later record is known to delete. It is ignored if its key has no previous row.
inline constexpr int64_t kTransientRowWeight = 3;
constexpr bool is_partial_row(int64_t weight) { return weight == kPartialRowWeight || weight == kTransientRowWeight; }
// The weight of a row of NULLs that stands for TRUNCATE.
inline constexpr int64_t kTruncateWeight = -2;

// A source without a key has a row for each event. This hidden ROW has the row that the event removes, with a further field that
// is true if it adds none.
inline constexpr std::string_view kBeforeColumn = "?before?";
inline constexpr std::string_view kDeletedField = "?deleted?";

// What Debezium writes instead of a large value that an UPDATE did not change.
inline constexpr std::string_view kUnavailableValue = "__debezium_unavailable_value";
// Ends the "source" of those events of Weir that have this placeholder. Their rows are transient.
inline constexpr std::string_view kUnavailableToastField = R"(,"toast":"unavailable")";

// A valid value of a text, bytea, jsonb or array type, as it is stored in a column. Empty for other types.
inline std::string unavailable_marker(columnar::TypeKind kind) {
  using columnar::TypeKind;
  if (kind == TypeKind::kJsonb) return '"' + std::string(kUnavailableValue) + '"';
  std::string marker(kind == TypeKind::kText || kind == TypeKind::kBytea ? kUnavailableValue : "");
  if (kind == TypeKind::kArray) marker.assign(kUnavailableValue.size(), '\0');  // that many NULL elements
  return marker;
}

}  // namespace weir::streams
