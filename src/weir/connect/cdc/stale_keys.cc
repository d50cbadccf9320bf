#include "weir/connect/cdc/stale_keys.h"

#include "weir/base/assert.h"
#include "weir/connect/cdc/events.h"

namespace weir::connect::cdc {
namespace {

constexpr size_t kStaleKeyOverheadBytes = 64;

}  // namespace

bool StaleKeys::HashRange::contains(std::string_view key) const { return (std::hash<std::string_view>()(key) & mask) == bits; }

bool StaleKeys::begin_scan() {
  WEIR_ASSERT(keys_.empty());
  if (remaining_.empty()) return false;
  range_ = remaining_.back();
  remaining_.pop_back();
  bytes_ = 0;
  return true;
}

void StaleKeys::on_record(std::string_view key, std::optional<std::string_view> value) {
  if (!range_.contains(key)) return;
  const size_t bytes = key.size() + kStaleKeyOverheadBytes;
  if (!value || generation_of(*value) == generation_) {
    const size_t freed = keys_.erase(std::string(key)) * bytes;
    WEIR_ASSERT(freed <= bytes_, freed, bytes_);
    bytes_ -= freed;
    return;
  }
  if (keys_.emplace(key).second) bytes_ += bytes;
  if (bytes_ <= bytes_max_) return;
  // Leave half of the range to a later scan.
  const size_t bit = range_.mask + 1;
  range_.mask |= bit;
  remaining_.push_back({range_.mask, range_.bits | bit});
  std::erase_if(keys_, [&](const std::string& other) { return !range_.contains(other); });
  bytes_ = 0;
  for (const std::string& kept : keys_) bytes_ += kept.size() + kStaleKeyOverheadBytes;
}

std::optional<std::string> StaleKeys::take() {
  if (keys_.empty()) return std::nullopt;
  return std::move(keys_.extract(keys_.begin()).value());
}

}  // namespace weir::connect::cdc
