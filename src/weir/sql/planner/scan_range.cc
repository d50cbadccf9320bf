#include "weir/sql/planner/scan_range.h"

#include "weir/base/assert.h"
#include "weir/sql/optimizer/steps.h"
#include "weir/sql/planner/access_plan.h"
#include "weir/sql/planner/columns.h"
#include "weir/sql/planner/key_ranges.h"

namespace weir::sql {
namespace {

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

std::optional<LatestRows> latest_rows_of(const AccessPlan::Scan& scan, const streams::SourceDefinition& source) {
  const std::optional<AccessPlan::Limit>& limit = scan.needed.limit;
  if (!limit || limit->count == 0 || limit->order.empty()) return std::nullopt;
  const auto [column, order] = limit->order.front();
  const bool is_by_timestamp = column == streams::hidden_column(*source.schema, streams::HiddenColumn::kTimestamp);
  if (!order.is_descending || (!is_by_timestamp && column != source.time_column)) return std::nullopt;
  // The filters read all columns, so they count no record that the query would skip as invalid.
  const ExpressionPtr time = column_of(*source.schema, column);
  PlanPtr plan = filtered(leaf(PlanNode::Kind::kSource, source.name, source.schema), {checked_call("is not null", {time})});
  for (const ExpressionPtr& filter : scan.needed.filters) plan = filtered(plan, {filter});
  SelectRows nth{.plan = mapped(plan, {time}, {"time"}), .names = {"time"}, .order = {{0, order}}, .is_ordered = true};
  nth.limit = 1;
  nth.offset = limit->count - 1;
  return LatestRows{std::move(nth), is_by_timestamp, order.has_nulls_first};
}

}  // namespace

streams::ScanRange ScanBounds::range() const {
  if (partition.is_empty() || offset.is_empty() || timestamp.is_empty()) return {.end = 0};
  streams::ScanRange range;
  if (partition.low == partition.high) range.partition = partition.low;
  if (offset.low > 0) range.offset = offset.low;
  if (offset.high < INT64_MAX) range.end = std::max<int64_t>(offset.high + 1, 0);
  if (timestamp.low > 0 && !timestamp.has_null) range.since_ms = timestamp.low / 1000;
  return range;
}

ScanBounds scan_bounds_of(const KeyCondition& condition, const columnar::Schema& schema, std::optional<size_t> time_column) {
  using enum streams::HiddenColumn;
  const auto of = [&](streams::HiddenColumn column) { return value_range_of(condition, schema, hidden_column(schema, column)); };
  return {of(kPartition), of(kOffset), of(kTimestamp),
          time_column ? value_range_of(condition, schema, *time_column) : ValueRange()};
}

std::vector<SourceScan> plan_source_scans(const SelectRows& query, std::span<const streams::SourceDefinition> sources) {
  const AccessPlan plan = plan_access(query);
  std::vector<SourceScan> scans;
  for (const streams::SourceDefinition& source : sources) {
    KeyCondition any{.kind = KeyCondition::Kind::kOr};
    std::optional<LatestRows> latest;
    for (const AccessPlan::Scan& scan : plan.scans) {
      if (scan.source != source.name) continue;
      latest = any.operands.empty() ? latest_rows_of(scan, source) : std::nullopt;
      any.operands.push_back(scan.needed.condition);
    }
    WEIR_ASSERT(!any.operands.empty(), source.name);
    scans.push_back({scan_bounds_of(any, *source.schema, source.time_column), std::move(latest)});
  }
  return scans;
}

}  // namespace weir::sql
