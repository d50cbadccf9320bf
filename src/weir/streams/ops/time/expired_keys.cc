#include "weir/streams/ops/time/expired_keys.h"

#include <algorithm>

#include "weir/streams/ops/time/event_time.h"

namespace weir::streams {

void ExpiredKeys::advance(TimestampUs until) {
  until_ = until;
  behind_until_ = std::max(behind_until_, shifted_time(until, ttl_us_));
}

void ExpiredKeys::restore(TimestampUs until) {
  advance(until);
  restored_end_ = behind_until_;
}

void ExpiredKeys::add(std::string_view key, TimestampUs latest) {
  if (!needs_earlier_rows_) return;
  slots_.resize(kSlots);
  const size_t hash = std::hash<std::string_view>()(key);
  Slot& slot = slots_[hash % kSlots];
  if (slot.hash != hash) slot = {.hash = hash, .end = kNoTime, .overwritten_end = std::max(slot.overwritten_end, slot.end)};
  slot.end = std::max(slot.end, shifted_time(latest, ttl_us_));
}

bool ExpiredKeys::count_if_late(std::string_view key, const Arrival& arrival, Output& out) const {
  if (arrival.latest <= until_) {
    out.add_late(arrival.row, kExpiredOnArrival);
    return true;
  }
  if (!needs_earlier_rows_) return false;
  const size_t hash = std::hash<std::string_view>()(key);
  const Slot slot = slots_.empty() ? Slot() : slots_[hash % kSlots];
  if (slot.hash == hash && arrival.time <= slot.end) {
    out.add_late(arrival.row, "the row's key had already expired, so the result lacks its earlier rows");
    return true;
  }
  if (!arrival.is_first || arrival.time > std::max(restored_end_, slot.overwritten_end)) return false;
  out.add_late(arrival.row, "the row's key may already have expired, so the result may lack its earlier rows");
  return true;
}

}  // namespace weir::streams
