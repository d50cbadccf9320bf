// Deletes ranges of a sorted table of ranked rows, a few thousand rows in each step.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "weir/streams/ops/key_list.h"
#include "weir/streams/state/table.h"
#include "weir/streams/watermark.h"

namespace weir::streams {

class RankPruning {
 public:
  explicit RankPruning(Table& table) : table_(table) {}

  // These return false if the step is over, and the next one must continue.
  bool erase_range(std::string_view begin, std::string_view end);
  // Erases the rows whose keys begin with a time up to `until`.
  bool erase_until(TimestampUs until);
  // Accounts for as much work as erasing a row.
  bool add_work();

 private:
  Table& table_;
  size_t step_work_ = 0;
  KeyList erased_;
};

}  // namespace weir::streams
