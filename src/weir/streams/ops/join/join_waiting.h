// Holds the left rows of a temporal join until the right input is known well enough to join them.
//
// Invariants: the batches of the current epoch are held as they are, so a row that need not wait longer is never copied. The
// other rows are in the table once take() has returned nullopt.
#pragma once

#include <deque>
#include <optional>
#include <string>
#include <vector>

#include "weir/streams/operator.h"
#include "weir/streams/ops/join/join_store.h"
#include "weir/streams/ops/time/expiry_queue.h"
#include "weir/streams/plan.h"

namespace weir::streams {

class WaitingRows {
 public:
  // `time` is a timestamp over `schema`. If it is null, all rows are released together.
  WaitingRows(SchemaPtr schema, ExpressionPtr time, std::string name);
  Table& table() { return queue_.table(); }
  size_t pending_bytes() const { return held_bytes_; }

  void add(const columnar::Batch& batch);
  // Moves the oldest batch of the current epoch to the table. Returns kDone if there is none.
  Step store_first();
  // Removes the next batch of rows whose times are less than `before`. kEndOfTime releases all rows, and kNoTime none.
  std::optional<columnar::Batch> take(TimestampUs before);
  // The least time in the table, or kEndOfTime.
  TimestampUs earliest() const { return queue_.next_time().value_or(kEndOfTime); }

 private:
  std::optional<columnar::Batch> take_stored(TimestampUs before);
  // Moves the rows of `batch` that have to wait to the table, and returns the others.
  std::vector<uint32_t> store_from(TimestampUs from, const columnar::Batch& batch);

  SchemaPtr schema_;
  ExpressionPtr time_;
  ExpiryQueue queue_;  // an item is the weight, the packed row, and its origin if it has one
  std::deque<columnar::Batch> held_;
  size_t held_bytes_ = 0;
};

}  // namespace weir::streams
