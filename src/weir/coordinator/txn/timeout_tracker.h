// Detects open transactions that have exceeded their timeout. No I/O; the caller passes the time.
//
// Two clocks are checked: the wall clock, which works across restarts, and the monotonic time since this coordinator first saw
// the transaction open. Without the monotonic clock, setting the wall clock back would delay the abort and block consumers.
//
// Owner: Coordinator.
#pragma once

#include <map>
#include <string>

#include "weir/coordinator/txn/state.h"

namespace weir::coordinator::txn {

class TimeoutTracker {
 public:
  // Must be called before each scan of all transactions. Stops tracking the IDs that the previous scan did not pass to
  // is_timed_out().
  void begin_scan() { previous_ = std::exchange(open_, {}); }
  bool is_timed_out(const std::string& id, const TxnState& state, TimestampMs wall, MonoTime now);

 private:
  struct OpenTransaction {
    ProducerEpoch epoch;
    TimestampMs started;
    MonoTime since;
  };
  std::map<std::string, OpenTransaction> open_;
  std::map<std::string, OpenTransaction> previous_;
};

}  // namespace weir::coordinator::txn
