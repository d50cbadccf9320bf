// Which open transactions have had their time.
//
// Owner    Coordinator. Pure: times come in by call.
// Holds    - the wall clock counts over restarts
//          - so does the time for which this coordinator has seen a transaction open: a wall clock that was set back would keep
//            readers waiting for as long
#pragma once

#include <map>
#include <string>

#include "weir/coordinator/txn/state.h"

namespace weir::coordinator::txn {

class TimeoutTracker {
 public:
  // Before each round over all transactions: what is not asked about in a round is forgotten with the next.
  void begin_round() { before_ = std::exchange(open_, {}); }
  bool is_due(const std::string& id, const TxnState& state, TimestampMs wall, MonoTime now);

 private:
  struct Seen {
    ProducerEpoch epoch;
    TimestampMs started;
    MonoTime since;
  };
  std::map<std::string, Seen> open_;
  std::map<std::string, Seen> before_;
};

}  // namespace weir::coordinator::txn
