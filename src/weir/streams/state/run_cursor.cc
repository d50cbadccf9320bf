#include "weir/streams/state/run_cursor.h"

#include <algorithm>
#include <utility>

namespace weir::streams {

RunCursor::RunCursor(std::span<const std::shared_ptr<Run>> runs, ScanDirection direction, const std::optional<RunKey>& at,
                     RunAccess access)
    : direction_(direction), access_(access) {
  inputs_.reserve(runs.size());
  for (size_t i = runs.size(); i > 0; --i) {
    const Run& run = *runs[i - 1];
    const size_t blocks = at ? run.blocks_up_to(*at, access) : run.blocks();
    if (blocks == 0 && direction == ScanDirection::kDescending) continue;
    Input input{.run = &run, .block = run.read(std::max<size_t>(blocks, 1) - 1, access), .index = 0};
    input.index = at ? input.block->lower_bound(*at) : input.block->rows;
    if (direction == ScanDirection::kAscending && input.index < input.block->rows) {
      input.row = input.block->row(input.index);
    } else if (!move(input)) {
      continue;
    }
    inputs_.push_back(std::move(input));
  }
  choose();
}

bool RunCursor::move(Input& input) const {
  const size_t block = input.block->number;
  if (direction_ == ScanDirection::kDescending) {
    if (input.index == 0) {
      if (block == 0) return false;
      input.block = input.run->read(block - 1, access_);
      input.index = input.block->rows;
    }
    --input.index;
  } else if (++input.index >= input.block->rows) {
    if (block + 1 == input.run->blocks()) return false;
    input.block = input.run->read(block + 1, access_);
    input.index = 0;
  }
  input.row = input.block->row(input.index);
  return true;
}

// There are too few runs for a heap to be faster.
void RunCursor::choose() {
  current_ = 0;
  for (size_t i = 1; i < inputs_.size(); ++i) {
    const RunKey& best = inputs_[current_].row.at;
    if (direction_ == ScanDirection::kAscending ? inputs_[i].row.at < best : inputs_[i].row.at > best) current_ = i;
  }
}

void RunCursor::advance() {
  // The current input moves last, because the others are compared with its key. Newer inputs do not have that key.
  const RunKey at = inputs_[current_].row.at;
  for (size_t i = inputs_.size(); i-- > current_;) {
    if ((i == current_ || inputs_[i].row.at == at) && !move(inputs_[i]))
      inputs_.erase(inputs_.begin() + static_cast<ptrdiff_t>(i));
  }
  choose();
}

}  // namespace weir::streams
