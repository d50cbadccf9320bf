// What a broker knows of a partition that it leads while others keep copies of it.
//
// Owner    Partition; made anew with every leader epoch.
// Shard    the partition's.
#pragma once

#include <optional>

#include "weir/replication/followers.h"
#include "weir/replication/isr_state.h"

namespace weir::replication {

struct LeaderState {
  Followers followers;
  IsrState isr_state;
  EligibleBrokers eligible;
  Offset epoch_start;                  // where the log ended when this leadership began
  Offset written_end;                  // the last that was told to followers
  bool awaits_sync = false;            // a smaller set can be proposed once what is committed is synced
  std::optional<MonoTime> late_until;  // a request that nobody answered may still be handled until then
};

}  // namespace weir::replication
