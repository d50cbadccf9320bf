// The interfaces of operators whose state is converted, and not only copied, when a dataflow is edited (takeover/takeover.h).
// They are used between epochs.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <vector>

#include "weir/streams/operator.h"

namespace weir::streams {

class RowSchedule;  // time/row_schedule.h

// Where the state of one aggregate is.
struct AggregateSlot {
  size_t offset = 0;  // in the row of a group
  size_t size = 0;
  std::vector<Table*> tables = {};
  uint8_t distinct_bit = 0;          // if not 0, its only table is that of a SharedDistinct
  const Table* key_table = nullptr;  // see Accumulator::key_table()
};

// A row of `states` has `header_size` bytes, then the aggregates up to `state_size`, and then bytes that do not depend on them.
struct GroupLayout {
  Table* states = nullptr;
  size_t header_size = 0;
  size_t state_size = 0;
  std::vector<AggregateSlot> aggregates = {};
  Table* failures = nullptr;  // by the key of the group; may be null
};

class GroupingOperator {
 public:
  virtual GroupLayout group_layout() = 0;
  // Emits the result rows that may still be retracted, for one key range of GroupLayout::states.
  virtual void emit_open_rows(size_t range, Output& out) = 0;
  // Adapts a row of GroupLayout::states to a ttl that is longer by `longer_us`.
  virtual void extend_ttl(char* row, int64_t longer_us) const {}

 protected:
  ~GroupingOperator() = default;
};

// A Top-N, which has its input rows in its first table.
class RankingOperator {
 public:
  // Takes and returns a row in the format of rank/rank_row.h.
  using Recode = FunctionRef<std::string(std::string_view row)>;
  // Stores a row of that table of another operator. `recode` must preserve the order of the rows.
  virtual void put_recoded(std::string_view key, std::string_view row, Recode recode) = 0;

 protected:
  ~RankingOperator() = default;
};

// An operator that keeps whole rows until a time.
class SchedulingOperator {
 public:
  // A ttl determines the times of only the first.
  virtual std::vector<RowSchedule*> schedules() = 0;
  // Applies changes of its input that an edit causes. Only for an operator that holds rows until their window closes.
  virtual void correct(const Batch& changes) {}

 protected:
  ~SchedulingOperator() = default;
};

}  // namespace weir::streams
