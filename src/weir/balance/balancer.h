// Decides the steps of automatic balancing: when a round of moves begins, is canceled and ends. Performs no I/O.
//
// Owner: the node of the active controller, which makes a new one for each leadership.
//
// Invariants:
// - The members are only timers and caches. All that a failover must not lose is in the metadata log (state.h).
// - A reassignment that an operator has started is never replaced or canceled.
#pragma once

#include <map>
#include <set>

#include "weir/balance/round.h"
#include "weir/balance/survey.h"
#include "weir/protocol/alter_partition_reassignments.h"
#include "weir/protocol/elect_leaders.h"

namespace weir::balance {

// Send the three requests in this order. A step may be abandoned after any of them.
struct Step {
  protocol::ElectLeadersRequest elections() const;
  ConfigEdits configs;
  // Omits the partitions that have been reassigned by the time of `latest`.
  protocol::AlterPartitionReassignmentsRequest reassignments(const metadata::MetadataImage& latest) const;

  std::vector<Move> started;
  std::vector<Move> canceled;
  std::string_view cancel_reason;
  std::vector<Move> to_elect;
  size_t moving = 0;
  std::optional<std::string> new_status;
};

// Whether balancing is enabled, or has state to remove.
bool needs_steps(const metadata::ConfigContext& config);

class Balancer {
 public:
  // Nodes often join in groups. A plan waits until none has come or gone for kSettleTime, but at most for kSettleTimeMax.
  static constexpr Duration kSettleTime = 5s;
  static constexpr Duration kSettleTimeMax = 30s;
  static constexpr Duration kIdleInterval = 10s;
  static constexpr Duration kBlockedMoveTimeout = 30s;
  // The controller rejects a cancellation if only a new replica has all records. The round then ends without that move.
  static constexpr int kCancellationsMax = 3;
  // The next round does not wait for a move that is blocked, or older than this.
  static constexpr Duration kOverdueMoveTime = 150s;
  static constexpr Duration kSlowMoveTime = 1800s;

  Step step(const metadata::ConfigContext& config, MonoTime now);

 private:
  struct MoveProgress {
    MonoTime since;
    int cancellations = 0;  // attempts
  };

  std::set<BrokerId> track_brokers(const metadata::ConfigContext& config, MonoTime now);
  // These return the status.
  std::optional<std::string> supervise(const metadata::ConfigContext& config, const std::vector<Move>& moves,
                                       const std::set<BrokerId>& lost, MonoTime now, Step& step);
  std::optional<std::string> plan(const metadata::ConfigContext& config, const std::vector<Move>& running,
                                  const std::set<BrokerId>& lost, MonoTime now, Step& step);

  std::map<BrokerId, MonoTime> down_since_;       // kFarFuture while it is up
  std::map<BrokerId, MonoTime> shrunk_at_;        // when a round last took a replica from it
  std::set<BrokerId> lost_;                       // as of the previous step
  std::map<std::string, MoveProgress> progress_;  // by Move::key()
  MonoTime active_since_ = kFarFuture;
  MonoTime unsettled_since_ = kFarFuture;
  MonoTime next_plan_;
  MonoTime blocked_since_ = kFarFuture;
  std::optional<Offset> balanced_at_;  // of an image for which no later plan can have moves
};

}  // namespace weir::balance
