// Changes of the views that an alert follows, until its next tick.
//
// Owner    AlertPart. Pure.
// Holds    - all changes that are held belong to one tick, so the alert sees only states that the views had
//          - changes that get their tick in the epoch that brought them never touch the table
#pragma once

#include <deque>
#include <optional>
#include <vector>

#include "weir/alert/tick_rows.h"

namespace weir::alert {

class ViewRows {
 public:
  // `schemas`: by input.
  explicit ViewRows(std::vector<columnar::SchemaPtr> schemas);

  void add(size_t input, const columnar::Batch& delta) { batches_.push_back({input, delta}); }
  bool is_empty() const { return batches_.empty() && held_.size() == 0; }
  // Some of the changes, the older ones first; none when all are taken.
  std::optional<TickRows::Chunk> take();
  // At the end of an epoch: what was not taken goes into the table.
  void end();

  streams::Table& table() { return held_; }

 private:
  std::optional<TickRows::Chunk> take_held();

  std::vector<columnar::SchemaPtr> schemas_;
  std::deque<TickRows::Chunk> batches_;  // of this epoch
  streams::Table held_;                  // input, row -> net weight
};

}  // namespace weir::alert
