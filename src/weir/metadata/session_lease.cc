#include "weir/metadata/session_lease.h"

#include <algorithm>

namespace weir::metadata {

void SessionLease::renew(const Renewal& renewal) {
  if (expires_ && renewal.received >= *expires_) {
    resumed_ = renewal.received;
    catch_up_end_.reset();
  }
  expires_ = renewal.sent + duration_;
  if (!resumed_ || renewal.sent < *resumed_ + kCatchUpDelay) return;
  // The target is fixed, so that a steady stream of metadata changes cannot keep the lease invalid.
  if (!catch_up_end_) catch_up_end_ = renewal.committed_end;
  if (renewal.applied_end >= *catch_up_end_) resumed_.reset();
}

void SessionLease::revoke(MonoTime now) {
  if (expires_) expires_ = std::min(*expires_, now);
}

}  // namespace weir::metadata
