#include "weir/coordinator/txn/timeout_tracker.h"

#include "weir/coordinator/txn/machine.h"

namespace weir::coordinator::txn {

bool TimeoutTracker::is_timed_out(const std::string& id, const TxnState& state, TimestampMs wall, MonoTime now) {
  if (!has_timeout(state)) return false;
  OpenTransaction seen{state.producer.epoch, state.started, now};
  const auto known = previous_.find(id);
  if (known != previous_.end() && known->second.epoch == seen.epoch && known->second.started == seen.started) {
    seen.since = known->second.since;
  }
  open_[id] = seen;
  return txn::is_timed_out(state, wall) || now - seen.since > std::chrono::milliseconds(state.timeout_ms);
}

}  // namespace weir::coordinator::txn
