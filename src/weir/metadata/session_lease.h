// Whether this broker's session with the controller is still running, as far as the broker can tell from its heartbeats. Without
// a session, other brokers may lead its partitions although its metadata image does not say so.
//
// Owner: Membership.
//
// Shard: the metadata shard.
//
// Invariants:
// - The lease is measured from the time a heartbeat was sent, so a response that was delayed by a pause does not renew it.
// - After a lapse, the lease is valid again only when the image has caught up: the heartbeat that unfences a broker is answered
//   before the broker has read the leader changes that it missed.
#pragma once

#include <optional>

#include "weir/base/ids.h"
#include "weir/base/time.h"

namespace weir::metadata {

class SessionLease {
 public:
  // The time that this node's replica of the metadata log gets to learn the high watermark after a lapse.
  static constexpr Duration kCatchUpDelay = 500ms;

  // A heartbeat whose response says that the broker is not fenced.
  struct Renewal {
    MonoTime sent;
    MonoTime received;
    Offset applied_end;    // the end of the metadata that the broker has applied
    Offset committed_end;  // the high watermark of the metadata log, as far as this node knows
  };

  explicit SessionLease(Duration duration) : duration_(duration) {}

  void renew(const Renewal& renewal);
  // Ends the lease, because the controller has fenced the broker.
  void revoke(MonoTime now);
  bool is_valid(MonoTime now) const { return expires_ && now < *expires_ && !resumed_; }

 private:
  Duration duration_;
  std::optional<MonoTime> expires_;  // unset before the first renewal
  std::optional<MonoTime> resumed_;  // the first renewal after a lapse; set until the image has caught up
  std::optional<Offset> catch_up_end_;
};

}  // namespace weir::metadata
