#include "weir/base/fair_memory.h"

#include <algorithm>

namespace weir {

FairMemory::Reservation& FairMemory::Reservation::operator=(Reservation&& other) noexcept {
  (void)resize(0);
  pool_ = other.pool_;
  user_ = std::move(other.user_);
  bytes_ = std::exchange(other.bytes_, 0);
  return *this;
}

bool FairMemory::Reservation::resize(uint64_t bytes) {
  if (pool_ != nullptr && bytes != bytes_ && !pool_->replace(user_, bytes_, bytes)) return false;
  bytes_ = bytes;
  return true;
}

void FairMemory::raise_limit(uint64_t bytes_max) { bytes_max_ = std::max(bytes_max_, bytes_max); }

bool FairMemory::replace(const std::string& user, uint64_t before, uint64_t after) {
  uint64_t& held = users_[user];
  const uint64_t left = bytes_max_ - (bytes_ - held);
  const bool fits = after <= before || held - before + after <= (user.empty() ? left : left / 100 * user_percent_);
  if (fits) {
    held = held - before + after;
    bytes_ = bytes_ - before + after;
  }
  if (held == 0) users_.erase(user);
  return fits;
}

}  // namespace weir
