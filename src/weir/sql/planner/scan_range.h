// Finds the records that an ad hoc query or a record search needs from a topic. No I/O.
//
// Invariants: the reader still evaluates all of its conditions, so it may be given more records than it needs.
#pragma once

#include <algorithm>
#include <optional>
#include <span>
#include <vector>

#include "weir/sql/planner/key_condition.h"
#include "weir/sql/prepare.h"

namespace weir::sql {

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

struct ScanBounds {
  // Timestamps give it no end, because a later record may have an earlier timestamp.
  streams::ScanRange range() const;

  ValueRange partition = {};
  ValueRange offset = {};
  ValueRange timestamp = {};
  ValueRange event_time = {};
};
// `schema` is that of a source.
ScanBounds scan_bounds_of(const KeyCondition& condition, const columnar::Schema& schema, std::optional<size_t> time_column = {});

// A query needs only the rows with the n latest times.
struct LatestRows {
  SelectRows nth_time;          // over any part of the topic, it returns no row or a lower bound of those times
  bool is_by_timestamp = true;  // otherwise by event time
  bool has_nulls_first = true;
};

struct SourceScan {
  ScanBounds bounds;  // of all occurrences of the source in the plan
  std::optional<LatestRows> latest = {};
};
// One for each of `sources`, which are inputs of `query`.
std::vector<SourceScan> plan_source_scans(const SelectRows& query, std::span<const streams::SourceDefinition> sources);

}  // namespace weir::sql
