// Buffers the changes of the views that an alert reads until its next tick.
//
// Owner: AlertDataflow. Performs no I/O.
//
// Invariants:
// - All buffered changes belong to one tick, so the alert sees only states that the views actually had.
// - Changes that are processed in the epoch in which they arrive enter the table only beyond the limit.
#pragma once

#include <deque>
#include <optional>
#include <vector>

#include "weir/alert/tick_rows.h"

namespace weir::alert {

class ViewRows {
 public:
  // `inputs` must outlive this object.
  explicit ViewRows(const std::vector<streams::SourceDefinition>& inputs);

  void add(size_t input, const columnar::Batch& delta);
  void set_limit(size_t bytes) { bytes_max_ = bytes; }
  bool is_empty() const { return batches_.empty() && buffered_.size() == 0; }
  // Returns a chunk of the changes, oldest first. Returns nullopt when none are left.
  std::optional<TickRows::Chunk> take();
  // Ends an epoch: stores the remaining changes in the table.
  void end();

  streams::Table& table() { return buffered_; }

 private:
  std::optional<TickRows::Chunk> take_buffered();

  const std::vector<streams::SourceDefinition>& inputs_;
  std::deque<TickRows::Chunk> batches_;  // the changes added in this epoch
  size_t added_bytes_ = 0;               // what they would need in the table
  size_t bytes_max_ = SIZE_MAX;
  streams::Table buffered_;  // input, row -> net weight
};

}  // namespace weir::alert
