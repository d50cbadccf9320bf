#include "weir/metadata/session_lease.h"

#include <gtest/gtest.h>

namespace weir::metadata {
namespace {

MonoTime lease_time(Duration since_start) { return MonoTime() + since_start; }

SessionLease::Renewal lease_renewal(Duration at, int64_t applied_end = 10, int64_t committed_end = 10) {
  return {lease_time(at), lease_time(at + 1ms), Offset(applied_end), Offset(committed_end)};
}

// Property: the lease runs from the time the heartbeat was sent. Fails if a response that waited in the socket during a pause
// renews it.
TEST(SessionLease, is_measured_from_the_request) {
  SessionLease lease(2s);
  EXPECT_FALSE(lease.is_valid(lease_time(0s)));
  lease.renew(lease_renewal(1s));
  EXPECT_TRUE(lease.is_valid(lease_time(2999ms)));
  EXPECT_FALSE(lease.is_valid(lease_time(3s)));
  lease.renew({lease_time(1500ms), lease_time(10s), Offset(10), Offset(10)});
  EXPECT_FALSE(lease.is_valid(lease_time(10s)));
}

// Property: after a lapse the lease is valid only when the image has reached a high watermark that was learned afterward. Fails
// if the heartbeat that unfences the broker suffices, or if continuing metadata changes keep the lease invalid.
TEST(SessionLease, resumes_when_the_image_has_caught_up) {
  SessionLease lease(2s);
  lease.renew(lease_renewal(0s));
  lease.renew(lease_renewal(10s));
  EXPECT_FALSE(lease.is_valid(lease_time(10100ms)));
  lease.renew(lease_renewal(10100ms));
  EXPECT_FALSE(lease.is_valid(lease_time(10200ms)));
  lease.renew(lease_renewal(11s, 10, 20));
  EXPECT_FALSE(lease.is_valid(lease_time(11100ms)));
  lease.renew(lease_renewal(12s, 20, 30));
  EXPECT_TRUE(lease.is_valid(lease_time(12100ms)));
}

// Property: fencing ends the lease at once and counts as a lapse, except before the first renewal. Fails if a broker that has
// just started withholds real errors.
TEST(SessionLease, ends_when_the_broker_is_fenced) {
  SessionLease lease(2s);
  lease.revoke(lease_time(0s));
  lease.renew(lease_renewal(1s));
  EXPECT_TRUE(lease.is_valid(lease_time(1100ms)));
  lease.revoke(lease_time(1200ms));
  EXPECT_FALSE(lease.is_valid(lease_time(1200ms)));
  lease.renew(lease_renewal(1300ms));
  EXPECT_FALSE(lease.is_valid(lease_time(1400ms)));
}

}  // namespace
}  // namespace weir::metadata
