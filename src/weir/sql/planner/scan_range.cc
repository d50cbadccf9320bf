#include "weir/sql/planner/scan_range.h"

#include <algorithm>

#include "weir/sql/planner/key_ranges.h"

namespace weir::sql {
namespace {

// Values of an integer or timestamp column, including both bounds. By default all.
struct ValueRange {
  static ValueRange none() { return {INT64_MAX, INT64_MIN, false}; }
  ValueRange either(ValueRange b) const { return {std::min(low, b.low), std::max(high, b.high), has_null || b.has_null}; }
  ValueRange both(ValueRange b) const { return {std::max(low, b.low), std::min(high, b.high), has_null && b.has_null}; }
  bool is_empty() const { return low > high && !has_null; }

  int64_t low = INT64_MIN;
  int64_t high = INT64_MAX;
  bool has_null = true;
};

// The least integer whose key is not below `key`; INT64_MAX + 1 if there is none.
__int128 first_integer_from(const std::string& key) {
  __int128 below = __int128{INT64_MIN} - 1;
  for (__int128 step = __int128{1} << 64; step > 0; step /= 2) {
    if (below + step <= INT64_MAX && key_of_integer(below + step) < key) below += step;
  }
  return below + 1;
}

ValueRange value_range_of(const KeyCondition& condition, const columnar::Schema& schema, size_t column) {
  using enum KeyCondition::Kind;
  if (condition.kind == kAnd || condition.kind == kOr) {
    ValueRange all = condition.kind == kAnd ? ValueRange() : ValueRange::none();
    for (const KeyCondition& operand : condition.operands) {
      const ValueRange one = value_range_of(operand, schema, column);
      all = condition.kind == kAnd ? all.both(one) : all.either(one);
    }
    return all;
  }
  if (condition.kind == kConstant || condition.kind == kJoin || condition.column.index != column) return {};
  const std::optional<KeyRanges> keys = key_ranges_of(condition, schema.fields[column].type);
  if (!keys || keys->empty()) return keys ? ValueRange::none() : ValueRange();
  return {static_cast<int64_t>(std::min<__int128>(first_integer_from(keys->front().begin), INT64_MAX)),
          static_cast<int64_t>(std::max<__int128>(first_integer_from(keys->back().end) - 1, INT64_MIN)),
          keys->back().end > kKeyOfNull};
}

}  // namespace

streams::ScanRange scan_range_of(const KeyCondition& condition, const columnar::Schema& schema) {
  const ValueRange partition = value_range_of(condition, schema, hidden_column(schema, streams::HiddenColumn::kPartition));
  const ValueRange offset = value_range_of(condition, schema, hidden_column(schema, streams::HiddenColumn::kOffset));
  const ValueRange timestamp = value_range_of(condition, schema, hidden_column(schema, streams::HiddenColumn::kTimestamp));
  if (partition.is_empty() || offset.is_empty() || timestamp.is_empty()) return {.end = 0};
  streams::ScanRange range;
  if (partition.low == partition.high) range.partition = partition.low;
  if (offset.low > 0) range.offset = offset.low;
  if (offset.high < INT64_MAX) range.end = std::max<int64_t>(offset.high + 1, 0);
  if (timestamp.low > 0 && !timestamp.has_null) range.since_ms = timestamp.low / 1000;
  return range;
}

streams::ScanRange scan_range_of(const AccessPlan& plan, const streams::SourceDefinition& source) {
  KeyCondition any{.kind = KeyCondition::Kind::kOr};
  for (const AccessPlan::Scan& scan : plan.scans) {
    if (scan.source == source.name) any.operands.push_back(scan.needed.condition);
  }
  return any.operands.empty() ? streams::ScanRange() : scan_range_of(any, *source.schema);
}

}  // namespace weir::sql
