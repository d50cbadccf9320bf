// How a plan computes each of its columns, also through materialized views. No I/O.
//
// Invariants: no plan depends on the result, so it may become more precise without a new planner version.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace weir::columnar {
class Expression;
}
namespace weir::streams {
struct PlanNode;
}

namespace weir::sql {

class Catalog;

// The width of the intervals to whose bounds a time is rounded.
struct TimeBins {
  int64_t months = 0;
  int64_t us = 0;              // a day counts as 24 hours
  std::string time_zone = {};  // empty if it is unknown, or the time has none
  bool is_end = false;         // the time is the end of its interval
  friend bool operator==(const TimeBins&, const TimeBins&) = default;
};

// A call whose result is at most this far from the time in one operand, and is NULL only if that is.
struct TimeShift {
  size_t operand = 0;
  int64_t us_max = 0;
};
std::optional<TimeShift> time_shift_of(const columnar::Expression& call);

struct ColumnOrigin {
  // An expression has the greatest kind of the columns that it reads.
  enum class Kind : uint8_t {
    kKey,  // of GROUP BY, PARTITION BY or a table
    kUnknown,
    kSelected,  // an aggregate that may return one of its inputs, such as max
    kComputed,  // another aggregate
  };
  Kind kind = Kind::kUnknown;
  std::optional<TimeBins> bins = {};
  bool is_sum = false;  // a count or a sum, or computed from one alone
};

std::vector<ColumnOrigin> column_origins(const streams::PlanNode& plan, const Catalog& catalog);

}  // namespace weir::sql
