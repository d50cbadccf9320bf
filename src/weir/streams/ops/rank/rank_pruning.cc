#include "weir/streams/ops/rank/rank_pruning.h"

#include "weir/columnar/row.h"

namespace weir::streams {

void append_open_time(std::string& key, TimestampUs until) {
  append_key(key, columnar::Value{{columnar::TypeKind::kTimestamptz}, until + 1});
}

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
    erased_.next() += key;
    erased_.keep();
    is_done = add_work();
    return is_done;
  });
  for (size_t i = 0; i < erased_.size(); ++i) table_.erase(erased_[i]);
  return is_done;
}

bool RankPruning::erase_until(TimestampUs until) {
  if (until == kNoTime) return true;
  std::string end;
  append_open_time(end, until);
  return erase_range({}, end);
}

}  // namespace weir::streams
