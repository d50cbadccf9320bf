#include "weir/streams/ops/rank/rank_pruning.h"

#include "weir/streams/ops/time/window_sweep.h"

namespace weir::streams {

bool RankPruning::add_work() {
  constexpr size_t kWorkPerStep = 4096;
  step_work_ = (step_work_ + 1) % kWorkPerStep;
  return step_work_ != 0;
}

bool RankPruning::erase_range(std::string_view begin, std::string_view end) {
  bool is_done = true;
  erased_.clear();
  table_.scan(begin, [&](std::string_view key, std::string_view) {
    if (key >= end) return false;
    erased_.add(key);
    is_done = add_work();
    return is_done;
  });
  for (size_t i = 0; i < erased_.size(); ++i) table_.erase(erased_[i]);
  return is_done;
}

bool RankPruning::erase_until(TimestampUs until) {
  if (until == kNoTime) return true;
  return erase_range({}, first_key_after(until));
}

}  // namespace weir::streams
