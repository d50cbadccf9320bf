// Elections that somebody asks for, and those that the controller holds from time to time.
#pragma once

#include "weir/metadata/controller/decision.h"
#include "weir/protocol/elect_leaders.h"

namespace weir::metadata {

// Preferred (type 0): the first replica is to lead. Unclean (1): a partition without a leader takes any replica that is alive,
// whatever it lacks. Without a list of partitions all are meant, and those that need no election are not answered.
// Errors per partition: kUnknownTopicOrPartition, kElectionNotNeeded, kPreferredLeaderNotAvailable, kEligibleLeadersNotAvailable.
// Errors: kInvalidRequest (another type).
Result<Decision<protocol::ElectLeadersResponse>> elect_leaders(const ControllerContext& context,
                                                               const protocol::ElectLeadersRequest& request);

// Leadership back to the preferred replicas that may have it: every leader.imbalance.check.interval.seconds, where
// auto.leader.rebalance.enable. At most kElectionsPerPass; when as many come, there may be more.
inline constexpr size_t kElectionsPerPass = 1'000;
std::vector<MetadataRecord> rebalance_leaders(const ControllerContext& context);

// A leader for each partition that has none and could have one: when a leadership of the quorum begins, whose predecessor may
// have left work half done, and every unclean.leader.election.interval.ms, for topics that were allowed unclean elections since.
std::vector<MetadataRecord> elect_leaderless_partitions(const ControllerContext& context);

}  // namespace weir::metadata
