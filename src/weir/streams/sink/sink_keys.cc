#include "weir/streams/sink/sink_keys.h"

#include <cstdint>
#include <string>
#include <utility>

#include "weir/streams/state/row_weights.h"

namespace weir::streams {
namespace {

constexpr std::string_view kTrackedKey = "tracked";
constexpr std::string_view kStaleKey = "stale";

}  // namespace

SinkKeys::SinkKeys() {
  set_row_weight(
      keys_, [](std::string_view row) -> int64_t { return row == kStaleKey ? 1 : 0; },
      [this] { return static_cast<int64_t>(stale_); });
}

void SinkKeys::on_restored() {
  is_tracked_ = metadata_.find(kTrackedKey).has_value();
  stale_ = static_cast<size_t>(total_weight(keys_));
}

void SinkKeys::start_tracking() {
  is_tracked_ = true;
  metadata_.put(kTrackedKey, "");
}

void SinkKeys::stop_tracking() {
  if (std::exchange(is_tracked_, false)) metadata_.erase(kTrackedKey);
}

void SinkKeys::track(std::string_view key, bool is_tombstone) {
  if (!is_tracked_ && stale_ == 0) return;
  const std::optional<std::string_view> known = keys_.find(key);
  const bool was_stale = known == kStaleKey;
  if (was_stale) --stale_;
  if (is_tombstone || !is_tracked_)
    keys_.erase(key);
  else if (!known || was_stale)
    keys_.put(key, "");
}

void SinkKeys::for_each_key(size_t range, VisitKey visit) const {
  keys_.scan_range(range, [&](std::string_view key, std::string_view) {
    visit(key);
    return true;
  });
}

void SinkKeys::add_stale(std::string_view key) {
  if (keys_.find(key)) return;
  keys_.put(key, kStaleKey);
  ++stale_;
}

void SinkKeys::take_stale(VisitKey visit) {
  std::vector<std::string> taken;
  keys_.scan_range(next_range_, [&](std::string_view key, std::string_view row) {
    if (row == kStaleKey) taken.emplace_back(key);
    return true;
  });
  next_range_ = (next_range_ + 1) % kRanges;
  stale_ -= taken.size();
  for (const std::string& key : taken) {
    keys_.erase(key);
    visit(key);
  }
}

}  // namespace weir::streams
