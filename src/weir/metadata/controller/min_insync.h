// min.insync.replicas, and the eligible leaders (KIP-966) that rest on it: who left the in-sync set is eligible because nothing
// could be committed without him, and whether that is so depends on this number.
#pragma once

#include <vector>

#include "weir/metadata/controller/draft.h"
#include "weir/protocol/broker_registration.h"

namespace weir::metadata {

// Finalizes eligible leaders. From then on the number is one for the whole cluster, or a topic's own: `everywhere` becomes the
// cluster's unless it has one, and that of single brokers goes.
void enable_elr(Draft& draft, int64_t everywhere);

// When `joining` will be the third broker of the cluster: from now on a record is acknowledged when two have it. Topics of two
// copies keep taking records while one is away. What somebody has set stays, and the number never falls by itself. Nothing at any
// other registration.
void prepare_for_third_broker(Draft& draft, const protocol::BrokerRegistrationRequest& joining);

// The changes of partitions that must come before `changes`, records of configurations: eligible leaders who would be wrongly so
// by the new number.
std::vector<MetadataRecord> elr_changes_for(const ControllerContext& context, const std::vector<MetadataRecord>& changes);

// Errors: kInvalidConfig, when `change` gives one broker a number of its own, or takes away that of the cluster, while there are
// eligible leaders.
Result<void> check_min_insync(const MetadataImage& image, const protocol::ConfigRecord& change);

}  // namespace weir::metadata
