// Leader elections, requested by an administrator or run periodically by the controller.
#pragma once

#include "weir/metadata/controller/decision.h"
#include "weir/protocol/elect_leaders.h"

namespace weir::metadata {

// A preferred election (type 0) makes the first replica the leader. An unclean election (type 1) gives a leaderless partition any
// available replica, even one that is missing committed records. A null list means all partitions; those that need no election
// are then omitted from the response.
//
// Errors: kInvalidRequest (unknown type). Per partition: kUnknownTopicOrPartition, kElectionNotNeeded,
// kPreferredLeaderNotAvailable, kEligibleLeadersNotAvailable.
Result<Decision<protocol::ElectLeadersResponse>> elect_leaders(const ControllerContext& context,
                                                               const protocol::ElectLeadersRequest& request);

// Moves leadership back to the preferred replicas where possible. Returns at most kElectionsPerPass records; if the limit is
// reached, more partitions may need an election.
inline constexpr size_t kElectionsPerPass = 1'000;
std::vector<MetadataRecord> rebalance_leaders(const ControllerContext& context);

// Elects a leader for every leaderless partition that has an electable replica. Runs on activation, because the previous
// controller may have left a change incomplete, and periodically, for topics that have since enabled unclean elections.
std::vector<MetadataRecord> elect_leaderless_partitions(const ControllerContext& context);

}  // namespace weir::metadata
