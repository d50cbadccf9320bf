// The life cycle of a Job. A job passes through each phase at most once, and in this order.
#pragma once

#include <cstdint>
#include <utility>

#include "weir/base/assert.h"

namespace weir::streams {

class JobPhase {
 public:
  enum Value : uint8_t {
    kClosed,     // until open() has succeeded
    kFollowing,  // only with a log in a topic: the tables follow it, and the dataflows are not restored
    kReady,      // it owns its log, and its dataflows are restored
    kRunning,
    kStopped,
  };

  void advance(Value next) {
    const bool skips_following = value_ == kClosed && next == kReady;
    WEIR_ASSERT(next == value_ + 1 || skips_following, std::to_underlying(value_), std::to_underlying(next));
    value_ = next;
  }
  bool is(Value value) const { return value_ == value; }
  bool has_reached(Value value) const { return value_ >= value; }

 private:
  Value value_ = kClosed;
};

}  // namespace weir::streams
