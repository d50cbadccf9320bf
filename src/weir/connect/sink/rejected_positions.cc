#include "weir/connect/sink/rejected_positions.h"

#include <algorithm>

#include "weir/base/assert.h"
#include "weir/streams/sink/outbox_rows.h"

namespace weir::connect {

void RejectedPositions::on_restored() {
  for (; stored_ < table_.size(); ++stored_) {
    const std::optional<std::string_view> range = table_.find(streams::big_endian(uint64_t{stored_}));
    WEIR_ASSERT(range.has_value(), stored_, table_.size());
    ranges_.push_back(
        {streams::from_big_endian<uint64_t>(*range), streams::from_big_endian<uint64_t>(range->substr(sizeof(uint64_t)))});
  }
}

bool RejectedPositions::assign(const std::vector<PositionRange>& ranges) {
  if (ranges == ranges_) return false;
  stored_ = std::min(stored_, static_cast<size_t>(std::ranges::mismatch(ranges_, ranges).in1 - ranges_.begin()));
  ranges_ = ranges;
  return true;
}

void RejectedPositions::store() {
  while (table_.size() > ranges_.size()) table_.erase(streams::big_endian(uint64_t{table_.size() - 1}));
  for (; stored_ < ranges_.size(); ++stored_) {
    const PositionRange range = ranges_[stored_];
    table_.put(streams::big_endian(uint64_t{stored_}), streams::big_endian(range.first) + streams::big_endian(range.count));
  }
}

uint64_t RejectedPositions::count(PositionRange within) const {
  uint64_t count = 0;
  auto range = std::ranges::upper_bound(ranges_, within.first, {}, &PositionRange::end);
  for (; range != ranges_.end() && range->first < within.end(); ++range)
    count += std::min(range->end(), within.end()) - std::max(range->first, within.first);
  return count;
}

}  // namespace weir::connect
