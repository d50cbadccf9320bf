#include "weir/coordinator/share/saved_state.h"

#include <algorithm>

namespace weir::coordinator::share {

void SavedState::apply(const StateUpdate& update) {
  if (update.start != kNoOffset) start = update.start;
  delivery_complete_count = update.delivery_complete_count;
  std::vector<StateBatch> merged;
  merged.reserve(batches.size() + update.batches.size());
  auto old = batches.begin();
  // Copies the parts of the old batches before `end`. The rest of a batch that crosses `end` remains for later.
  const auto take_old = [&](Offset end) {
    for (; old != batches.end() && old->first < end; ++old) {
      StateBatch part = *old;
      part.last = std::min(part.last, end.prev());
      add_batch(merged, part);
      if (old->last < end) continue;
      old->first = end;
      return;
    }
  };
  std::vector<StateBatch> fresh = update.batches;
  std::ranges::sort(fresh, {}, &StateBatch::first);
  Offset next{0};
  for (StateBatch batch : fresh) {
    batch.first = std::max(batch.first, next);
    if (batch.last < batch.first) continue;
    take_old(batch.first);
    while (old != batches.end() && old->last <= batch.last) ++old;
    if (old != batches.end()) old->first = std::max(old->first, batch.last.next());
    add_batch(merged, batch);
    next = batch.last.next();
  }
  take_old(Offset(INT64_MAX));
  std::erase_if(merged, [&](const StateBatch& batch) { return batch.last < start; });
  if (!merged.empty()) merged.front().first = std::max(merged.front().first, start);
  batches = std::move(merged);
}

}  // namespace weir::coordinator::share
