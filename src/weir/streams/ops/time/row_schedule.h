// Changes of rows that are due at a time.
//
// Owner: an operator, which lists table() among its tables.
//
// Format: an ExpiryQueue of weights and rows, or a sorted table (time, row) -> weight if changes can cancel each other.
#pragma once

#include <optional>
#include <string>

#include "weir/streams/operator.h"
#include "weir/streams/ops/time/expiry_queue.h"

namespace weir::streams {

class RowSchedule {
 public:
  // With `consolidates`, the changes of equal rows at the same time are summed.
  RowSchedule(columnar::SchemaPtr schema, const std::string& name, bool consolidates);

  void add(TimestampUs time, const Batch& batch, uint32_t row, int64_t weight);
  // Must be called after the last add() of an epoch.
  void flush();
  // Removes and emits about one batch of the changes that are due at or before `until`. Returns whether none are left.
  bool emit(TimestampUs until, Output& out);
  // The earliest time of the flushed changes.
  std::optional<TimestampUs> next_time() const;
  // Visits the flushed changes in one key range of the table.
  using Visit = FunctionRef<void(TimestampUs time, std::string_view row, int64_t weight)>;
  void scan_range(size_t range, Visit visit) const;

  Table& table() { return queue_ ? queue_->table() : *sorted_; }
  size_t pending_bytes() const { return queue_ ? queue_->pending_bytes() : 0; }

 private:
  columnar::SchemaPtr schema_;
  std::optional<ExpiryQueue> queue_;
  std::optional<Table> sorted_;
  std::string item_;
};

}  // namespace weir::streams
